# SPDX-License-Identifier: BSD-3-Clause
"""Many short tasks through one master on two hosts: every result is right, and neither the master
nor a daemon grows.

PVM_TEST_TASKS sets their number, at least 1000. From 262,142 tasks on, the hosts use their tids
again; `make night` goes that far."""
import collections
import subprocess

import pytest

import pvmtest

pytestmark = pytest.mark.generic

TASKS = max(1000, pvmtest.setting("TASKS", pvmtest.size(1000, 10000, 30000)))
CHECKPOINTS = 20
# Records of ended tasks go in batches, so the peaks of the two halves of the run are compared. The
# master reaches its first peak after up to 4,300 tasks, so a long run needs more in its first half.
GROWTH_MAX = {"KiB": 1024, "descriptors": 150}
# The daemons' tables of ended tasks are bounded, but fill during the first tasks.
WARMING_TASKS, WARMING_KIB = 10000, 2048


def test_results_are_right_and_nobody_grows(vm):
    vm.env.update(pvmtest.NEVER_SILENT)
    vm.start().add("local")
    assert len(vm.daemons()) == 2, vm.log()
    program, quick = vm.build.helpers / "short_tasks", vm.build.helpers / "short_tasks_static"
    routes = "-s" + "d" * (vm.build.lib / "libpvm3seal.so").exists()
    master = vm.popen([program, quick if quick.exists() else program, TASKS, CHECKPOINTS, routes],
                      stdin=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0)
    pids = dict(vm.daemons(), master=master.pid)
    lines, sizes = pvmtest.Lines(master), collections.defaultdict(list)
    for _ in range(CHECKPOINTS):
        line = lines.next(pvmtest.STEP_LIMIT_S + TASKS / CHECKPOINTS / 50)
        assert line.isdigit(), lines.text.decode() + vm.log()[-2000:]
        for name, pid in pids.items():
            sizes[name, "KiB"].append(pvmtest.own_bytes(pid) >> 10)
            sizes[name, "descriptors"].append(pvmtest.count_descriptors(pid))
        print(line, "tasks; KiB:", {name: sizes[name, "KiB"][-1] for name in pids})
        master.stdin.write(b"\n")
    assert master.wait(pvmtest.STEP_LIMIT_S) == 0, master.stdout.read()
    for (name, unit), values in sizes.items():
        growth = max(values[CHECKPOINTS // 2:]) - max(values[:CHECKPOINTS // 2])
        if unit == "KiB" and name != "master" and TASKS < 2 * WARMING_TASKS:
            growth -= WARMING_KIB
        assert growth <= GROWTH_MAX[unit], f"the {unit} of {name}: {values}"
    vm.halt()
