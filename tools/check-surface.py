#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the table of tests/surface.md that goes through the whole surface of PVM 3.4.6, and
prints TAP: every item has one row, says whether we are the same, and names tests that exist.

With --ran RESULTS, which tools/check.py writes, also that those tests ran and passed: one that was
skipped for a reason, one whose suite was not asked for, and one that is left to `make check-all`,
count as skipped.

How tests are named there:

  mbox_wait              a program of tests/conformance, or of its folder ours
  core/add_test          a file of tests/unit
  faults/test_chaos.py   a file of tests/system
  abi/test_abi.py        that of tests/abi
  debian/hello           test_hello() of tests/debian
  story_halt             a story of tests/scenario, and seeds_calm a swarm
"""
import argparse
import json
import pathlib
import re
import sys

from points import Points
from runner import listing

ROOT = pathlib.Path(__file__).resolve().parent.parent
TESTS = ROOT / "tests"
TABLE = ROOT / "tests" / "surface.md"
# How many items each part of the surface has; the console's go on at 30.
ITEMS = {"CONV": 11, "API": 85, "NTF": 7, "CST": 22, "ABI": 15, "FTN": 6, "DMN": 22, "HF": 8,
         "ENV": 6, "CON": 22, "GRP": 8, "PLG": 5, "INT": 13, "QRK": 26}
MORE_ITEMS = ["CON-30", "CON-31"]
VERDICT = re.compile(r"same$|(same|better|different): \S")


def covered(name):
    """The items that a conformance program names in its head; None if there is no such program."""
    for folder in ("", "ours"):
        for path in (TESTS / "conformance" / folder).glob(name + ".*"):
            if path.suffix in (".c", ".f", ".f90"):
                return re.search(r"covers: (.*)", path.read_text() + "covers: ")[1].split()
    return None


class Test:
    """A test by its name in the table: where it is, and which results are its own."""

    def __init__(self, name):
        self.name = name
        self.covers = None  # the items that it says it is for, if it says so
        folder, _, rest = name.rpartition("/")
        if folder == "abi":
            self.suite, self.program, self.point = "abi", rest, None
            self.exists = (TESTS / name).exists()
        elif folder == "debian":
            self.suite, self.program, self.point = "debian", None, "test_" + rest
            self.exists = any("def %s(stage)" % self.point in path.read_text()
                              for path in (TESTS / "debian").glob("*.py"))
        elif name.endswith(".py"):
            self.suite, self.program, self.point = "system", rest, None
            self.exists = (TESTS / "system" / name).exists()
        elif folder:
            self.suite, self.program, self.point = "unit", "%s_%s" % (folder, rest), None
            self.exists = any(TESTS.glob("unit/**/%s.c" % name))
        elif name.startswith(("story_", "seeds_")):
            self.suite, self.program, self.point = "sim", name, None
            self.exists = name.startswith("seeds_") or \
                (TESTS / "scenario" / (name[len("story_"):] + ".txt")).exists()
        else:
            self.suite, self.program, self.point = "conformance", None, name
            self.covers = covered(name)
            self.exists = self.covers is not None

    def outcome(self, results):
        """"passed", or "failed", "not run" or a reason for its being skipped."""
        if self.suite not in results:
            return "suite %s has not run" % self.suite
        passed, skipped = False, None
        for test in results[self.suite]:
            if self.program and self.program not in (test["name"], test["program"]):
                continue
            own = [name for name in test["passed"] if self.is_own(name)]
            if any(self.is_own(name) for name in test["failed"]):
                return "failed"
            passed = passed or bool(own)
            skipped = skipped or next((reason for name, reason in test["skipped"]
                                       if self.is_own(name) or name == test["name"]), None)
        return "passed" if passed else skipped or "not run"

    def is_own(self, point):
        """A case of pytest has its parameters in brackets: test_program[one_host-ours/NAME]."""
        return not self.point or self.point in re.split(r"[][/-]", point)


def rows():
    """(item, what it is, how we are, names of tests) of each row."""
    for line in TABLE.read_text().splitlines():
        cells = [cell.strip() for cell in line.strip("|").split(" | ")]
        if re.match(r"[A-Z]+-\d+$", cells[0]):
            if len(cells) != 4:
                raise SystemExit("%s: not 4 cells: %s" % (TABLE.relative_to(ROOT), line))
            yield cells[0], cells[1], cells[2], re.findall(r"`([^`]+)`", cells[3])


def wrong_items(table):
    wanted = ["%s-%d" % (part, number) for part, count in ITEMS.items()
              for number in range(1, count + 1)] + MORE_ITEMS
    found = [item for item, _, _, _ in table]
    yield from ("%s has no row" % item for item in wanted if item not in found)
    yield from ("%s is no item" % item for item in found if item not in wanted)
    yield from ("%s has two rows" % item for item in set(found) if found.count(item) > 1)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--ran", type=pathlib.Path, help="results of tools/check.py")
    options = parser.parse_args()
    table = list(rows())
    tests = {name: Test(name) for _, _, _, names in table for name in names}
    if options.ran:
        return ran(table, tests, options.ran)
    points = Points()
    points.ok(wrong_items(table), "every item of the surface has one row")
    points.ok(("%s: %s" % (item, here) for item, _, here, _ in table if not VERDICT.match(here)),
              "each says how we are")
    points.ok((item for item, _, _, names in table if not names), "each names a test")
    named = [(item, name, tests[name]) for item, _, _, names in table for name in names]
    points.ok(("%s: no test %s" % (item, name) for item, name, test in named if not test.exists),
              "and every test exists")
    points.ok(("%s: `covers:` of %s" % (item, name) for item, name, test in named
               if test.covers and item not in test.covers), "programs say what they are for")
    return points.done()


def ran(table, tests, path):
    """One point for each item: its tests ran in the last check."""
    results = json.loads(path.read_text()) if path.exists() else {}
    outcomes = {name: test.outcome(results) for name, test in tests.items()}
    left = {test.program for test in listing.read(path.parent.parent) if "all" in test.tags}
    for name, test in tests.items():
        if test.program in left and outcomes[name] == "not run":
            outcomes[name] = "only `make check-all` runs it"
    points = Points()
    for item, what, _, names in table:
        missed = {name: outcomes[name] for name in names if outcomes[name] != "passed"}
        failed = sorted(name for name, outcome in missed.items()
                        if outcome in ("failed", "not run"))
        if failed or len(missed) < len(names):
            points.ok(["%s: %s" % (name, outcomes[name]) for name in failed], item + " " + what)
        else:
            points.skip(item + " " + what, missed[names[0]])
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
