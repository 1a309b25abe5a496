# SPDX-License-Identifier: BSD-3-Clause
"""Groups of many tasks, on one host and on eight: barriers and collective operations are right, and
whoever is killed, the others go on.

PVM_TEST_MEMBERS=500 PVM_TEST_BARRIERS=1000 is the full measure."""
import pytest

from layouts import Layout
from planting import ends
from pvmtest import setting, size

pytestmark = [pytest.mark.sanitize, pytest.mark.threads, pytest.mark.generic]

MEMBERS, BARRIERS = setting("MEMBERS", 48), setting("BARRIERS", size(50, 150))
KILLS = 9
LIMIT_S = 100 + MEMBERS * BARRIERS / 500
ONE, EIGHT = Layout(1), Layout(8)
on_both = pytest.mark.parametrize("layout", [ONE, EIGHT], ids=str)


def is_well(outcome):
    return outcome.status == 0 and outcome.out.count("all is well") == 1


def play(machine, program, *arguments):
    assert is_well(machine.run([machine.build.helpers / program, *arguments], LIMIT_S))


@on_both
def test_many_members_do_many_barriers(machine):
    play(machine, "groups", "right", MEMBERS, BARRIERS)


@pytest.mark.parametrize("layout, members", [
    (ONE, 2), *size([], [(ONE, 7), (ONE, 10), (EIGHT, 2), (EIGHT, 7)]), (EIGHT, 10)], ids=str)
def test_members_settle_barriers_without_the_log_and_agree_on_views(machine, members):
    play(machine, "views", members)


@on_both
def test_two_members_reduce_and_no_value_is_taken_for_another(machine):
    play(machine, "reduce")


@on_both
@pytest.mark.parametrize("seed", range(size(1, 2, 6)))
def test_threads_call_in_two_groups_with_one_tag_err_and_leave_at_once(machine, seed):
    outcome = machine.run([machine.build.helpers / "overlap", 5, seed, size(120, 600)], LIMIT_S)
    assert (outcome.status, outcome.out.count("is well")) == (0, 5), outcome


@pytest.mark.parametrize("layout", [ONE], ids=str)
def test_large_group_reduces_and_loses_no_part(machine):
    play(machine, "large_group", "large_group")


@on_both
def test_some_are_killed_and_the_others_go_on(machine):
    play(machine, "groups", "lost", MEMBERS, KILLS)


@on_both
def test_collective_operation_is_exact_or_an_error_whoever_goes(machine, layout):
    if layout == ONE:
        play(machine, "roll")
    else:
        play(machine, "roll", "host")
        machine.add("local")  # for the host that it has deleted


@ends("all is well\n")
def test_judge(outcome, is_right):
    assert is_well(outcome) == is_right
