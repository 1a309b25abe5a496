#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the documents' links and the tests that they name exist. Prints TAP."""
import pathlib
import re
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
TESTS = ROOT / "tests"
FOLDERS = "bench classic docs examples include packaging python sim src tests tools".split()


def prose(path):
    return re.sub(r"(?ms)^ *```.*?^ *```", "", path.read_text(encoding="utf-8"))


def anchors(path):
    """The names that GitHub gives to the headings of a page."""
    names = [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
             for heading in re.findall(r"(?m)^#+ (.*)", prose(path))]
    return {name + ("-%d" % names[:i].count(name) if name in names[:i] else "")
            for i, name in enumerate(names)}


def broken_links(path):
    text = re.sub(r"(`+).+?\1", "", prose(path))
    for link in re.findall(r"(?<!\\)\]\(([^):]+)\)", text):
        name, _, anchor = link.partition("#")
        target = (path.parent / name).resolve() if name else path
        place = "%s: %s" % (path.relative_to(ROOT), link)
        if not target.exists():
            yield place + ": no such file"
        elif target.is_relative_to(ROOT / "docs" / "man"):
            yield place + ": a browser cannot show that; link to its copy in docs/reference"
        elif anchor and target.suffix == ".md" and anchor not in anchors(target):
            yield place + ": no such heading"


def test_exists(name):
    """Whether the test |name| exists; None if it does not look like a test's name."""
    if re.fullmatch(r"[\w/]+\.py", name):
        return any((folder / name).exists() for folder in (TESTS / "system", TESTS, ROOT))
    if re.fullmatch(r"\w+/\w+_test", name):
        return any(TESTS.glob(f"unit/**/{name}.c"))
    if name.startswith("story_"):
        return (TESTS / "scenario" / (name[len("story_"):] + ".txt")).exists()
    if name.startswith("seeds_"):
        listed = (TESTS / "scenario" / "meson.build").read_text()
        return name.rstrip("*") in re.sub(r"'(\w+)': \[", r"seeds_\1", listed)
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
    """Names in a manual page's comments on tests that are no conformance programs."""
    for comment in re.findall(r'(?m)^\.\\" tests: (.*)', path.read_text()):
        for name in re.findall(r"`(\w+)`", comment):
            if not any((TESTS / "conformance").rglob(name + ".[cf]*")):
                yield "%s: no program %s" % (path.relative_to(ROOT), name)


def main():
    pages = sorted(ROOT.glob("*.md"))
    pages += sorted(page for folder in FOLDERS for page in (ROOT / folder).rglob("*.md"))
    promises, differences = TESTS / "README.md", ROOT / "docs" / "man" / "pvm-differences.7"
    points = Points()
    points.ok((w for page in pages for w in broken_links(page)), "links lead somewhere")
    points.ok(missing_tests(promises), "every promise names tests that exist")
    points.ok(list(missing_tests(differences)) + list(missing_answers(differences)),
              "every difference names tests that exist")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
