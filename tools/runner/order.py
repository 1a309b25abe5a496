# SPDX-License-Identifier: BSD-3-Clause
"""Divides the tests of a check into batches, which run one after another.

Within a batch the longest test starts first, so that no processor is idle at the end. A long check
should also report failures early. So it begins with the tests that failed last time, the quick
tests and the cheap builds."""
from collections.abc import Callable

from runner.listing import Test

CHEAP_BUILD_S = 300


def longest_first(tests: list[Test], seconds: Callable[[Test], float]) -> list[list[Test]]:
    """The batches of |tests|: the pool, each test that runs alone, and the other builds."""
    longest = sorted(tests, key=seconds, reverse=True)
    batches = [[test for test in longest if not test.is_alone and not test.is_build],
               *([test] for test in tests if test.is_alone),
               [test for test in longest if test.is_build]]
    return [batch for batch in batches if batch]


def failures_first(tests: list[Test], seconds: Callable[[Test], float],
                   has_failed: Callable[[Test], bool]) -> list[list[Test]]:
    """The batches of a long check. The suite `surface` never runs early, because it reads the
    results of the others."""
    def stage_of(test: Test) -> int:
        if test.suite == "surface":
            return 2
        if has_failed(test):
            return 0
        is_cheap = seconds(test) <= CHEAP_BUILD_S if test.is_build else test.is_quick
        return 1 if is_cheap else 2

    return [batch for stage in range(3)
            for batch in longest_first([t for t in tests if stage_of(t) == stage], seconds)]
