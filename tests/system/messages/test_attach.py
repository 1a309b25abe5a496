# SPDX-License-Identifier: BSD-3-Clause
"""Handmade tasks attach to the daemon with valid and invalid descriptors, slots and requests. The
daemon returns an error or disconnects the task, leaks no descriptor, and serves the others."""
import contextlib
import fcntl
import os
import select
import struct

import pytest

import pvmtest
from computers import VirtualMachine
from handmade import (AREA, BACK, BODY, BYTES, DATA, EXTRA, IS_LINUX, LIST, MCAST, MOVE, PAGE,
                      PIECES, RELEASE, RING, RING_SLOTS, TM_DONE, TM_EXIT, TM_GONE, TM_WAKE,
                      Segment, Task, memory, shares_memory)

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

NO_TASK, BAD_PARAM, SYS_ERR = -31, -2, -14


def open_fds(daemon):
    return pvmtest.count_descriptors(daemon.master.pid)


@pytest.fixture(scope="module")
def daemon(build):
    """It lives through all cases, and leaves nothing after its halt."""
    if not hasattr(os, "memfd_create") or not hasattr(os, "eventfd"):
        pytest.skip("this Python makes no memfd or eventfd")
    with VirtualMachine(build) as vm:
        if not shares_memory(vm.start()):
            pytest.skip("tasks share no memory here")
        with Task(vm) as task:
            task.share().peer()  # now the daemon has its own segment
        yield vm
        assert not vm.master_end()
        vm.halt()
        vm.expect_nothing_left()
        assert vm.master.returncode == 0, vm.master_end()


@pytest.fixture(autouse=True)
def fds_before(daemon):
    """No case leaves a descriptor open in the daemon."""
    yield (before := open_fds(daemon))
    pvmtest.wait_until(lambda: open_fds(daemon) <= before, "the daemon closes them", step_s=0.002)


@pytest.fixture
def task(daemon):
    with Task(daemon) as made:
        yield made


@pytest.fixture
def other(daemon):
    with Task(daemon) as made:
        yield made


def piece(at, size):
    return struct.pack("=Q", at << 24 | size)


# ---- what is right ----

def test_task_of_another_data_signature_cannot_share_memory(daemon):
    with Task(daemon, signature=0) as task:
        assert task.index == 0


def test_daemon_shares_three_descriptors(task):
    assert task.share().peer() == (task.daemon, 0, 0)
    _, inbox, doorbell = task.peers[task.daemon]
    assert os.fstat(inbox).st_size == PAGE
    os.write(doorbell, struct.pack("=Q", 1))


@pytest.mark.skipif(not IS_LINUX, reason="only Linux reopens a segment for reading")
def test_segment_of_the_daemon_is_for_reading_only(task):
    task.share().peer()
    assert fcntl.fcntl(task.peers[task.daemon][0], fcntl.F_GETFL) & os.O_ACCMODE == os.O_RDONLY


def test_what_is_published_goes_to_its_receiver_as_frames(task, other):
    task.share().peer()
    task.segment.publish(BYTES, 5, b"hello", other_tid=other.tid, sequence=1)
    task.segment.bytes[BODY:BODY + 3000] = b"x" * 3000
    task.segment.publish(PIECES, 1, piece(BODY, 3000), other_tid=other.tid, sequence=2)
    task.join()
    kind, flags, source, sequence, body = other.receive()
    assert (kind, flags, source, sequence, body[24:]) == (DATA, 3, task.tid, 1, b"hello")
    kind, flags, source, sequence, body = other.receive()
    assert (kind, flags, sequence, len(body)) == (DATA, 1, 2, 24)
    kind, flags, source, sequence, body = other.receive()
    assert (kind, flags, body) == (DATA, 2, b"x" * 3000)


def test_what_was_published_before_the_connection_closed_arrives(daemon, other):
    with Task(daemon) as task:
        task.share().peer()
        for sequence in range(1, RING_SLOTS):
            task.segment.publish(BYTES, 4, b"last", other_tid=other.tid, sequence=sequence)
    for sequence in range(1, RING_SLOTS):
        assert other.receive()[3] == sequence


def test_what_was_published_before_the_exit_arrives(task, other):
    task.share().peer()
    task.segment.publish(BYTES, 4, b"last", other_tid=other.tid)
    task.control(TM_EXIT, struct.pack(">I", 1))
    task.expect(TM_DONE)
    assert other.receive()[4][24:] == b"last"


def test_two_tasks_get_each_others_side_and_the_word_that_one_is_gone(daemon, task):
    with Task(daemon) as other:
        task.share(other.tid)
        assert other.peer() == (task.tid, 0, task.index)
        other.share(task.tid)
        assert task.peer() == (other.tid, 0, other.index)
        assert os.path.sameopenfile(task.peers[other.tid][0], other.segment.segment)
        other.control(TM_WAKE, struct.pack(">I", task.tid))
        assert select.select([task.segment.doorbell], [], [], 60)[0], "no wake-up"
    assert struct.unpack(">I", task.expect(TM_GONE))[0] == other.tid


# ---- wrong descriptors ----

@pytest.fixture(scope="module")
def fds_of():
    """Gives the descriptors of these names. "segment inbox doorbell" are the right ones."""
    right, magic, lying = Segment(), Segment(magic=1), Segment()
    lying.bytes[8:16] = struct.pack("=Q", 2 * AREA)
    wrong = dict(zip(["reader", "writer"], os.pipe()), unsealed=memory(AREA, 0), small=memory(PAGE),
                 odd=memory(AREA + PAGE), device=os.open("/dev/zero", os.O_RDWR))
    named = dict(zip(["segment", "inbox", "doorbell"], right.fds), other_magic=magic.segment,
                 lying_header=lying.segment, **wrong)
    yield lambda names="segment inbox doorbell": [named[name] for name in names.split()]
    for fd in wrong.values():
        os.close(fd)
    for segment in right, magic, lying:
        segment.close()


@pytest.mark.parametrize("names, said", [(names, 3) for names in (
    "reader reader reader", "unsealed inbox doorbell", "small inbox doorbell", "odd inbox doorbell",
    "device inbox doorbell", "other_magic inbox doorbell", "lying_header inbox doorbell",
    "segment segment segment", "segment unsealed doorbell", "segment inbox writer",
    "segment inbox small", "segment inbox", "")] + [("", 0)])
def test_wrong_descriptors_are_refused(task, fds_of, names, said):
    task.attach(task.daemon, fds_of(names), said)
    assert task.peer()[1] == SYS_ERR
    assert task.is_served()


@pytest.mark.parametrize("said", [1, 2, 4, 1 << 31])
def test_wrong_number_of_descriptors_cuts_the_task(task, fds_of, said):
    task.attach(task.daemon, fds_of(), said)
    assert task.is_cut()


def test_descriptors_that_nobody_asked_for_are_not_kept(daemon, task, fds_of, fds_before):
    for _ in range(100):
        task.control(TM_WAKE, struct.pack(">I", 1), fds_of())
    assert task.is_served()
    assert open_fds(daemon) <= fds_before + 4


# ---- wrong requests ----

def test_task_cannot_attach_to_itself_or_to_an_unknown_remote_or_ended_task(daemon):
    with Task(daemon) as gone:
        pass
    with Task(daemon) as task:
        assert task.share(task.tid).peer()[1] == BAD_PARAM
        for stranger in gone.tid, 0, 1, 0x40000, 0x3ffff, 0xfffff, 0x80000000, 0xffffffff:
            task.attach(stranger)
            assert task.peer()[1] == NO_TASK, hex(stranger)
        assert task.is_served()


def test_second_attach_to_a_task_cuts(task, other):
    task.share(other.tid).attach(other.tid)
    assert task.is_cut()
    assert other.peer()[1] == 0


@pytest.mark.parametrize("times", [1, 1000])
def test_second_attach_to_the_daemon_cuts(task, times):
    task.share()
    with contextlib.suppress(ConnectionError):
        for _ in range(times):
            task.attach(task.daemon)
    assert task.is_cut()


SIDES = {"a ring outside": (AREA, 8, BACK), "a ring of 3": (RING, 3, BACK),
         "a ring without end": (RING, 1 << 31, BACK), "an odd ring": (RING + 1, 8, BACK),
         "a back block outside": (RING, 8, AREA),
         "the largest numbers": ((1 << 64) - 128, 8, (1 << 64) - 64)}


@pytest.mark.parametrize("ring, slots, back", SIDES.values(), ids=list(SIDES))
def test_wrong_side_is_refused(task, ring, slots, back):
    assert task.share(ring=ring, slots=slots, back=back).peer()[1] == BAD_PARAM
    assert task.is_served()


def test_two_hundred_come_share_and_go_and_leave_nothing(daemon):
    for _ in range(200):
        with Task(daemon) as task:
            task.share()


# ---- wrong slots ----

FAR, OVER = piece((1 << 40) - 1, 100), piece(AREA - 10, 100)
LIES = {  # the arguments of publish()
    "an unknown kind": dict(kind=99),
    "kind 0": dict(kind=0),
    "unknown flags": dict(kind=BYTES, flags=255),
    "more bytes than a slot has": dict(kind=BYTES, count=73),
    "a multicast of bytes": dict(kind=BYTES, count=8, flags=EXTRA | MCAST),
    "no pieces": dict(kind=PIECES, count=0),
    "too many pieces": dict(kind=PIECES, count=10),
    "a piece far outside": dict(kind=PIECES, count=1, payload=FAR),
    "a piece over the end": dict(kind=PIECES, count=1, payload=OVER),
    "a piece of nothing": dict(kind=PIECES, count=1, payload=piece(BODY, 0)),
    "a list that is not there": dict(kind=LIST, count=1, payload=FAR, pieces=100),
    "a list without end": dict(kind=LIST, count=1, payload=OVER, pieces=1 << 31),
    "back what was not lent": dict(kind=RELEASE, count=1, flags=0),
    "back what cannot be": dict(kind=RELEASE, count=18, flags=0, payload=b"\xff" * 72),
    "back nothing": dict(kind=RELEASE, count=0, flags=0),
    "on outside": dict(kind=MOVE, flags=0, payload=struct.pack("=QI", AREA, 16)),
    "on where it is": dict(kind=MOVE, flags=0, payload=struct.pack("=QI", RING, 8)),
    "a multicast whose list is short":
        dict(kind=PIECES, count=1, flags=EXTRA | MCAST, payload=piece(BODY, 2)),
}


@pytest.mark.parametrize("lie", LIES)
def test_wrong_slot_ends_its_pair_or_the_task(daemon, task, other, lie):
    logged = len(daemon.log())
    task.share().peer()
    task.segment.publish(other_tid=other.tid, **LIES[lie])
    task.join()
    with contextlib.suppress(ConnectionError):
        assert task.is_served()
    assert other.is_served()
    if lie == "an unknown kind":
        pvmtest.wait_until(lambda: "using its socket" in daemon.log()[logged:], "the log says so")


def test_message_of_2_gib_made_of_one_block_many_times_over_is_refused(daemon, task, other):
    task.share().peer()
    at, count = 4096 * 16, 5000
    task.segment.bytes[at:at + 8 * count] = piece(BODY, 1 << 19) * count
    task.segment.publish(LIST, 1, piece(at, 8 * count), other_tid=other.tid, pieces=count)
    task.join()
    assert task.is_served() and other.is_served()
    assert "2 GiB" in daemon.log()


def test_full_doorbell_does_not_hold_the_daemon(task, other):
    task.share(other.tid)
    other.peer()
    other.share(task.tid)
    task.peer()
    with contextlib.suppress(BlockingIOError):
        while os.write(task.segment.fds[2], struct.pack("=Q", (1 << 64) - 2)):
            pass
    fcntl.fcntl(task.segment.fds[2], fcntl.F_SETFL, os.O_RDWR)
    other.control(TM_WAKE, struct.pack(">I", task.tid))
    assert other.is_served() and task.is_served()
