#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the tests of a build folder in one pool, longest first, and counts them and their points.

The last line is `N passed, N failed, N skipped`, counted in TAP points. Logs and results.json are
in BUILD/check. runner/__init__.py names the parts."""
import argparse
import collections
import contextlib
import fnmatch
import os
import pathlib
import signal
import sys
import time

from runner import listing, pool, process, result, skips
from runner.listing import Test
from runner.result import Result

TAIL_LINES = 40
SLOWEST = 10
PROGRESS_S = 30


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path, help="a build folder")
    parser.add_argument("tests", nargs="*", metavar="SUITE/TEST", help="wildcards are allowed")
    parser.add_argument("--suite", action="append", default=[],
                        help="the tests of this suite or with this tag; may be repeated")
    parser.add_argument("--quick", action="store_true", help="only the quick tests")
    parser.add_argument("--all", action="store_true",
                        help="the tests with the tag `all` too, and every test at its full size")
    parser.add_argument("--skips", type=pathlib.Path, metavar="FILE",
                        help="a skip that this file does not list is a failure")
    parser.add_argument("--jobs", type=int, default=len(pool.processors()),
                        help="tests that run at once; more run while processors are idle")
    parser.add_argument("--patience", type=float, default=1,
                        help="multiplies every deadline, for slow builds")
    parser.add_argument("--verbose", action="store_true", help="a line for each test")
    return parser.parse_intermixed_args()


def is_chosen(test: Test, options: argparse.Namespace) -> bool:
    if ("all" in test.tags and not options.all) or (options.quick and not test.is_quick):
        return False
    if not options.tests and not options.suite:
        return True
    return (any(fnmatch.fnmatchcase(test.title, pattern) for pattern in options.tests)
            or not test.tags.union([test.suite]).isdisjoint(options.suite))


def tell_failure(done: Result) -> None:
    print(f"FAILED {done.test.title} ({done.log})")
    for words in done.failed[:20]:
        print("  not ok: " + words)
    # Passed points would push the reason for an early failure out of the tail.
    lines = [line for line in done.log.read_text(errors="replace").splitlines()
             if not line.startswith("ok ")]
    first = next((i for i, line in enumerate(lines) if line.startswith("not ok")), len(lines))
    head, tail = lines[first:-TAIL_LINES], lines[-TAIL_LINES:]
    if len(head) > TAIL_LINES:
        head[TAIL_LINES:] = ["..."]
    for line in head + tail:
        print("  | " + line)


def points(results: list[Result]) -> tuple[int, int, int]:
    return (sum(len(r.passed) for r in results), sum(len(r.failed) for r in results),
            sum(len(r.skipped) for r in results))


def tell_summary(results: list[Result], logs: pathlib.Path, seconds: float) -> None:
    for suite in sorted({r.test.suite for r in results}):
        own = [r for r in results if r.test.suite == suite]
        print("%-12s %4d tests %6d passed %4d failed %4d skipped %6.0f CPU s" %
              (suite, len(own), *points(own), sum(r.cpu_seconds for r in own)))
    print("the dearest tests:")
    for dear in sorted(results, key=lambda r: -r.cpu_seconds)[:SLOWEST]:
        print(f"{dear.cpu_seconds:7.1f} CPU s  {dear.test.title}")
    skipped = collections.Counter((r.test.title, why) for r in results for _, why in r.skipped)
    for (title, reason), count in sorted(skipped.items()):
        print(f"skipped: {title}: {reason}" + (f" ({count} points)" if count > 1 else ""))
    failed = [r.test.title for r in results if r.failed]
    if failed:
        print("failed: " + ", ".join(failed))
    not_run = sum(not r.passed and not r.failed for r in results)
    print(f"logs: {logs}")
    print(f"{len(results)} tests in {seconds:.0f} s, of which {len(failed)} failed and {not_run} "
          "were skipped. Their points:")
    print("%d passed, %d failed, %d skipped" % points(results))


def interrupt(number: int, _frame: object) -> None:
    for other in process.STOPS:
        signal.signal(other, signal.SIG_IGN)
    os.write(sys.stdout.fileno(), b"interrupted\n")
    sys.exit(128 + number)


class Check:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.logs = options.build.resolve() / "check"
        self.logs.mkdir(exist_ok=True)
        self.stored = self.logs / "results.json"
        self.expected_skips = skips.read(options.skips) if options.skips else None
        self.starter = process.Starter(
            options.build.resolve(), self.logs,
            dict(os.environ, PVM_TEST_FULL=str(int(options.all))), options.patience)
        self.results: list[Result] = []
        self.told = time.monotonic()

    def take(self, done: Result, count: int) -> None:
        if self.expected_skips is not None:
            skips.fail_unlisted(done, self.expected_skips)
        self.results.append(done)
        if done.failed:
            tell_failure(done)
        if self.options.verbose:
            print(f"{done.seconds:7.1f} s  {done.test.title}")
        elif time.monotonic() - self.told > PROGRESS_S:
            self.told = time.monotonic()
            print(f"{len(self.results)} of {count} tests are done")
        sys.stdout.flush()

    def run(self, tests: list[Test]) -> None:
        print(f"running {len(tests)} tests, the longest first", flush=True)
        seconds = result.stored_seconds(self.stored)
        together = sorted((t for t in tests if not t.is_alone),
                          key=lambda t: -seconds.get(t.title, t.usual_s))
        for batch in together, *([test] for test in tests if test.is_alone):
            with contextlib.closing(pool.run(batch, self.starter.run, self.options.jobs,
                                             pool.Load().has_room)) as outcomes:
                for done in outcomes:
                    self.take(done, len(tests))
            result.store(self.stored, self.results)  # the next test may want to read them


def main() -> int:
    options = arguments()
    tests = [test for test in listing.read(options.build.resolve()) if is_chosen(test, options)]
    if not tests:
        sys.exit(f"check: {options.build} has no such test; some run only with --all")
    check = Check(options)
    for number in process.STOPS:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, interrupt)
    begin = time.monotonic()
    check.run(tests)
    tell_summary(check.results, check.logs, time.monotonic() - begin)
    return 1 if any(r.failed for r in check.results) else 0


if __name__ == "__main__":
    sys.exit(main())
