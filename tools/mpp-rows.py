#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Keeps tests/system/nodes/nodes_rows.md, which names the tests for each sentence of the PVM book.

    mpp-rows.py           checks that the table has every row, and names tests that exist: TAP
    mpp-rows.py LOG...    writes the table, with results, from what the tests printed; each log is
                          named after its test, as nodes.log, and made with PVM_TEST_FULL=1
"""
import pathlib
import re
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
PAGE = ROOT / "tests" / "system" / "nodes" / "nodes_rows.md"
ROWS = ROOT / "tests" / "system" / "nodes" / "nodes_rows.txt"
TESTS = [ROOT / "tests" / name for name in ("system/nodes.py", "system/nodes_slurm.py",
                                            "system/native.py",
                                            "unit/transport/fabric/fabric_test.c")]
BEGIN, END = "<!-- rows -->\n", "<!-- end of rows -->\n"
ROW_COUNT = 45
# Of nodes, or the provider of a network: a story is told once whatever it ran on.
KINDS = r"(?:local: |far: |net: |tcp;ofi_rxm: )?"
SEEN_WITH = {32: 31}  # advice that another row's measurement shows


def read_rows():
    """{number: words}"""
    rows = {}
    for line in ROWS.read_text().splitlines():
        if not line.startswith("#"):
            number, words = line.split("|")
            rows[int(number)] = words.strip()
    return rows


def read_points(logs):
    """{number: [(test, words, result)]}, each once whatever kinds of nodes it ran on."""
    found = {}
    for log in logs:
        test = pathlib.Path(log).stem
        for line in pathlib.Path(log).read_text().splitlines():
            point = re.match(r"(not ok|ok) \d+ - row (\d+): %s(.*?)( # SKIP.*)?$" % KINDS, line)
            if not point:
                continue
            result = "failed" if point[1] != "ok" else "skipped" if point[4] else "passed"
            entries = found.setdefault(int(point[2]), {})
            if entries.get((test, point[3])) != "failed":
                entries[test, point[3]] = result
    return {number: [(*name, result) for name, result in entries.items()]
            for number, entries in found.items()}


def table(rows, points):
    text = "| | here | tests | result |\n|---|---|---|---|\n"
    for number, words in rows.items():
        shown = points.get(SEEN_WITH.get(number, number), [])
        tests = "<br>".join("`%s`: %s" % (test, name) for test, name, _ in shown)
        results = {result for _, _, result in shown}
        result = ("failed" if "failed" in results else
                  "passed" if "passed" in results else "skipped")
        text += "| %d | %s | %s | %s |\n" % (number, words, tests, result)
    return text


def written(page):
    return page.split(BEGIN)[1].split(END)[0]


def check():
    tap = Points()
    rows = read_rows()
    shown = [line.split("|") for line in written(PAGE.read_text()).splitlines()[2:]]
    missing = [str(n) for n in range(1, ROW_COUNT + 1) if n not in rows]
    tap.ok(missing, "every sentence has a row")
    wrong = ["row " + cells[1].strip() for cells, number in zip(shown, rows)
             if cells[1].strip() != str(number) or cells[2].strip() != rows[number]]
    wrong += [] if len(shown) == len(rows) else ["%d rows, not %d" % (len(shown), len(rows))]
    tap.ok(wrong, "the table in nodes_rows.md has them")
    bare = ["row " + cells[1].strip() for cells in shown if not cells[3].strip()]
    tap.ok(bare, "each names a test")
    sources = "".join(re.sub(r'%s: |"\s*\n\s*"', "", path.read_text()) for path in TESTS)
    gone = [name for cells in shown for name in re.findall(r"`: (.*?)(?:<br>| *$)", cells[3])
            if name not in sources]
    tap.ok(gone, "the tests that it names exist")
    return tap.done()


def main():
    if len(sys.argv) == 1:
        return check()
    before, rest = PAGE.read_text().split(BEGIN)
    text = table(read_rows(), read_points(sys.argv[1:]))
    PAGE.write_text(before + BEGIN + text + END + rest.split(END)[1])
    return 0


if __name__ == "__main__":
    sys.exit(main())
