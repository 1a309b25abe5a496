# SPDX-License-Identifier: BSD-3-Clause
"""Reads the tests that Meson lists for a build folder.

These arguments of test() in a meson.build mean something to the runner:

    suite        The first word is the suite. Further words are tags:
                   all        Only `make check-all` runs the test.
                   night      Only `make night` runs it.
                   sanitize, threads   The builds with sanitizers run it too.
                   generic    It depends on the system layer, so the generic build runs it too.
                   newer      It depends on the system's compiler, Python, libraries or tools, so
                              `make check-all` runs it on Debian 13 too.
                   root       If root has started the check, the test stays root, to make namespaces
                              or faults. It starts the product as the user PVM_TEST_UID.
                   caller     The test runs no daemon or task itself, and keeps the account and the
                              limits of whoever has started the check.
                 Every other test runs as an ordinary user with 1,024 descriptors (account.py). It
                 can write in the folder PVM_TEST_CACHE, which stays, but not in the build folder.
    priority     The seconds that a slow test takes. Slow tests start first, and `make check-quick`
                 leaves them out.
    timeout      The seconds after which the test is taken to hang, but at least DEADLINE_S_MIN.
    is_parallel  With false the test runs alone, after the others. Only the long builds are later.
    depends      The programs of the tests that it needs besides its own. The builds with
                 sanitizers make no others.

The command `python -m pytest FOLDER` stands for one test for each test_*.py below that folder, so
system/run/test_resume.py is system/run/resume. The markers in the file's `pytestmark` add tags, and
set the priority and is_parallel. pytest.ini lists them. PVM_TEST_PYTHON names another interpreter.
"""
import json
import os
import pathlib
import re
from dataclasses import dataclass, replace

DEADLINE_S_MIN = 300
QUICK_SUITES = {"lint", "unit", "sim"}
NOT_THE_PRODUCT = {"tests", "sim", "bench"}
PYTEST = ["-m", "pytest"]
# A statement and its indented lines. To ask pytest would cost an import of every test.
PYTESTMARK = re.compile(r"^pytestmark = .*(?:\n .*)*", re.M)
MARK = re.compile(r"pytest\.mark\.(\w+)(?:\((\d+)\))?")


@dataclass(frozen=True)
class Test:
    suite: str
    name: str
    tags: frozenset[str]
    command: list[str]
    environment: dict[str, str]
    folder: pathlib.Path
    is_tap: bool
    usual_s: float
    deadline_s: float
    is_alone: bool
    depends: list[str]  # Meson's ids of targets

    @property
    def title(self) -> str:
        return f"{self.suite}/{self.name}"

    @property
    def part(self) -> str:
        """Its part of `make check-all`."""
        return {"builds": self.name, "guests": "guests", "field": "field"}.get(self.suite, "tests")

    @property
    def is_build(self) -> bool:
        return self.suite == "builds"

    @property
    def is_pytest(self) -> bool:
        return self.command[1:3] == PYTEST

    @property
    def is_quick(self) -> bool:
        return self.suite in QUICK_SUITES and not self.usual_s

    @property
    def program(self) -> str:
        """The name of the file that is run."""
        if self.is_pytest:
            return pathlib.Path(self.command[3]).name
        return next((pathlib.Path(word).name for word in self.command[:2]
                     if word.endswith(".py") or "/tests/" in word), self.name)


def files_of(entry: Test) -> list[Test]:
    """The tests that an entry for pytest stands for."""
    python, _, _, top = entry.command
    python = os.environ.get("PVM_TEST_PYTHON", python)
    tests = []
    for path in sorted(pathlib.Path(top).rglob("test_*.py")):
        marks = dict(MARK.findall("".join(PYTESTMARK.findall(path.read_text()))))
        name = path.relative_to(top).with_name(path.stem.removeprefix("test_"))
        usual_s = int(marks.get("seconds", entry.usual_s))
        tests.append(replace(
            entry, name=name.as_posix(), command=[python, *PYTEST, str(path)],
            tags=entry.tags.union("all" if mark == "full" else mark for mark in marks),
            usual_s=usual_s, deadline_s=max(entry.deadline_s, 2 * usual_s),
            is_alone="alone" in marks))
    return tests


def read(build: pathlib.Path) -> list[Test]:
    tests = []
    for entry in json.loads((build / "meson-info" / "intro-tests.json").read_text()):
        suite, *tags = (word.split(":")[-1] for word in entry["suite"])
        test = Test(
            suite=suite, name=entry["name"], tags=frozenset(tags), command=entry["cmd"],
            environment=entry["env"], folder=pathlib.Path(entry["workdir"] or build),
            is_tap=entry["protocol"] == "tap", usual_s=entry["priority"],
            deadline_s=max(entry["timeout"], DEADLINE_S_MIN), is_alone=not entry["is_parallel"],
            depends=entry["depends"])
        tests += files_of(test) if test.is_pytest else [test]
    return tests


def targets(build: pathlib.Path, tests: list[Test]) -> list[str]:
    """Ninja's names of the product, and of what |tests| need besides."""
    needed = {target for test in tests for target in test.depends}
    names = []
    for entry in json.loads((build / "meson-info" / "intro-targets.json").read_text()):
        name = pathlib.Path(entry["filename"][0]).relative_to(build)
        is_product = entry["build_by_default"] and name.parts[0] not in NOT_THE_PRODUCT
        if is_product or entry["id"] in needed:
            names.append(str(name))
    return names
