#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs random programs on ours and on PVM 3.4.6, and wants the same answers. See README.md."""
import argparse
import contextlib
import hashlib
import os
import pathlib
import resource
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
CONFORMANCE = HERE.parent / "conformance"
sys.dont_write_bytecode = True
sys.path += [str(CONFORMANCE), str(HERE.parent / "lib")]
import generate  # noqa: E402
import machine  # noqa: E402
import pvmtest  # noqa: E402

RECORDED = HERE / "answers.txt"
BATCH = 500  # programs on one virtual machine, and in the record
FINDERS = 22, 26, 38, 85, 228, 376  # recorded seeds that found something
REPORTS_MAX = 3  # of a batch


class Player:
    """A virtual machine of one side with stage.c on it; both start when they are needed."""

    def __init__(self, side, limit_s):
        self.side, self.limit_s = side, limit_s
        self.stage, self.running = None, contextlib.ExitStack()

    def build(self):
        side = self.side
        side.build([CONFORMANCE / "helpers" / f"conf_{name}.c" for name in ("ping", "groups")],
                   CONFORMANCE)
        compiler, *words = side.command(HERE / "stage.c", side.bin / "stage", HERE)
        subprocess.run([compiler, HERE / "actor.c", *words], check=True)

    def start(self):
        if not (self.side.bin / "stage").exists():
            self.build()
        vm = self.running.enter_context(machine.Machine(self.side))
        vm.prove_library()
        vm.start_groups()
        self.stage = self.running.enter_context(subprocess.Popen(
            [self.side.bin / "stage"], env=vm.env, cwd=vm.tmp, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        self.running.callback(self.stage.kill)

    def close(self):
        self.running.close()
        self.stage = None

    def play(self, steps):
        """The answer to each step."""
        if not self.stage:
            self.start()
        self.stage.stdin.write(f"{len(steps)} {self.limit_s}\n{generate.as_numbers(steps)}")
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


def check_recorded(tap, ours, original):
    with tap.story("random programs answer as recorded from the original"):
        recorded = RECORDED.read_text().split()
        for seed in sorted({*range(pvmtest.size(150, BATCH)), *FINDERS}):
            if digest(seed, ours) != recorded[seed]:
                lines = compare(seed, (ours, original)) if original else []
                raise pvmtest.Failure("\n".join([f"seed {seed} differs (--show {seed})", *lines]))
    if pvmtest.FULL and original:
        with tap.story("the original still answers as recorded"):
            stale = [seed for seed in range(BATCH) if digest(seed, original) != recorded[seed]]
            assert not stale, f"not for the seeds {stale}; --record renews the answers"
    with tap.story("a failing program is cut down to the scenes that matter"):
        assert shrink(list(range(40)), lambda rest: {3, 4, 31} <= set(rest)) == [3, 4, 31]


def check_beside(tap, players, seeds, journal):
    """The |journal| has a line for each batch that agreed; those are not run again."""
    done = journal.read_text().splitlines() if journal.exists() else []
    for start in range(0, len(seeds), BATCH):
        batch = seeds[start:start + BATCH]
        name = f"seeds {batch[0]} to {batch[-1]}"
        if name in done:
            continue
        with tap.story(name):
            reports = []
            for seed in batch:
                lines = compare(seed, players, len(reports) < REPORTS_MAX)
                if lines:
                    shown = lines if len(reports) < REPORTS_MAX else lines[-3:]
                    reports.append("\n".join([f"seed {seed}:", *shown]))
            if reports:
                raise pvmtest.Failure("\n".join(reports))
            with journal.open("a") as file:
                print(name, file=file)
        for player in players:
            player.close()  # persistent mailboxes pile up


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tree", default=os.environ.get("PVM_TEST_BUILD", "build"),
                        help="our build folder")
    parser.add_argument("--limit", type=int, default=pvmtest.STEP_LIMIT_S,
                        help="seconds until a program hangs")
    parser.add_argument("--journal", type=pathlib.Path, default=os.devnull,
                        help="a file by which --seeds resumes")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--seeds", type=int, nargs=2, metavar=("FIRST", "END"),
                      help="run these beside the original")
    mode.add_argument("--record", action="store_true", help="store the original's answers")
    mode.add_argument("--show", type=int, metavar="SEED", help="print a program with our answers")
    return parser.parse_args()


def act(options, ours, original):
    if options.record:
        RECORDED.write_text("".join(digest(seed, original) + "\n" for seed in range(BATCH)))
        return 0
    if options.show is not None:
        steps = generate.steps_of(generate.scenes_of(options.show))
        for step, answer in zip(steps, ours.play(steps)):
            print(f"{generate.as_c(step)} /* {answer} */")
        return 0
    tap, begin = pvmtest.Tap(), time.monotonic()
    if options.seeds:
        check_beside(tap, (ours, original), range(*options.seeds), options.journal)
    elif sys.byteorder == "little" and sys.maxsize > 1 << 32:
        check_recorded(tap, ours, original)
    else:
        pvmtest.skip_all("the answers were recorded on a little-endian machine of 64 bits")
    print(f"# {time.monotonic() - begin:.1f} s")
    return tap.done()


def main():
    machine.end_orderly_on_signals()
    options = arguments()
    # With a high limit each spawn of the original costs many times as much.
    resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))
    with tempfile.TemporaryDirectory(prefix="pvm-random-") as work, contextlib.ExitStack() as stack:
        sides = (machine.ours(options.tree, None, None, None, work),
                 machine.original("original", work))
        if not sides[1] and (options.seeds or options.record):
            raise SystemExit("the original is absent: install Debian's pvm and pvm-dev")
        players = [side and stack.enter_context(contextlib.closing(Player(side, options.limit)))
                   for side in sides]
        return act(options, *players)


if __name__ == "__main__":
    sys.exit(main())
