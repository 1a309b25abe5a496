#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that src/common/wire gives every released protocol the layouts it was released with.
Prints TAP.

tests/abi/protocol-N.layouts has the number and the kinds of fields of each message of daemon
protocol N, and of the task messages of that release. `--record DIR N` prints such a file from the
folder src/common/wire of a release. A released file never changes: see docs/dev/protocol.md.
"""
import pathlib
import re
import sys

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
# Barriers between local hosts. An old daemon sends them only to hosts that offered to take part.
RETIRED = {54, 113}


def code_of(path: pathlib.Path) -> str:
    text = path.read_text() if path.exists() else ""
    return re.sub(r"/\*.*?\*/|\\\n", " ", text, flags=re.S)


class Wire:
    """The tables of msgs.def and levels.def."""

    def __init__(self, folder: pathlib.Path) -> None:
        code, levels = code_of(folder / "msgs.def"), code_of(folder / "levels.def")
        self.newest = int(re.findall(r"DAEMON_VERSION = (\d+)", code_of(folder / "msgs.h"))[0])
        levels = levels.replace("LEVEL_NEWEST", str(self.newest)).replace("LEVEL_ANY", "0")
        self.bodies = dict(re.findall(r"#define (?:MSG|RECORD)_(\w+)\(F\)(.*)", code))
        self.names = {int(number): name
                      for name, number in re.findall(r"\bM\((\w+), \w+, (\d+)\)", code)}
        self.first = {name: int(first) for name, first in re.findall(r"X\((\w+), (\d+)\)", levels)}
        self.ranges = {(owner, field): range(int(first), int(last) + 1)
                       for owner, field, first, last in
                       re.findall(r"X\((\w+), (\w+), (\d+), (\d+)\)", levels)}

    def layout(self, owner: str, level: int) -> str:
        return " ".join("[%s]" % self.layout(kind[5:], level) if kind.startswith("LIST_") else kind
                        for kind, name in re.findall(r"F\((\w+), (\w+)\)", self.bodies[owner])
                        if level in self.ranges.get((owner, name), [level]))

    def layouts(self, level: int) -> dict[int, str]:
        return {number: self.layout(name.lower(), level)
                for number, name in sorted(self.names.items()) if self.first.get(name, 0) <= level}


def problems(wire: Wire, level: int, released: dict[int, str]) -> list[str]:
    now = wire.layouts(level)
    found = ["%s was `%s` and is `%s`; a change needs a new level in src/common/wire/levels.def" %
             (wire.names.get(number, number), layout, now.get(number, "gone"))
             for number, layout in released.items()
             if now.get(number) != (None if number in RETIRED else layout)]
    for name in (wire.names[number] for number in now if number not in released):
        if level == wire.newest or (name.startswith(("DM_", "CMD_")) and name not in wire.first):
            found.append("%s is new; give it a first level in src/common/wire/levels.def" % name)
    return found


def main() -> int:
    if sys.argv[1:2] == ["--record"]:
        for number, layout in Wire(pathlib.Path(sys.argv[2])).layouts(int(sys.argv[3])).items():
            print(number, layout)
        return 0
    wire, points = Wire(ROOT / "src" / "common" / "wire"), Points()
    for path in sorted((ROOT / "tests" / "abi").glob("protocol-*.layouts")):
        level = int(path.stem.split("-")[1])
        rows = re.findall(r"(\d+) (.*)", path.read_text())
        points.ok(problems(wire, level, {int(number): layout for number, layout in rows}),
                  "protocol %d has its released layouts" % level)
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
