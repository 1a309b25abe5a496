#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that src/common/wire has the layouts that are recorded for its protocol. Prints TAP.

tests/abi/protocol.layouts has the protocol, and then the number and the kinds of fields of each
message, and the members of each record of `pvm run`. `--write` records them again, unless the last
release has the same protocol.
"""
import pathlib
import re
import subprocess
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
HEADER = "src/common/wire/msgs.h"
TABLES = ("src/common/wire/records.def", "src/common/wire/msgs.def",
          "src/batch/run/protocol/records.def")
RECORD = ROOT / "tests" / "abi" / "protocol.layouts"


def protocol_of(header: str) -> str:
    """Returns "" for a release before 5.0.0."""
    return "".join(re.findall(r"#define PROTOCOL_VERSION (\d+)", header))


def present_lines() -> list[str]:
    text = "".join((ROOT / table).read_text() for table in TABLES)
    code = re.sub(r"/\*.*?\*/|\\\n", " ", text, flags=re.S)
    bodies = dict(re.findall(r"#define (?:MSG|RECORD)_(\w+)\(F\)(.*)", code))

    def layout(owner: str) -> str:
        return " ".join(f"[{layout(kind[5:])}]" if kind.startswith("LIST_") else kind
                        for kind in re.findall(r"F\((\w+), \w+\)", bodies[owner]))

    rows = sorted((int(number), name)
                  for name, number in re.findall(r"\bM\(\w+, (\w+), (\d+)\)", code))
    return [f"protocol {protocol_of((ROOT / HEADER).read_text())}",
            *(f"{number} {name.upper()} {layout(name)}" for number, name in rows),
            *(" ".join(["run", name, *re.findall(r"F\(([\w.]+)\)", body)])
              for name, body in re.findall(r"#define BODY_(\w+)\(F\)(.*)", code))]


def released_protocol() -> str:
    commit = (ROOT / "tools" / "last-release.txt").read_text().strip()
    return protocol_of(subprocess.check_output(["git", "show", f"{commit}:{HEADER}"], cwd=ROOT,
                                               text=True))


def main() -> int:
    present, recorded = present_lines(), RECORD.read_text().splitlines()
    if sys.argv[1:] == ["--write"]:
        if present != recorded and present[0] == f"protocol {released_protocol()}":
            sys.exit(f"{present[0]} is released; raise PROTOCOL_VERSION in {HEADER}")
        RECORD.write_text("\n".join(present) + "\n")
        return 0
    problems = [f"was: {line}" for line in recorded if line not in present]
    problems += [f"is: {line}" for line in present if line not in recorded]
    if problems:
        problems.append("record that with tools/check-layouts.py --write")
    points = Points()
    points.ok(problems, "the messages have the layouts of their protocol")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
