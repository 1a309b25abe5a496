#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs flake8 over all Python files and mypy --strict over the annotated ones, and prints TAP."""
import os
import pathlib
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
# These have no annotations yet. Every other tool is checked.
UNTYPED = {"check", "check-docs", "check-layers", "check-man", "check-protocol", "check-surface",
           "demo", "mpp-rows", "tidy"}


def main() -> int:
    points = Points()
    cache = pathlib.Path(os.environ.get("PVM_TEST_BUILD", "build"), "mypy").resolve()
    typed = [str(path) for path in sorted(ROOT.glob("tools/*.py")) if path.stem not in UNTYPED]
    typed += [f"bench/{name}.py" for name in ("goals", "measures", "page", "profiles", "report")]
    typed += ["python", "bench/python.py", "bench/python_cases.py"]
    typed += ["bench/web.py", "src/web/embed.py", "packaging/archive/sbom.py"]
    points.run("flake8", "bench", "bench/run", "examples", "packaging", "python", "src", "tests",
               "tools")
    points.run("mypy", "--strict", "--follow-imports=silent", f"--cache-dir={cache}", *typed)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
