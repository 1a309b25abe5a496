#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Keeps tests/system/nodes/nodes_rows.md, which names the tests for each sentence of the PVM book.

    mpp-rows.py           checks that each row has a test, and that the table is current: TAP
    mpp-rows.py --write   writes the table

A function of pytest names its rows by comments `# row N` or `# rows N, M`. A case in a table, or a
point in C, has words that begin with "row N: ".
"""
import pathlib
import re
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
FOLDER = ROOT / "tests" / "system" / "nodes"
PAGE = FOLDER / "nodes_rows.md"
ROWS = FOLDER / "nodes_rows.txt"
TESTS = [*sorted(FOLDER.glob("test_*.py")), ROOT / "tests/unit/transport/fabric/fabric_test.c"]
BEGIN, END = "<!-- rows -->\n", "<!-- end of rows -->\n"
ROW_COUNT = 45


def read_rows():
    """{number: words}"""
    rows = {}
    for line in ROWS.read_text().splitlines():
        if not line.startswith("#"):
            number, words = line.split("|")
            rows[int(number)] = words.strip()
    return rows


def read_tests():
    """{number: [names]}"""
    found = {}
    for path in TESTS:
        text = re.sub(r'"\s*\n\s*"', "", path.read_text())  # joins the parts of a string
        marks = re.findall(r'"row (\d+): (.*?)"', text)
        for name, body in re.findall(r"^def test_(\w+)(.*(?:\n .*|\n$)*)", text, re.M):
            numbers = ", ".join(re.findall(r"# rows? (\d.*)", body))
            marks += [(number, name.replace("_", " ")) for number in re.findall(r"\d+", numbers)]
        for number, words in marks:
            found.setdefault(int(number), []).append("`%s`: %s" % (path.name, words))
    return found


def table(rows, tests):
    return "| | here | tests |\n|---|---|---|\n" + "".join(
        "| %d | %s | %s |\n" % (number, words, "<br>".join(tests.get(number, [])))
        for number, words in rows.items())


def main():
    rows, tests, page = read_rows(), read_tests(), PAGE.read_text()
    current = page.split(BEGIN)[0] + BEGIN + table(rows, tests) + END + page.split(END)[1]
    if sys.argv[1:] == ["--write"]:
        PAGE.write_text(current)
        return 0
    tap = Points()
    tap.ok([str(n) for n in range(1, ROW_COUNT + 1) if n not in rows], "every sentence has a row")
    tap.ok(["row %d" % n for n in rows if n not in tests], "each has a test")
    tap.ok([] if page == current else ["run tools/mpp-rows.py --write"],
           "the table in nodes_rows.md names them")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
