# SPDX-License-Identifier: BSD-3-Clause
"""A small message costs no more system calls than the baseline, however the tasks run.

syscalls.c says how they are counted. No result depends on the speed of the machine.
"""
import os
import pathlib

import pytest

# Alone, because it waits for a moment in which two tasks have a processor each.
pytestmark = [pytest.mark.alone, pytest.mark.seconds(20)]

# (words, placement, options, busy processes, system calls per message)
BASELINE = (
    ("each bound to a core", "apart", [], 0, 0),
    ("both bound to one core", "together", [], 0, 1.1),
    ("unbound", "unbound", [], 0, 0),
    ("after pvm_getfds", "apart", ["getfds"], 0, 0.1),
    ("barriers in place of messages", "apart", ["barrier"], 0, 0),
    ("bound, beside a busy process", "apart", [], 1, 0),
    ("with late wake-ups", "apart", ["late"], 0, 0),
)
# For `make check-all`: these may have to play long for a good window.
COMBINED = (
    ("unbound, beside a busy process", "unbound", [], 1, 0),
    ("with late wake-ups, on a direct route", "apart", ["late", "direct"], 0, 0.1),
)


def has_two_processors():
    limit = pathlib.Path("/sys/fs/cgroup/cpu.max")
    quota, period = limit.read_text().split() if limit.exists() else ("max", "")
    return len(os.sched_getaffinity(0)) > 1 and (quota == "max" or int(quota) >= 2 * int(period))


@pytest.mark.parametrize("speed", ["usual", pytest.param("slow", marks=pytest.mark.full)])
@pytest.mark.parametrize("placement, options, busy, most", [
    *(pytest.param(*row, id=words) for words, *row in BASELINE),
    *(pytest.param(*row, id=words, marks=pytest.mark.full) for words, *row in COMBINED)])
def test_calls_for_a_message(vm, placement, options, busy, most, speed):
    if placement != "together" and not has_two_processors():
        pytest.skip("it needs two processors")
    if "direct" in options and not (vm.build.lib / "libpvm3seal.so").exists():
        pytest.skip("this build has no direct routes")
    vm.wrap = ["taskset", "-c", ",".join(map(str, sorted(os.sched_getaffinity(0))[:2]))]
    vm.start()
    if "direct" in options:
        vm.add("local")
        vm.env["PEER_PVMSOCK"] = str(vm.host_folder(vm.host_names()[1]) / "sock")
    for _ in range(busy):
        vm.begin("while :; do :; done")
    done = vm.run([vm.build.folder / "tests/bench/syscalls", placement, most, speed, *options], 300)
    assert done.status == 0 and float(done.out) <= most
