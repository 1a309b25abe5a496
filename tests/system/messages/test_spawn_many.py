# SPDX-License-Identifier: BSD-3-Clause
"""Thousands of tasks that end at once: each end is told exactly once, and the daemon keeps nothing.

PVM_TEST_SPAWNS=100000 is the full measure; make check-all does with a few thousand.
`make check` has test_short_tasks.py in its place."""
import shutil
import subprocess

import pytest

import pvmtest

pytestmark = [pytest.mark.full, pytest.mark.generic]

# Up to two batches of 1024 ended tasks are remembered: what is measured begins beyond them.
COUNT = max(6400, pvmtest.setting("SPAWNS", 6400))
CHECKPOINTS, BATCH = 4, 100
GROWTH_BYTES_MAX = 256 * 1024
BATCH_LIMIT_S = 60


@pytest.mark.skipif(not shutil.which("true"), reason="no `true`")
def test_each_end_is_told_once_and_nothing_is_kept(vm):
    task = shutil.which(vm.build.helpers / "nothing") or shutil.which("true")
    each = COUNT // CHECKPOINTS
    spawner = vm.start().popen([vm.build.helpers / "spawn_many", task, CHECKPOINTS, each, BATCH],
                               stdin=subprocess.PIPE, bufsize=0)
    lines, sizes, files = pvmtest.Lines(spawner), [], []
    for _ in range(CHECKPOINTS):
        assert lines.next(BATCH_LIMIT_S * (1 + each // BATCH)) == "checkpoint"
        daemon, watchdog = vm.master.pid, vm.watchdogs()[0]
        # Zombies count as children.
        pvmtest.eventually(lambda: pvmtest.children_of(daemon), [watchdog], "the tasks are reaped")
        sizes.append([pvmtest.own_bytes(pid) for pid in (daemon, watchdog)])
        files.append([pvmtest.count_descriptors(pid) for pid in (daemon, watchdog)])
        spawner.stdin.write(b"\n")
    assert spawner.wait(pvmtest.STEP_LIMIT_S) == 0
    # The first look is of a machine that still grows to its size.
    for early, late in zip(sizes[1], sizes[-1]):
        assert late - early <= GROWTH_BYTES_MAX, sizes
    assert files[-1] == files[0]
    vm.halt()
    vm.expect_nothing_left()
