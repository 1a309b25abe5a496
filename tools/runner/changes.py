# SPDX-License-Identifier: BSD-3-Clause
"""Chooses the tests that a change can affect, for `make check-changed` and for RESUME=1.

A test is chosen if its command names a changed file, or a file that ninja makes from one. That
finds unit tests, models, fuzzers and the simulator. Tests that start the whole product are chosen
by tests/changes.txt, and a path that has no row there chooses all. The table does not cover
the tests that only `make check-all` runs; reaches_long_test() does."""
import collections
import fnmatch
import functools
import os
import pathlib
import re
import subprocess

from runner.listing import Test

TABLE = "tests/changes.txt"
DOCUMENTS = ["*.md", "docs/*"]
EDGE = re.compile(r"^build (.*?[^$]): \S+(.*?)(?: \|\| .*)?$", re.M)  # without order-only inputs


def output(folder: pathlib.Path, *command: str) -> str:
    return subprocess.run(command, cwd=folder, text=True, stdout=subprocess.PIPE, check=True).stdout


def git_names(source: pathlib.Path, command: str, *words: str) -> list[str]:
    names = output(source, "git", "-c", f"safe.directory={source}", command, "-z", *words)
    return names.split("\0")[:-1]


def all_files(source: pathlib.Path) -> list[str]:
    return git_names(source, "ls-files", "--cached", "--others", "--exclude-standard")


def changed_files(source: pathlib.Path, since: str) -> list[str]:
    """What differs from the commit |since|, committed or not. A moved file has both its names."""
    return (git_names(source, "diff", "--name-only", "--no-renames", since, "--") +
            git_names(source, "ls-files", "--others", "--exclude-standard"))


@functools.cache
def products(build: pathlib.Path) -> dict[str, list[str]]:
    """For each file, those that ninja makes directly from it. All paths are absolute."""
    def absolute(words: str) -> list[str]:
        return [os.path.normpath(os.path.join(build, re.sub(r"\$(.)", r"\1", word)))
                for word in re.findall(r"(?:\$.|[^ |])+", words)]

    made: dict[str, list[str]] = collections.defaultdict(list)
    for outputs, inputs in EDGE.findall((build / "build.ninja").read_text()):
        targets = absolute(outputs)
        for path in absolute(inputs):
            made[path] += targets
    for block in output(build, "ninja", "-t", "deps").strip().split("\n\n"):
        head, *headers = block.split("\n")
        target = os.path.join(build, head.rpartition(": #deps")[0])
        for header in headers:
            made[os.path.normpath(os.path.join(build, header.strip()))].append(target)
    return made


def affected(build: pathlib.Path, paths: list[str]) -> set[str]:
    made, found, waiting = products(build), set(paths), list(paths)
    while waiting:
        new = set(made.get(waiting.pop(), [])) - found
        found |= new
        waiting += new
    return found


def read_table(path: pathlib.Path) -> list[tuple[list[str], list[str]]]:
    """The patterns of paths and of tests in each row."""
    text = re.sub(r"\n +", " ", re.sub(r"(?m)^#.*", "", path.read_text()))
    rows = (line.partition(":") for line in text.splitlines() if line)
    return [(paths.split(), tests.split()) for paths, _, tests in rows]


def matches(name: str, patterns: list[str]) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


def reaches_long_test(name: str, test: Test) -> bool:
    """Whether a change to the file |name| is assumed to affect |test| without a row. Another build
    compiles and tests the whole tree, and a long file of pytest may use any part of the product."""
    if "all" not in test.tags or matches(name, DOCUMENTS):
        return False
    return test.is_build or (test.is_pytest and not name.startswith("tests/"))


def choose(tests: list[Test], names: list[str], source: pathlib.Path,
           build: pathlib.Path) -> list[Test]:
    """Those of |tests| that the files |names| of |source| can affect."""
    table, patterns = read_table(source / TABLE), ["lint/*"]
    for name in names:
        row = next((its for paths, its in table if matches(name, paths)), None)
        if row is None:
            print(f"{TABLE} has no row for {name}, so all tests run")
            return tests
        patterns += row
    files = affected(build, [str(source / name) for name in names])
    return [test for test in tests if matches(test.title, patterns) or
            any(reaches_long_test(name, test) for name in names) or
            any(os.path.normpath(test.folder / word) in files for word in test.command)]
