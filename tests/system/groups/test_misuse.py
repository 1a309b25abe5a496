# SPDX-License-Identifier: BSD-3-Clause
"""Members of a group that do not do the same get the right result or an error with its cause, and
`pvm why` names the deadlocks that are left. The stories are those of misuse.c."""
import re

import pytest

from layouts import Layout
from pvmtest import wait_until

pytestmark = [pytest.mark.sanitize, pytest.mark.seconds(15), pytest.mark.faults]

ONE, SIX, NODES = Layout(1), Layout(6), Layout(nodes=5)
FROZEN = "leave_early", "leave_late", "die_at_barrier"
ALONE = "reduce_in_turn", "outgrow_parts", "lack_function", "differ_in_function"
BOTH = ("refuse", "refuse_for_all", "differ_in_count", "fall_short", "differ_in_kin",
        "differ_in_width", "differ_in_type", "exchange_in_turn")
GONE = "leave_by_exit", "leave_as_giver", "leave_in_order", "leave_tag_early", "leave_tag_late"
# `make check` has only these on six hosts.
ACROSS_HOSTS = {"frozen": (*FROZEN, "refuse", "differ_in_count", "differ_in_type",
                           "exchange_in_turn"), "open": ("refuse",)}
ALL = 'pvm_allreduce, pvm_broadcast or a similar call for (t\\w+|others) of group "odd"'
ROOTED = r"pvm_reduce, pvm_gather or pvm_scatter for t\w+, tag 1"
HANGS = {"hang_in_first": ALL, "hang_in_second": ALL, "hang_at_root": ROOTED}
HANGS_ON = {"hang_in_first": SIX, "hang_in_second": ONE, "hang_at_root": SIX}  # in `make check`
# The warnings of calls that return 0. Other stories have none.
EXITED = r't\w+ of group "odd" has called pvm_exit\(\) before its turn'
LONGER = r"pvm_(gather|scatter|reduce)\(\): the part of t\w+ has more items"
WARNINGS = {"leave_by_exit": EXITED, "leave_as_giver": EXITED, "differ_in_count": LONGER,
            "fall_short": LONGER, "leave_tag_early": "t.* has the tag 7 and the root's call 1"}


def cases_on(layout, members):
    """The story, the members, the state of the group, and whether `make check` has it."""
    spread = max(layout.hosts, layout.nodes, 4)
    for state, stories in ("frozen", FROZEN + BOTH), ("open", BOTH):
        for story in stories:
            is_short = layout == ONE or (layout == SIX and story in ACROSS_HOSTS[state])
            yield story, members, state, is_short
        yield from ((story, spread, state, layout != NODES) for story in ALONE)
    yield from ((story, 4, "open", layout != NODES) for story in GONE)


CASES = [pytest.param(layout, *case, marks=() if is_short else pytest.mark.full)
         for layout, members in ((ONE, 4), (SIX, 19), (NODES, 19))
         for *case, is_short in cases_on(layout, members)]
CASES += [(Layout(20), *case) for case in (
    ("keep_bits", 20, "frozen"),  # a long or late sum has the bits of a short one
    ("leave_tree", 20, "frozen"),  # the root names a member that a subtree lacks
    ("run_ahead", 8, "frozen"))]  # a short part fails its own call, and not the next
CASES += [pytest.param(Layout(20), "keep_bits", 20, "open", marks=pytest.mark.full)]


@pytest.mark.parametrize("layout, story, members, state", CASES, ids=str)
def test_story(machine, story, members, state):
    outcome = machine.run([machine.build.helpers / "misuse", story, members, state], limit_s=100)
    assert (outcome.status, outcome.out.count("is well")) == (0, members), outcome
    warnings = re.findall(r"libpvm \[(t\w+)\] (?!pvm_exit)(.*)", outcome.out + outcome.err)
    least = story in WARNINGS and story != "fall_short"  # there only a member on the way warns
    most = 0 if story not in WARNINGS else 1 if story in GONE else len(dict(warnings))
    assert least <= len(warnings) <= most
    for _, text in warnings:
        assert re.match(WARNINGS[story], text)


@pytest.mark.parametrize("layout, story", [
    pytest.param(layout, story, marks=[pytest.mark.full] * (layout != HANGS_ON[story]))
    for layout in (ONE, SIX, NODES) for story in HANGS], ids=str)
def test_why_names_the_deadlock(machine, story):
    def why():
        text = machine.console("why").out
        return "Deadlock of" in text and text

    program = machine.popen([machine.build.helpers / "misuse", story, 4, "open"])
    try:
        cycle = wait_until(why, "a deadlock", step_s=0.3).split("Tasks:")[0]
        found = re.search(r'(?m)^ +(t\w+) .* waits in pvm_barrier for others of group "odd"', cycle)
        assert found and re.search("waits in " + HANGS[story], cycle), cycle
        wait_until(lambda: "These wait for each other" in machine.console("why " + found[1]).out,
                   "the deadlock of one member's chain")
    finally:
        program.kill()
        program.wait()
        machine.console("reset")
    wait_until(lambda: not machine.tasks("misuse"), "the end of the members")
