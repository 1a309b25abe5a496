# SPDX-License-Identifier: BSD-3-Clause
"""The memory that messages of 8 MiB take: in a daemon that deals out a multicast, and in the
segment of a task that sends with pauses. The program is bench/long_messages.c."""
import subprocess

import pytest

import pvmtest
from handmade import shares_memory
from pvmtest import wait_until

pytestmark = pytest.mark.seconds(15)

MIB = 1 << 20


@pytest.fixture
def sharing(vm):
    if not vm.build.is_linux() or not shares_memory(vm.start()):
        pytest.skip("it needs the shared memory of Linux")
    return vm


@pytest.mark.parametrize("sleepers", [0, 2])
def test_a_daemon_keeps_one_copy_of_a_multicast_for_all_receivers(sharing, sleepers):
    """Sleepers delay nobody, and later find each message intact."""
    sharing.add("local")
    daemon = sharing.daemons()["h0-1"]
    sender = sharing.popen([sharing.build.helpers / "long_messages", "mcast", 12, sleepers],
                           stdin=subprocess.PIPE)
    lines = pvmtest.Lines(sender)
    for word in "ready", "done":
        assert lines.next() == word
        shared_bytes = pvmtest.number_of(daemon, "RssShmem") * 1024
        sender.stdin.write(b"\n")
        sender.stdin.flush()
    assert sender.wait(pvmtest.STEP_LIMIT_S) == 0
    assert 8 * MIB <= shared_bytes < 4 * 8 * MIB  # at most one copy for each of three rounds


def test_a_segment_keeps_its_pages_over_a_pause_and_returns_them_when_idle(sharing):
    task = sharing.popen([sharing.build.helpers / "long_messages", "pause", 1000, "stay"])
    name, faults = pvmtest.Lines(task).next().split()
    assert name == "faults" and int(faults) < 8 * MIB // 4096 // 2

    def segment_bytes():
        return sum(stat.st_blocks * 512 for name, stat in pvmtest.open_files(task.pid)
                   if "pvm-segment" in name)
    wait_until(lambda: segment_bytes() < 2 * MIB, "the idle task returns its memory")
    pvmtest.end_pid(task.pid)
