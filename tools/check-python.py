#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs flake8 over all Python files and mypy --strict over the annotated ones, and prints TAP."""
import os
import pathlib
import shutil
import subprocess
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
# These have no annotations yet. Every other tool is checked.
UNTYPED = {"check", "check-docs", "check-layers", "check-man", "check-protocol", "check-surface",
           "demo", "mpp-rows", "tidy"}


def check(points: Points, tool: str, *arguments: str) -> None:
    name = tool + " finds no fault"
    if not shutil.which(tool):
        points.skip(name, tool + " is not installed")
        return
    run = subprocess.run([tool, *arguments], cwd=ROOT, text=True, capture_output=True, check=False)
    points.ok((run.stdout + run.stderr or "it failed").splitlines() if run.returncode else [], name)


def main() -> int:
    points = Points()
    cache = pathlib.Path(os.environ.get("PVM_TEST_BUILD", "build"), "mypy").resolve()
    typed = [str(path) for path in sorted(ROOT.glob("tools/*.py")) if path.stem not in UNTYPED]
    typed += [f"bench/{name}.py" for name in ("goals", "measures", "page", "report")]
    typed += ["python", "bench/python.py", "bench/python_cases.py"]
    check(points, "flake8", "bench", "bench/run", "examples", "python", "src", "tests", "tools")
    check(points, "mypy", "--strict", "--follow-imports=silent", f"--cache-dir={cache}", *typed)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
