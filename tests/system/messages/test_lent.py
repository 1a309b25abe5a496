# SPDX-License-Identifier: BSD-3-Clause
"""Messages for another host wait in the sender's memory (docs/decisions/0012). pvm_send does not
block, the daemon stays small and responsive, and after any death messages arrive or are freed."""
import re

import pytest

import pvmtest
from computers import VirtualMachine
from direct_cases import check
from handmade import shares_memory
from pvmtest import own_bytes, wait_until

pytestmark = [pytest.mark.generic, pytest.mark.seconds(15)]

MIB = 1024 * 1024
SENT_MIB = 300
DAEMON_GROWTH_MAX = 40 * MIB  # windows of the link at both ends, a first message, and frames
FAR, LIMIT_S = "h0-1", 120


def segment_bytes(pid):
    """Memory in the segments and inboxes that the process made itself or keeps for tasks, all
    together: they are files without names."""
    return sum(stat.st_blocks * 512 for name, stat in pvmtest.open_files(pid)
               if "pvm-segment" in name)


def start_two_hosts(vm):
    assert "1 successful" in vm.start().add("local").out
    if not shares_memory(vm):
        pytest.skip("tasks share no memory here: senders wait for far receivers")


@pytest.fixture(scope="module")
def pair(build):
    """Two hosts. Nothing is left after their halt."""
    with VirtualMachine(build) as vm:
        start_two_hosts(vm)
        yield vm
        vm.halt()
        vm.expect_nothing_left()


def begin(vm, *words, **variables):
    return vm.popen([vm.build.helpers / "lent", *words], env=vm.env | variables)


def test_messages_for_a_sleeper_lie_with_their_sender(pair):
    """Meanwhile another task on the sleeper's host answers, and so does the daemon."""
    before = {pid: own_bytes(pid) for pid in pair.daemons().values()}
    master = pair.master.pid
    sender = begin(pair, "sleeper", FAR, pair.folder / "awake", pair.folder / "end")
    lines = pvmtest.Lines(sender)
    assert re.match(r"sent [\d.]+ answered [\d.]+ asked [\d.]+", lines.next(LIMIT_S)), pair.log()
    for pid, size in before.items():
        assert own_bytes(pid) - size <= DAEMON_GROWTH_MAX
    assert segment_bytes(master) >= SENT_MIB * MIB * 0.9
    pair.write("awake", "")
    assert lines.next(LIMIT_S) == "taken"
    if pair.build.is_linux():
        wait_until(lambda: segment_bytes(master) < 50 * MIB, "the sleeping sender gives it back")
    pair.write("end", "")
    pair.end(sender, "ok\n")
    wait_until(lambda: segment_bytes(master) < 5 * MIB, "the daemon closes its descriptors")
    if not pair.build.is_linux():
        pytest.skip("only Linux takes pages of a segment back; all else has passed")


@pytest.mark.parametrize("host", [FAR, pytest.param(".", marks=pytest.mark.full)],
                         ids=["two hosts", "one host"])
def test_all_sizes_go_both_ways_to_one_who_listens_now_and_then(pair, host):
    check(pair.end(begin(pair, "sizes", host)), {})


def test_message_for_many_waits_for_nobody_of_this_host(pair):
    sender = begin(pair, "many", FAR, pair.folder / "many")
    assert pvmtest.Lines(sender).next(LIMIT_S) == "awake"
    pair.write("many", "")
    pair.end(sender, "ok\n")


@pytest.mark.parametrize("count, size", pvmtest.size([(12, 2 * MIB), (5000, 16), (1000, 3000)],
                                                     [(40, 2 * MIB), (20000, 16), (3000, 3000)]))
@pytest.mark.parametrize("how", ["pvm_exit", "kill", pytest.param("return", marks=pytest.mark.full),
                                 pytest.param("exit", marks=pytest.mark.full)])
def test_all_messages_come_before_the_notice_of_the_senders_end(pair, how, count, size):
    check(pair.end(begin(pair, "dying", how, FAR, count, size)), {})


def test_killed_receiver_gives_the_memory_back_again_and_again(pair):
    check(pair.end(begin(pair, "killed", FAR, pvmtest.size(2, 3), PVM_SHM_LIMIT="400m")), {})


@pytest.mark.faults
def test_lost_host_gives_the_memory_back(vm):
    start_two_hosts(vm)
    sender = begin(vm, "lost", FAR, ".", PVM_SHM_LIMIT="400m")
    assert pvmtest.Lines(sender).next(LIMIT_S) == "sent"
    pvmtest.end_pid(vm.daemons()[FAR])
    vm.end(sender, "ok\n")
    vm.halt()
    vm.expect_nothing_left()
