#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the documents' links and the tests that they name exist, and prints TAP."""
import pathlib
import re
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
TESTS = ROOT / "tests"


def broken_links(path):
    for target in re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", path.read_text()):
        if not (path.parent / target).exists():
            yield "%s: no file %s" % (path.relative_to(ROOT), target)


def test_exists(name):
    """Whether the test |name| exists; None if it does not look like a test's name."""
    if name.endswith(".py") and "/" not in name:
        return (TESTS / "system" / name).exists()
    if re.fullmatch(r"\w+/\w+_test", name):
        return (TESTS / "unit" / (name + ".c")).exists()
    if name.startswith("story_"):
        return (TESTS / "scenario" / (name[len("story_"):] + ".txt")).exists()
    if name.startswith("seeds_"):
        return name.rstrip("*") in (TESTS / "scenario" / "meson.build").read_text().replace(
            "'seeds_' + mix", "seeds_calm seeds_wire seeds_crashes seeds_")
    if name.startswith("ours/"):
        return any((TESTS / "conformance").glob(name + ".c"))
    return None  # something else


def missing_tests(path):
    text = path.read_text()
    for name in re.findall(r"`([^`\s]+)`", text):
        if test_exists(name) is False:
            yield "%s: no test %s" % (path.relative_to(ROOT), name)
    for name in re.findall(r"conformance/`([^`]+)`", text):
        if not any((TESTS / "conformance").glob(name + ".c")):
            yield "%s: no conformance program %s" % (path.relative_to(ROOT), name)


def missing_answers(path):
    """Names in the last column of a table that are no conformance programs."""
    for row in re.findall(r"^\|.*\|$", path.read_text(), re.M):
        cells = row.strip("|").split("|")
        for name in re.findall(r"`(\w+)`", cells[-1]) if len(cells) == 3 else []:
            if not any((TESTS / "conformance").rglob(name + ".[cf]*")):
                yield "%s: no program %s" % (path.relative_to(ROOT), name)


def main():
    pages = [p for p in ROOT.glob("*.md")] + sorted((ROOT / "docs").rglob("*.md"))
    pages += [*TESTS.rglob("*.md"), ROOT / "sim" / "README.md"]
    promises, differences = TESTS / "README.md", ROOT / "docs" / "compatibility.md"
    points = Points()
    points.ok((w for page in pages for w in broken_links(page)), "links lead somewhere")
    points.ok(missing_tests(promises), "every promise names tests that exist")
    points.ok(list(missing_tests(differences)) + list(missing_answers(differences)),
              "every difference names tests that exist")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
