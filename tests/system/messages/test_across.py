# SPDX-License-Identifier: BSD-3-Clause
"""A gigabyte and 100,000 small messages to a task on another host, through a network that loses 5 %
and reorders: all of it arrives once, in order, unchanged, and neither daemon grows beyond what its
credits allow. The short form sends an eighth."""
import math
import re

import pytest

import pvmrelay
import pvmtest
from planting import ends

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

LARGE_COUNT, SMALL_COUNT = pvmtest.size((128, 12500), (1024, 100000))
LARGE_BYTES = 1024 * 1024
LIMIT_S = 300
LOST_PER_MILLE, HELD_PER_MILLE, DEPTH = 50, 100, 64


def constant(build, header, name):
    """The value of an enum constant of a header, a product of numbers."""
    text = next(build.source.glob("src/*/" + header)).read_text()
    return math.prod(map(int, re.search(rf"\b{name} = ([0-9* ]+)", text)[1].split("*")))


def growth_allowed(build):
    """A daemon's memory bound for one stream: twice the windows, socket queue and packets in
    flight, plus the small messages, for which a sender does not wait."""
    window = constant(build, "link/mesh.h", "MESH_PEER_WINDOW_BYTES")
    flow = constant(build, "link/mesh.h", "MESH_FLOW_WINDOW_BYTES")
    small = constant(build, "core/messages/flow.h", "FLOW_FRAME_COST")
    return 2 * window + 4 * flow + SMALL_COUNT * small


def is_whole(outcome):
    return outcome.status == 0 and bool(re.fullmatch(r"ok [\d.]+\n", outcome.out))


def stream(vm, large, small):
    """Returns the seconds that it took."""
    outcome = vm.run([vm.build.helpers / "across", pvmrelay.FAR, large, LARGE_BYTES, small],
                     LIMIT_S)
    assert is_whole(outcome), vm.master_end()
    return float(outcome.out.split()[1])


@pytest.mark.faults
def test_lossy_stream_arrives_whole_within_the_credits(vm):
    with pvmrelay.Relay(vm.build) as relay:
        vm.start(relay.prepare(vm))
        pvmtest.wait_until(relay.connect, "the far daemon answers")
        pvmtest.wait_until(lambda: pvmrelay.FAR in vm.host_names(), "it is in", step_s=0.2)
        stream(vm, 16, 1000)
        relay.tell(f"drop {LOST_PER_MILLE}")
        relay.tell(f"reorder {HELD_PER_MILLE} {DEPTH}")
        with pvmtest.Peaks(vm.daemons().values()) as peaks:
            pvmtest.figure("lossy_s", stream(vm, LARGE_COUNT, SMALL_COUNT))
        assert relay.counts()["dropped"] > LARGE_COUNT
        for name, pid in vm.daemons().items():
            assert peaks.grown(pid) <= growth_allowed(vm.build), name
        relay.tell("drop 0")
        relay.tell("reorder 0 1")
        vm.halt()
        vm.expect_nothing_left()


@ends("ok 0.25\n")
def test_judge(outcome, is_right):
    assert is_whole(outcome) == is_right
