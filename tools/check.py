#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the tests of a build folder in one pool, and counts them and their points.

The last line is `N passed, N failed, N skipped`, counted in cases of pytest and points of TAP.
Logs and results.json are in BUILD/check. runner/__init__.py names the parts."""
import argparse
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import time

from runner import changes, listing, order, pool, process, result, skips, summary
from runner.listing import Test
from runner.progress import Progress
from runner.result import Result

PROGRESS_S = 30
BUILDS_AT_ONCE = 2  # each has a pool of its own; one fills the pauses of the other


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path, help="a build directory")
    parser.add_argument("tests", nargs="*", metavar="SUITE/TEST", help="wildcards are allowed")
    parser.add_argument("--suite", action="append", default=[],
                        help="the tests of this suite or with this tag; may be repeated")
    parser.add_argument("--quick", action="store_true", help="only the quick tests")
    parser.add_argument("--changed", metavar="COMMIT",
                        help="only the tests that the changes since this commit can affect")
    parser.add_argument("--all", action="store_true",
                        help="the tests with the tag `all` too, and every test at its full size")
    parser.add_argument("--night", action="store_true",
                        help="as --all, with the tag `night` too, and with the largest sizes")
    parser.add_argument("--part", action="append", default=[],
                        help="with --all: a part of `make check-all`; may be repeated")
    parser.add_argument("--resume", action="store_true",
                        help="with --all: keep each pass that no later change can affect")
    parser.add_argument("--skips", type=pathlib.Path, metavar="FILE",
                        help="a skip that this file does not list is a failure")
    parser.add_argument("--jobs", type=int, default=len(pool.processors()),
                        help="tests that run at once; more run while processors are idle")
    parser.add_argument("--patience", type=float, default=1,
                        help="multiplies every deadline, for slow builds")
    parser.add_argument("--repeat", type=int, default=1, metavar="N",
                        help="run the tests N times, or until one fails")
    parser.add_argument("--busy", type=int, default=0, metavar="K",
                        help="beside K processes that only use the processors")
    parser.add_argument("--verbose", action="store_true", help="a line for each test")
    parser.add_argument("--targets", action="store_true",
                        help="run nothing, and list what must be built for these tests")
    options = parser.parse_intermixed_args()
    options.all |= options.night
    if (options.part or options.resume) and not options.all:
        parser.error("--part and --resume need --all")
    options.build = options.build.resolve()
    return options


def is_chosen(test: Test, options: argparse.Namespace) -> bool:
    if ("all" in test.tags and not options.all) or (options.quick and not test.is_quick):
        return False
    if "night" in test.tags and not options.night:
        return False
    if options.part and test.part not in options.part:
        return False
    if not options.tests and not options.suite:
        return True
    return (changes.matches(test.title, options.tests)
            or not test.tags.union([test.suite]).isdisjoint(options.suite))


def chosen_cases(options: argparse.Namespace) -> str:
    """pytest's expression for the markers of single cases."""
    if options.night:
        return ""
    return "not night" if options.all else "not night and not full"


def choose(options: argparse.Namespace) -> list[Test]:
    listed = listing.read(options.build)
    parts = dict.fromkeys(test.part for test in listed)
    if unknown := set(options.part) - set(parts):
        sys.exit(f"check: there is no part {min(unknown)}, only {' '.join(parts)}")
    for name in options.tests:
        if not any(changes.matches(test.title, [name]) for test in listed):
            sys.exit(f"check: {options.build} has no such test: {name}")
    tests = [test for test in listed if is_chosen(test, options)]
    if not tests:
        sys.exit(f"check: {options.build} has no such test; some run only with --all or --night")
    if not options.changed:
        return tests
    try:
        names = changes.changed_files(process.SOURCE, options.changed)
    except (OSError, subprocess.CalledProcessError):
        sys.exit(f"check: git cannot compare with {options.changed}; `make check` needs no git")
    if not names:
        sys.exit(f"check: nothing differs from {options.changed}; name an earlier commit, as in "
                 "`make check-changed SINCE=HEAD~1`")
    return changes.choose(tests, names, process.SOURCE, options.build)


def interrupt(number: int, _frame: object) -> None:
    for other in process.STOPS:
        signal.signal(other, signal.SIG_IGN)
    os.write(sys.stdout.fileno(), b"interrupted\n")
    sys.exit(128 + number)


class Check:
    def __init__(self, options: argparse.Namespace, tests: list[Test]) -> None:
        self.options = options
        self.tests = tests
        self.logs = options.build / "check"
        self.logs.mkdir(exist_ok=True)
        self.stored = self.logs / "results.json"
        self.expected_skips = skips.read(options.skips) if options.skips else None
        environment = dict(os.environ, PVM_TEST_FULL=str(int(options.all)),
                           PVM_TEST_NIGHT=str(int(options.night)),
                           PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
        self.starter = process.Starter(options.build, self.logs, environment, options.patience,
                                       ["-q", "-pno:cacheprovider", "-m", chosen_cases(options)])
        journal = self.logs / ("night.jsonl" if options.night else "all.jsonl")
        self.progress = Progress(journal, process.SOURCE, options.build) if options.all else None
        self.results = self.progress.passed(tests) if self.progress and options.resume else []
        self.told = time.monotonic()

    def take(self, done: Result) -> None:
        if self.expected_skips is not None:
            skips.fail_unlisted(done, self.expected_skips)
        self.results.append(done)
        if self.progress:
            self.progress.add(done)
        if done.failed:
            summary.tell_failure(done)
        if self.options.verbose or done.test.is_build:
            print(f"{done.cpu_seconds:7.1f} CPU s {done.seconds:7.1f} s  {done.test.title}")
        elif time.monotonic() - self.told > PROGRESS_S:
            self.told = time.monotonic()
            print(f"{len(self.results)} of {len(self.tests)} tests are done")
        sys.stdout.flush()

    def batches(self, tests: list[Test]) -> list[list[Test]]:
        known = self.progress.seconds() if self.progress else result.stored_seconds(self.stored)

        def seconds(test: Test) -> float:
            return known.get(test.title, test.usual_s)

        if self.progress:
            return order.failures_first(tests, seconds, self.progress.has_failed)
        return order.longest_first(tests, seconds)

    def run_batch(self, tests: list[Test]) -> None:
        if tests[0].is_build:
            running = pool.run(tests, self.starter.run, min(self.options.jobs, BUILDS_AT_ONCE),
                               lambda: False)
        else:
            running = pool.run(tests, self.starter.run, self.options.jobs, pool.Load().has_room)
        with contextlib.closing(running) as outcomes:
            for done in outcomes:
                self.take(done)
        result.store(self.stored, self.results)  # the next test may want to read them

    def run(self) -> bool:
        """Whether all have passed."""
        options, begin = self.options, time.monotonic()
        passed = {done.test.title for done in self.results}
        tests = [test for test in self.tests if test.title not in passed]
        print(f"running {len(tests)} tests" +
              f"; {len(passed)} earlier passes are still valid" * options.resume, flush=True)
        for batch in self.batches(tests):
            self.run_batch(batch)
        seconds = time.monotonic() - begin
        is_whole = not (options.quick or options.changed or options.tests or options.suite or
                        options.part or options.night or passed)
        summary.tell_costs(self.results, has_budget=is_whole and not options.all)
        if is_whole and options.all:
            summary.tell_minutes(seconds, len(pool.processors()))
        summary.tell_counts(self.results, self.logs, seconds)
        return not any(done.failed for done in self.results)


def main() -> int:
    options = arguments()
    tests = choose(options)
    if options.targets:
        print(*listing.targets(options.build, tests), sep="\n")
        return 0
    for number in process.STOPS:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, interrupt)
    with pool.busy(options.busy):
        return 0 if all(Check(options, tests).run() for _ in range(options.repeat)) else 1


if __name__ == "__main__":
    sys.exit(main())
