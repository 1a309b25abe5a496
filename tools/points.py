# SPDX-License-Identifier: BSD-3-Clause
"""Prints a check's results as TAP. A point passes if it has no problems."""
import pathlib
import shutil
import subprocess
from collections.abc import Iterable


class Points:
    """Prints as it goes; main() ends with done()."""

    def __init__(self, root: pathlib.Path = pathlib.Path(__file__).resolve().parent.parent) -> None:
        self.root = root
        self.count = 0
        self.failed = 0

    def ok(self, problems: Iterable[str], name: str) -> bool:
        """|problems| are printed below the point, one on each line. True if there are none."""
        problems = list(problems)
        self.count += 1
        self.failed += bool(problems)
        print("%s %d - %s" % ("not ok" if problems else "ok", self.count, name))
        for words in problems:
            print("# " + words)
        return not problems

    def skip(self, name: str, reason: str) -> None:
        self.count += 1
        print("ok %d - %s # SKIP %s" % (self.count, name, reason))

    def run(self, tool: str, *arguments: str) -> bool:
        """Runs a checker at the top of the tree, if it is installed. True if it has passed."""
        name = tool + " finds no fault"
        if not shutil.which(tool):
            self.skip(name, tool + " is not installed")
            return False
        run = subprocess.run([tool, *arguments], cwd=self.root, text=True, capture_output=True,
                             check=False)
        said = (run.stdout + run.stderr or "it failed").splitlines()
        return self.ok(said if run.returncode else [], name)

    def done(self) -> int:
        """The exit status."""
        print("1..%d" % self.count)
        return 1 if self.failed else 0
