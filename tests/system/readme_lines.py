#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The commands of README.md and the pages for beginners, other than make, print what these show,
with the build folder installed in ~/.local. readme.py runs all, and compiles the tree for it."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import installing  # noqa: E402
import pvmtest  # noqa: E402
from readme import ShellHere, follow_pages  # noqa: E402


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    if build.is_sanitized():
        pvmtest.skip_all("its programs are compiled without sanitizers")
    tap = pvmtest.Tap()
    with pvmtest.Machine(build) as machine:
        installing.install(build, machine.tmp / "staging").rename(machine.tmp / ".local")
        shell = ShellHere(machine)
        follow_pages(tap, shell, lambda command: not command.startswith("make "))
        with tap.story("nothing is left running"):
            shell.bash.stdin.close()
            machine.expect_nothing_left()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
