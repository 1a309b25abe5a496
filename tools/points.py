# SPDX-License-Identifier: BSD-3-Clause
"""Prints a check's results as TAP. A point passes if it has no problems."""
from collections.abc import Iterable


class Points:
    """Prints as it goes; main() ends with done()."""

    def __init__(self) -> None:
        self.count = 0
        self.failed = 0

    def ok(self, problems: Iterable[str], name: str) -> None:
        """|problems| are printed below the point, one on each line."""
        problems = list(problems)
        self.count += 1
        self.failed += bool(problems)
        print("%s %d - %s" % ("not ok" if problems else "ok", self.count, name))
        for words in problems:
            print("# " + words)

    def skip(self, name: str, reason: str) -> None:
        self.count += 1
        print("ok %d - %s # SKIP %s" % (self.count, name, reason))

    def done(self) -> int:
        """The exit status."""
        print("1..%d" % self.count)
        return 1 if self.failed else 0
