# SPDX-License-Identifier: BSD-3-Clause
"""Collective operations give the serial result for drawn sizes, types and operators, in groups of
several sizes and layouts, also on compute nodes; members that disagree, leave or die cause an error
and no hang."""
import pytest

from layouts import Layout
from planting import ends
from pvmtest import size

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

CALLS = size(30, 50, 200)
WIDEST = Layout(size(7, 8))
# The members of each group. With nodes, they are also on the front.
GROUPS = size(
    {Layout(1): (1, 2, 3, 7, 18), WIDEST: (10,), Layout(nodes=3, kind="far"): (7,)},
    {Layout(1): (*range(1, 10), 16, 18, 66), Layout(2): (2, 5, 40), Layout(3): (3, 19),
     WIDEST: (7, 8, 10, 33),
     **{Layout(1, 4, kind, "tcp"): (2, 5, 19) for kind in ("local", "far")},
     **{Layout(1, 7, kind, "off"): (8, 10, 22) for kind in ("local", "far")}})
largest_groups = pytest.mark.parametrize(
    "layout, members", [(layout, groups[-1]) for layout, groups in GROUPS.items()], ids=str)


def are_well(outcome, survivors):
    return outcome.status == 0 and outcome.out.count("is well") == survivors


def play(machine, survivors, *arguments):
    limit_s = max(200, 15 * survivors)  # each member computes the serial result itself
    assert are_well(machine.run([machine.build.helpers / "collectives", *arguments], limit_s),
                    survivors)


@pytest.mark.parametrize("layout, members", [(layout, members) for layout in GROUPS
                                             for members in GROUPS[layout]], ids=str)
def test_members_have_the_serial_results(machine, layout, members):
    seed = 1000 if layout.nodes else 100 * layout.hosts
    play(machine, members, "drawn", members, seed + members, CALLS)


@largest_groups
def test_members_disagree_leave_and_die(machine, members):
    play(machine, members - 2 - (members > 6), "faults", members)


@largest_groups
@pytest.mark.parametrize("way", ["leave", "fail"])
def test_member_may_go_as_soon_as_its_own_call_has_returned(machine, members, way):
    play(machine, members, way, members)


@pytest.mark.parametrize("layout", [Layout(1)], ids=str)
@pytest.mark.parametrize("way", [0, 1], ids=["the least step", "a barrier"])
def test_survivors_at_different_steps_cannot_repeat_a_call_before(machine, way):
    play(machine, 6, "again", 7, way)


def play_on_direct_route(machine, *ending):
    if not (machine.build.lib / "libpvm3seal.so").exists():
        pytest.skip("no direct routes on this platform")
    play(machine, 2, "long", 2, *ending)


@pytest.mark.parametrize("layout", [WIDEST], ids=str)
def test_long_parts_pass_unconverted_between_hosts_of_one_data_format(machine):
    play_on_direct_route(machine)


@pytest.mark.full
@pytest.mark.parametrize("layout", [WIDEST], ids=str)
def test_longs_that_are_too_many_to_pass_unconverted_are_summed(machine):
    play_on_direct_route(machine, "huge")


def test_a_reduction_with_a_reserved_tag_keeps_no_memory_of_its_caller(vm):
    vm.env["PVM_SEAL"] = "off"  # a sealed part is a copy anyway
    play_on_direct_route(Layout(2).start(vm), "reserved")


@ends("member 0 is well\n")
def test_judge(outcome, is_right):
    assert are_well(outcome, 1) == is_right
