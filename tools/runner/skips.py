# SPDX-License-Identifier: BSD-3-Clause
"""Holds the skips of a check against the list of expected ones (tests/skips.txt).

A line of the list is `SUITE/TEST: REASON`, with the reason as the test gives it. Both parts may
have the wildcards of the shell. Lines that start with # say why the skips below are expected."""
import fnmatch
import pathlib

from runner.result import Result


def read(path: pathlib.Path) -> list[str]:
    lines = map(str.strip, path.read_text().splitlines())
    return [line for line in lines if line and not line.startswith("#")]


def fail_unlisted(result: Result, expected: list[str]) -> None:
    """Turns each skip of |result| that is not |expected| into a failure."""
    for point, reason in list(result.skipped):
        line = f"{result.test.title}: {reason}"
        if not any(fnmatch.fnmatchcase(line, pattern) for pattern in expected):
            result.skipped.remove((point, reason))
            result.failed.append(f"{point}: a skip that is not listed: {line}")
