# SPDX-License-Identifier: BSD-3-Clause
"""Tells the results of a check: each failure as it comes, and at the end counts and costs."""
import collections
import pathlib
import platform
import re

from runner.result import Result

# What `make check` may cost on a built tree. Whoever goes over it makes room; no test fails by it.
BUDGET_CPU_S = 720
BUDGET_PROCESSOR = "an AMD EPYC"
ALL_BUDGET_MINUTES = 100  # likewise for `make check-all`, on two cores
DEAREST = 10
DEAR_CPU_S = 20
TAIL_LINES = 40


def processor() -> str:
    path = pathlib.Path("/proc/cpuinfo")
    found = re.search(r"model name\s*: (.*)", path.read_text() if path.exists() else "")
    return found[1] if found else platform.machine()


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


def tell_costs(results: list[Result], has_budget: bool) -> None:
    for suite in sorted({r.test.suite for r in results}):
        own = [r for r in results if r.test.suite == suite]
        print("%-12s %4d tests %6d passed %4d failed %4d skipped %6.0f CPU s" %
              (suite, len(own), *points(own), sum(r.cpu_seconds for r in own)))
    print(f"the {DEAREST} dearest tests, and all above {DEAR_CPU_S} CPU s:")
    for rank, dear in enumerate(sorted(results, key=lambda r: -r.cpu_seconds)):
        if rank < DEAREST or dear.cpu_seconds > DEAR_CPU_S:
            print(f"{dear.cpu_seconds:7.1f} CPU s {dear.seconds:7.1f} s  {dear.test.title}")
    print(f"{sum(r.cpu_seconds for r in results):7.0f} CPU s in all on {processor()}" +
          f"; the budget is {BUDGET_CPU_S} on {BUDGET_PROCESSOR}" * has_budget)


def tell_minutes(seconds: float, cores: int) -> None:
    print(f"{seconds / 60:7.0f} minutes on {cores} cores; "
          f"the budget is {ALL_BUDGET_MINUTES} on two cores")


def tell_counts(results: list[Result], logs: pathlib.Path, seconds: float) -> None:
    for note in dict.fromkeys(note for r in results for note in r.notes):
        print(note)
    skipped = collections.Counter((r.test.title, why) for r in results for _, why in r.skipped)
    for (title, reason), count in sorted(skipped.items()):
        print(f"skipped: {title}: {reason}" + (f" ({count} points)" if count > 1 else ""))
    if count := sum(r.lacked_account for r in results):
        print(f"{count} tests ran as root, because no other user can read the source and the build")
    failed = [r.test.title for r in results if r.failed]
    if failed:
        print("failed: " + ", ".join(failed))
    not_run = sum(not r.passed and not r.failed for r in results)
    print(f"logs: {logs}")
    print(f"{len(results)} tests in {seconds:.0f} s, of which {len(failed)} failed and {not_run} "
          "were skipped. Their points:")
    print("%d passed, %d failed, %d skipped" % points(results), flush=True)
