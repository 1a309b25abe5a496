# SPDX-License-Identifier: BSD-3-Clause
"""Draws programs of collective calls, and runs them on ours and on PVM 3.4.6. See README.md."""
import collections
import itertools
import math
import pathlib
import random
from types import SimpleNamespace

import pytest

import pvmtest
import sides
import thresholds
from planting import CRASH, accepts, planted

LIMIT_S = pvmtest.size(1, 5) * pvmtest.STEP_LIMIT_S
# member.c has the same two lists.
KINDS = "reduce gather scatter allreduce barrier send_token await_token pause".split()
FLAWS = "valid no_items no_type no_memory no_room_for_all no_root".split()
BAD_PARAM, NO_INST = -2, -21
ITEM_BYTES = HEAD_BYTES = 8
TAGS = 1, 2
LATE_SHARE = 0.2  # of calls, which begin only after another member's call has returned
REPEATED_SHARE = 0.05  # of calls, which are first refused in that member alone
MANY = 18  # members or hosts: too many for the plans of a few
ROUNDS = thresholds.value("GENERATION") + 4  # the tasks run the last barriers themselves
PAUSE_MS = max(thresholds.values("ms", "barrier")) + 100
CLASSIC_MEMBERS_MAX = pvmtest.size(MANY, MANY, math.inf)
ALL_PARTS_BYTES_MAX = pvmtest.size(600_000, 1_200_000, 20_000_000)

Step = collections.namedtuple("Step", "member kind call other tag flaw", defaults=(0, 0, "valid"))
Call = collections.namedtuple("Call", "number kind root tag")


class Program:
    """The steps of all members, in an order in which they can happen. It has one of two dialects:

    classic    It is right on the original too.
    ours       It uses what pvm_group(7) adds: rounds without a barrier, calls with one tag and
               several roots, more orders, and pvm_allreduce()."""

    def __init__(self, seed, hosts, members, is_frozen, dialect, has_tree=False):
        self.name = f"seed {seed}, {'frozen' if is_frozen else 'open'}, {dialect}"
        self.hosts, self.members = hosts, members
        self.is_frozen, self.is_classic = is_frozen, dialect != "ours"
        self.has_tree = has_tree or is_frozen
        self.rng = random.Random(self.name)
        self.numbers = itertools.count()
        self.steps = []
        late_round = self.rng.randrange(ROUNDS)
        for number in range(ROUNDS):
            if number == late_round and pvmtest.FULL:
                self.steps.append(Step(self.rng.randrange(members), "pause", 0, PAUSE_MS))
            self.add_round(self.draw_calls())
            self.add_meeting()

    # ---- the way of the parts, as pvm_reduce(3) describes it ----

    def children(self, root, member):
        """The members whose parts |member| combines into its own, in that order."""
        others = [other for other in range(self.members) if other != root]
        if not self.has_tree:
            return others if member == root else []
        by_host = collections.defaultdict(list)
        for other in [root, *others]:
            by_host[other % self.hosts].append(other)
        lines = by_host[member % self.hosts], [line[0] for line in by_host.values()]
        return [child for line in lines if line[0] == member for child in line[1:]]

    def sum_below(self, call, root, member):
        total = first_item(call, member)
        for child in self.children(root, member):
            total += self.sum_below(call, root, child)
        return total

    def passes_member_0(self, call):
        """In the original the lowest tid takes all parts, the root's too, and sends it the sum."""
        return self.is_classic and call.kind == "reduce" and call.root != 0

    def awaited(self, call, member):
        """The members that must have made |call| before it returns in |member|.
        Known: on one host only member 0 of the original waits for others, however many they are."""
        if self.passes_member_0(call) and member == 0:
            return set(range(self.members)) - {0, call.root}
        if call.kind == "reduce":
            return set(self.children(call.root, member))
        if call.kind == "gather":
            return set(range(self.members)) - {member} if member == call.root else set()
        return {call.root} - {member}

    # ---- drawing ----

    def draw_calls(self):
        """No two calls of a round have the same root and tag, so any order of them matches."""
        places = [(root, tag) for root in range(self.members) for tag in TAGS]
        calls = []
        for root, tag in self.rng.sample(places, self.rng.randint(1, 4)):
            kind = self.rng.choice(["reduce", "reduce", "reduce", "gather", "scatter"])
            if self.is_classic:
                tag = len(calls)
            calls.append(Call(next(self.numbers), kind, root, tag))
        return calls

    def add_refusal(self, call, member):
        flaws = ["no_items", "no_type", "no_memory", "no_root"]
        if member == call.root and call.kind != "reduce":
            flaws.append("no_room_for_all")
        self.steps.append(Step(member, call.kind, next(self.numbers), call.root, call.tag,
                               self.rng.choice(flaws)))

    def add_round(self, calls):
        """Each member makes the calls in its own order. A call may come next as soon as the members
        that it waits for have made it, so every order without a deadlock can be drawn."""
        rng = self.rng
        share = rng.choice([0, 0, 1, 0.5])  # the rest skip it
        for member in range(self.members):
            if rng.random() < share:
                self.add_refusal(calls[0], member)
        waiting = {(call, member): self.awaited(call, member)
                   for call in calls for member in range(self.members)}
        last = following = None
        while waiting:
            ready = [key for key, others in waiting.items() if not others]
            call, member = following or rng.choice(ready)
            if not following and last not in (None, member) and rng.random() < LATE_SHARE:
                self.steps += [Step(last, "send_token", 0, member),
                               Step(member, "await_token", 0, last)]
            if rng.random() < REPEATED_SHARE:
                self.add_refusal(call, member)
            self.steps.append(Step(member, call.kind, call.number, call.root, call.tag))
            del waiting[call, member]
            for other in range(self.members):
                waiting.get((call, other), set()).discard(member)
            last = member
            following = (call, call.root) if self.passes_member_0(call) and member == 0 else None

    def add_meeting(self):
        kind = "barrier" if self.is_classic else self.rng.choice(["barrier", "allreduce", None])
        number = next(self.numbers)
        if kind:
            self.steps += [Step(member, kind, number, -1, TAGS[0])
                           for member in range(self.members)]

    # ---- running ----

    def as_numbers(self, counts):
        rows = [(self.members, int(self.is_frozen), len(counts), len(self.steps)), counts]
        rows += [step._replace(kind=KINDS.index(step.kind), flaw=FLAWS.index(step.flaw))
                 for step in self.steps]
        return "".join(" ".join(map(str, row)) + "\n" for row in rows)

    def expected(self, step):
        """(status, the first item of the result or None)"""
        if step.flaw != "valid":
            return NO_INST if step.flaw == "no_root" else BAD_PARAM, None
        if step.kind == "allreduce":
            return 0, float(sum(step.call + member for member in range(self.members)))
        if step.kind != "scatter" and step.member != step.other:
            return 0, None
        if step.kind == "reduce":
            return 0, self.sum_below(step.call, step.other, step.other)
        return 0, first_item(step.call, step.member)


def first_item(call, member):
    return 1 / (3 + call + 7 * member)


def is_as_expected(answer, expected, has_fixed_order):
    """The original adds in another order, so its last bits may differ."""
    (status, outcome), (wanted_status, item) = answer, expected
    if int(status) != wanted_status or outcome in ("-", "wrong"):
        return int(status) == wanted_status and outcome == "-" and item is None
    return item is not None and math.isclose(float.fromhex(outcome), item,
                                             rel_tol=0 if has_fixed_order else 1e-12)


def counts_for(members):
    """Items on both sides of each threshold, with and without the head of a part. Only `make night`
    has those between the outer two."""
    counts = set()
    for limit in thresholds.values("bytes"):
        sizes = thresholds.both_sides([limit - HEAD_BYTES, limit], ITEM_BYTES)
        if limit * members <= ALL_PARTS_BYTES_MAX or (pvmtest.FULL and members <= 4):
            counts.update(sizes if pvmtest.NIGHT else [sizes[0], sizes[-1]])
    return sorted(size // ITEM_BYTES for size in counts)


def layouts():
    """{hosts: the sizes of groups}."""
    if not pvmtest.FULL:
        return {1: [4], 4: [8]}
    large = [limit + more for limit in thresholds.values("members") for more in range(3)]
    return {1: [2, 4, *large], 2: [5, 2 * MANY], 3: [3], 4: [4, 9], MANY: [MANY]}


def play(vm, program, counts):
    """Fails unless each call has its expected answer at each count."""
    outcome = vm.call(["member", "member"], LIMIT_S, program.as_numbers(counts))
    lines = [line.split() for line in outcome.stdout.splitlines() if not line.startswith("member")]
    answers = {tuple(map(int, words[:3])): words[3:] for words in lines}
    calls = [(step, program.expected(step)) for step in program.steps
             if KINDS.index(step.kind) <= KINDS.index("barrier")]
    for count, (step, expected) in itertools.product(counts, calls):
        answer = answers.get((count, step.member, step.call))
        assert answer, f"{program.name}: no answer for {count} items; status {outcome.status}"
        assert is_as_expected(answer, expected, vm.side.name == "ours"), (
            f"{program.name}, {count} items: {step}")
    assert outcome.status == 0 and len(answers) == len(lines), program.name


def play_all(side, hosts, members, dialects, has_tree=False):
    side.build([pathlib.Path(__file__).with_name("member.c"), *sides.HELPERS])
    # With a high limit each spawn of the original costs many times as much.
    with sides.Harness(side, hosts=hosts, wrap=["prlimit", "--nofile=1024"]) as vm:
        vm.surround("groups")
        if has_tree:
            vm.env["PVM_REDUCE"] = "tree"
        for seed, is_frozen, dialect in itertools.product(pvmtest.seeds(1, 1, 2), (False, True),
                                                          dialects):
            program = Program(seed, hosts, members, is_frozen, dialect, has_tree)
            play(vm, program, counts_for(members))


@pytest.mark.parametrize("hosts, members", [
    pytest.param(hosts, members, marks=[pytest.mark.full] * (hosts == 1))
    for hosts, sizes in layouts().items() for members in sizes])
def test_ours(ours, hosts, members):
    has_classic = pvmtest.FULL and members <= CLASSIC_MEMBERS_MAX
    play_all(ours, hosts, members, ["classic"] * has_classic + ["ours"])


@pytest.mark.full
@pytest.mark.parametrize("hosts, members", [(3, 8)])
def test_open_groups_have_the_waits_and_bits_of_frozen_ones_on_request(ours, hosts, members):
    play_all(ours, hosts, members, ["classic", "ours"], has_tree=True)


@pytest.mark.full
@pytest.mark.parametrize("members", [size for size in layouts()[1] if size <= CLASSIC_MEMBERS_MAX])
def test_original(original, members):
    play_all(original, 1, members, ["classic"])


@planted(lost_line={"edit": lambda text: text.partition("\n")[2]},
         repeated_line={"edit": lambda text: text + text.partition("\n")[0]},
         last_bit={"edit": lambda text: text.replace("5p", "4p", 1)},
         unexpected_error={"edit": lambda text: text.replace(" 0 -\n", " -14 -\n", 1)},
         crash_at_the_end={"status": CRASH})
def test_the_judge(change, is_right):
    program, text = Program(0, 1, 4, False, "ours"), ""
    for step in program.steps:
        if step.kind in KINDS[:KINDS.index("barrier") + 1]:
            status, item = program.expected(step)
            text += f"1 {step.member} {step.call} {status} {'-' if item is None else item.hex()}\n"
    outcome = SimpleNamespace(stdout=change.get("edit", str)(text), status=change.get("status", 0))
    vm = SimpleNamespace(call=lambda *_: outcome, side=SimpleNamespace(name="ours"))
    assert accepts(play, vm, program, [1]) == is_right
