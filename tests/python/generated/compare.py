#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs generated programs on a standard pool and on pvm.Executor, and compares what they compute.

    PVM_TEST_BUILD=build tests/python/generated/compare.py 0 20000 --progress build/generated.txt

With --progress it goes on where it was interrupted. Many programs share a script and its
executors. One that differs runs again alone, and is shrunk and printed. The second host has a
folder of its own at the same path, in which files are older or missing. It needs a Python with
cloudpickle, numpy, joblib and pytest.
"""
import argparse
import json
import os
import pathlib
import shutil
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = str(HERE), str(HERE.parent), str(HERE.parent.parent / "lib")
import fakessh  # noqa: E402
import helpers  # noqa: E402
import oracle  # noqa: E402
import programs  # noqa: E402
import pvmtest  # noqa: E402

ROUND = 400  # seeds; a quarter share a script, and in a longer one each call costs more
LIMIT_S = 600
# Without the GIL, loky sometimes fails with these words in a map whose calls and results share a
# class of the script. It is then asked once more. Our side runs only once.
LOKY_RACE = "Could not pickle the task to send it to the workers"


def _write(folder, tagged, column):
    """Column 0 has the client's files, and 1 those of the other host."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    shutil.copy(HERE / "kit.py", folder)
    for tag, program in tagged.items():
        for name, texts in program.files.items():
            if texts[column] is not None:
                path = folder / name.replace("$", tag)
                path.parent.mkdir(exist_ok=True)
                path.write_text(texts[column])


class Bench:
    """With a |recording| the standard pool runs only to explain a difference."""

    def __init__(self, box, python=sys.executable, recording=None):
        self.box, self.python, self.recording = box, python, recording
        self.folder = box.tmp / "project"
        box.fake_nodes()
        box.env.pop("PYTHONDONTWRITEBYTECODE", None)
        self.errors = ""  # of the last script that has failed

    def _compile(self, text):
        """Once, in the place of each process that runs it."""
        outcome = self.box.run([self.python, "-m", "compileall", "-bfq",
                                self.box.write("script.py", text)], LIMIT_S)
        assert not outcome.status, outcome.out

    def _results(self, tagged, *arguments):
        _write(self.folder, tagged, 0)
        script = shutil.copy(self.box.tmp / "script.pyc", self.folder)
        outcome = self.box.run([self.python, script, *arguments], LIMIT_S)
        rows = [json.loads(line) for line in outcome.out.splitlines() if line.endswith("]]")]
        if outcome.status:  # a script that fails after its last program has not passed that
            self.errors, rows = outcome.err, rows[:len(tagged) - 1]
        return dict(rows)

    def _expected(self, tagged, reference, got):
        expected = self._results(tagged, reference)
        if any(LOKY_RACE in str(expected[tag]) and expected[tag] != got.get(tag)
               for tag in expected):
            expected = self._results(tagged, reference)
        return expected

    def _is_as_recorded(self, tagged, reference, got):
        def briefly(results):
            return [oracle.brief(results.get(tag)) for tag in tagged]

        common = reference, sys.version_info[:2], programs.HEAD, (HERE / "kit.py").read_text()
        cases = [(common, program.text(tag), program.files) for tag, program in tagged.items()]
        return got.keys() == tagged.keys() and briefly(got) == self.recording.answers(
            cases, lambda: briefly(self._expected(tagged, reference, got)))

    def differences(self, batch):
        """For programs of one kind: None, or both results. The first is None if it is invalid."""
        tagged, seed = {f"p{n}": program for n, program in enumerate(batch)}, batch[0].seed
        _write(self.box.view_of("node1", "project"), tagged, 1)
        self._compile(programs.script(tagged))
        got = self._results(tagged, "pvm", *["node1"] * (programs.hosts_of(seed) - 1))
        if self.recording and self._is_as_recorded(tagged, programs.reference_of(seed), got):
            return [None] * len(batch)
        expected = self._expected(tagged, programs.reference_of(seed), got)
        return [None if tag in got and got[tag] == expected.get(tag) else
                (expected.get(tag), got.get(tag)) for tag in tagged]

    def _still_differ(self, batch):
        return [bool(pair and pair[0] and pair[0][:1] != ["the program has failed"])
                for pair in self.differences(batch)] if batch else []

    def shrink(self, program):
        """Finds the lines that can go singly, and drops as many of them together as it can."""
        while True:
            program = program._replace(lines=program.used_lines())
            optional = [n for n, line in enumerate(program.lines) if line.is_optional]
            spare = [n for n, differs in zip(optional, self._still_differ(
                [program.without({n}) for n in optional])) if differs]
            smaller = [program.without(spare[:count + 1]) for count in range(len(spare))]
            smaller = [it for it, differs in zip(smaller, self._still_differ(smaller)) if differs]
            if not smaller:
                return program
            program = smaller[-1]

    def explain(self, program, pair):
        self.recording = None
        note = "only beside the other programs of its script"
        if self.differences([program])[0]:
            small = self.shrink(program)
            program, pair, note = small, self.differences([small])[0] or pair, "shrunk"
        return f"{self.summary(program, pair)}\nThe program ({note}):\n{program.text('p0')}"

    def summary(self, program, pair):
        """Begins at the first value that differs."""
        title = f"seed {program.seed}, {programs.hosts_of(program.seed)} host(s)"
        if None in pair:
            return f"{title}: its script has failed\n{self.errors[-3000:]}"
        for word in "call", "value":
            place = next((n for n, both in enumerate(zip(*pair)) if both[0] != both[1]), 0)
            title += f", {word} {place}"
            pair = [side[place] if word == "call" and list in map(type, side[place:place + 1])
                    else side[place:] for side in pair]
        return (f"{title}\n  {programs.reference_of(program.seed)}: {pair[0]!s:.1000}\n"
                f"  pvm: {pair[1]!s:.1000}")

    def failures(self, seeds):
        """Yields each program that differs, with both results."""
        for kind in range(4):
            if batch := [programs.program_of(seed) for seed in seeds if seed % 4 == kind]:
                yield from [both for both in zip(batch, self.differences(batch)) if both[1]]


def _read_progress(path):
    """Each line has a round's first seed, its end, and the seeds that have differed."""
    lines = path.read_text().splitlines(True) if path and path.exists() else []
    rows = [list(map(int, line.split())) for line in lines if line.endswith("\n")]
    return {(row[0], row[1]): row[2:] for row in rows}


def _run_rounds(bench, options):
    done, failed = _read_progress(options.progress), []
    for first in range(options.first, options.end, ROUND):
        end = min(first + ROUND, options.end)
        if (seeds := done.get((first, end))) is None:
            seeds = []
            for program, pair in bench.failures(range(first, end)):
                seeds.append(program.seed)
                shrinks = options.shrink >= len(failed) + len(seeds)
                print((bench.explain if shrinks else bench.summary)(program, pair), flush=True)
            if options.progress:
                with options.progress.open("a") as file:
                    print(first, end, *seeds, file=file)
        failed += seeds
        print(f"{end - options.first:,} of {options.end - options.first:,} programs, "
              f"{len(failed):,} differ", *sorted(seeds), flush=True)
    return 1 if failed else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("first", type=int, help="the first seed")
    parser.add_argument("end", type=int, help="the seed behind the last")
    parser.add_argument("--progress", type=pathlib.Path, help="a file for the finished rounds")
    parser.add_argument("--shrink", type=int, default=5, help="how many failures to shrink")
    parser.add_argument("--python", default=sys.executable, help="runs the programs")
    parser.add_argument("--package", type=os.path.abspath, help="the folder that has pvm")
    options, build = parser.parse_args(), pvmtest.Build()
    with helpers.Sandbox(build) as box:
        if not fakessh.has_namespaces():
            sys.exit("the second host needs a mount namespace, which the kernel does not allow")
        box.env.update(PYTHONPATH=str(options.package or build.folder / "python"),
                       OPENBLAS_NUM_THREADS="1")
        return _run_rounds(Bench(box, options.python), options)


if __name__ == "__main__":
    sys.exit(main())
