# SPDX-License-Identifier: BSD-3-Clause
"""Runs random programs on ours and on PVM 3.4.6, and wants the same answers. See README.md."""
import contextlib
import hashlib
import pathlib
import subprocess
import sys
from types import SimpleNamespace

import pytest

import generate
import pvmtest
import sides
from planting import planted

HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / "answers.txt"
BATCH = 500  # programs on one virtual machine, and in the record
FINDERS = 22, 26, 38, 85, 228, 376  # recorded seeds that found something
REPORTS_MAX = 3  # of a batch
SEEDS = pvmtest.seeds(1, 1)  # those that run beside the original
# With a high limit each spawn of the original costs many times as much.
FEW_DESCRIPTORS = ["prlimit", "--nofile=128"]

on_64_bits = pytest.mark.skipif(
    sys.byteorder != "little" or sys.maxsize < 1 << 32,
    reason="the answers were recorded on a little-endian machine of 64 bits")


class Player:
    """A virtual machine of one side with stage.c on it; both start when they are needed."""

    def __init__(self, side):
        self.side, self.stage, self.running = side, None, contextlib.ExitStack()
        self.is_built = False

    def build(self):
        self.side.build(sides.HELPERS)
        compiler, *words = self.side.command(HERE / "stage.c", self.side.bin / "stage")
        subprocess.run([compiler, HERE / "actor.c", *words], check=True)
        self.is_built = True

    def start(self):
        if not self.is_built:
            self.build()
        vm = self.running.enter_context(sides.Harness(self.side, wrap=FEW_DESCRIPTORS))
        vm.prove_library()
        vm.start_groups()
        self.stage = self.running.enter_context(subprocess.Popen(
            [*FEW_DESCRIPTORS, self.side.bin / "stage"], env=vm.env, cwd=vm.tmp, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.running.callback(self.stage.kill)

    def close(self):
        self.running.close()
        self.stage = None

    def play(self, steps):
        """The answer to each step."""
        if not self.stage:
            self.start()
        self.stage.stdin.write(f"{len(steps)} {pvmtest.STEP_LIMIT_S}\n{generate.as_numbers(steps)}")
        self.stage.stdin.flush()
        answers = [self.stage.stdout.readline().strip() for _ in steps]
        if answers[-1] in ("HANGS", ""):
            self.close()
            answers[-1] = self.side.name + " hangs"  # never equal to the other side's
        return answers


def first_difference(steps, ours, theirs):
    return next((step for step, one, other in zip(steps, ours, theirs) if one != other), None)


def shrink(scenes, fails):
    """Leaves out ever smaller runs of scenes, as long as the rest |fails|."""
    size = len(scenes)
    while True:
        size, before = (size + 1) // 2, len(scenes)
        for start in reversed(range(0, before, size)):
            rest = scenes[:start] + scenes[start + size:]
            if fails(rest):
                scenes = rest
        if size == 1 and len(scenes) == before:
            return scenes


def listing(steps, ours, theirs):
    """The program up to its first difference."""
    for step, one, other in zip(steps, ours, theirs):
        yield generate.as_c(step)
        if one != other:
            yield from (f"    /* ours:     {one} */", f"    /* original: {other} */")
            return


def compare(seed, players, shrinks=True):
    """Nothing if both sides agree; else the lines of a small program on which they do not."""
    failures = []

    def fails(scenes):
        steps = generate.steps_of(scenes)
        outcome = steps, *(player.play(steps) for player in players)
        step = first_difference(*outcome)
        if step and (not failures or step == first_difference(*failures[0])):
            failures.append(outcome)
            return True
        return False

    scenes = generate.scenes_of(seed)
    if not fails(scenes):
        return []
    if shrinks:
        shrink(scenes, fails)
    return list(listing(*failures[-1]))


def digest(seed, player):
    steps = generate.steps_of(generate.scenes_of(seed))
    return hashlib.sha256("\n".join(player.play(steps)).encode()).hexdigest()[:16]


@pytest.fixture(scope="module")
def player(ours):
    with contextlib.closing(Player(ours)) as found:
        yield found


@pytest.fixture(scope="module")
def their_player(original):
    with contextlib.closing(Player(original)) as found:
        yield found


@on_64_bits
def test_programs_answer_as_recorded_from_the_original(player):
    recorded = RECORDED.read_text().split()
    for seed in sorted({*range(pvmtest.size(50, BATCH)), *FINDERS}):
        assert digest(seed, player) == recorded[seed], f"try PVM_TEST_SEEDS={seed} -k beside"


@on_64_bits
@pytest.mark.full
def test_the_original_still_answers_as_recorded(their_player):
    digests = [digest(seed, their_player) for seed in range(BATCH)]
    if sides.IS_RECORDING:
        RECORDED.write_text("\n".join(digests) + "\n")
    assert digests == RECORDED.read_text().split()


@pytest.mark.full
@pytest.mark.parametrize("batch", [SEEDS[at:at + BATCH] for at in range(0, len(SEEDS), BATCH)],
                         ids=lambda batch: f"{batch[0]}-{batch[-1]}")
def test_beside_the_original(player, their_player, batch):
    """A single seed is printed as C, with our answers."""
    players, reports = (player, their_player), []
    for each in players:
        each.close()  # persistent mailboxes pile up
    if len(batch) == 1:
        steps = generate.steps_of(generate.scenes_of(batch[0]))
        for step, answer in zip(steps, player.play(steps)):
            print(f"{generate.as_c(step)} /* {answer} */")
    for seed in batch:
        is_early = len(reports) < REPORTS_MAX
        if lines := compare(seed, players, is_early):
            reports.append("\n".join([f"seed {seed}:", *(lines if is_early else lines[-3:])]))
    assert not reports, "\n".join(reports)


def test_a_failing_program_is_cut_down_to_the_scenes_that_matter():
    assert shrink(list(range(40)), lambda rest: {3, 4, 31} <= set(rest)) == [3, 4, 31]


@planted(lost_answer={"ours": lambda right: right[1:] + [""]},
         repeated_answer={"ours": lambda right: right[:1] + right[:-1]},
         unexpected_error={"ours": lambda right: right[:-1] + ["-14"]},
         crash={"ours": lambda right: right[:5] + [""] * (len(right) - 5)})
def test_the_judge(change, is_right):
    def answers(steps):
        return [str(number) for number in range(len(steps))]

    ours = SimpleNamespace(play=lambda steps: change.get("ours", list)(answers(steps)))
    assert (not compare(0, [ours, SimpleNamespace(play=answers)], False)) == is_right
