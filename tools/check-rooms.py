#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The layer check inside src/core: compares the source with tools/rooms.txt, and prints TAP.

It follows the names of functions instead of includes, because core/state.h includes most headers.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

from points import Points

ROOT = pathlib.Path(__file__).resolve().parent.parent
CORE = ROOT / "src" / "core"
TABLE = "tools/rooms.txt"
NOT_CODE = re.compile(r'"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'|/\*.*?\*/', re.S)
FUNCTION = re.compile(r"^(?!static|typedef)[a-z][\w *]*?(\w+)\(", re.M)

Sources = dict[str, str]  # "hosts/add.c" -> its code
Table = dict[str, list[str]]


def read_table() -> Table:
    text = re.sub(r"#.*", "", (ROOT / TABLE).read_text()).replace("\n ", " ")
    return {key: row.split() for key, row in re.findall(r"^(\S+):(.*)", text, re.M)}


def read_sources() -> Sources:
    return {path.relative_to(CORE).as_posix(): NOT_CODE.sub("", path.read_text())
            for path in sorted(CORE.rglob("*.[ch]"))}


def room_of(name: str) -> str:
    return name.rpartition("/")[0]


def misplaced_declarations(sources: Sources) -> Iterator[str]:
    for name, code in sources.items():
        partner = name[:-1] + ("h" if name.endswith(".c") else "c")
        known = FUNCTION.findall(sources.get(partner, ""))
        yield from (f"{name} has {function}(), but {partner} has not"
                    for function in FUNCTION.findall(code) if function not in known)


def unlisted_calls(sources: Sources, table: Table) -> Iterator[str]:
    homes = {function: name[:-2] for name, code in sources.items()
             for function in FUNCTION.findall(code)}
    for name, code in sources.items():
        room = room_of(name)
        for function in sorted(homes.keys() & set(re.findall(r"\w+", code))):
            home = homes[function]
            if room and room_of(home) not in ("", room) and home not in table.get(room, []):
                yield f"{name} uses {function}(), but {TABLE} does not let {room} use {home}"


def foreign_fields(sources: Sources, table: Table) -> Iterator[str]:
    for field, owners in table.items():
        if field.startswith("node->"):
            yield from (f"{name} touches {field}: call a function of {' or '.join(owners)}"
                        for name, code in sources.items()
                        if name[:-2] not in owners and re.search(field[4:] + r"\b", code))


def private_includes(table: Table) -> Iterator[str]:
    for path in sorted([*ROOT.glob("src/**/*.[ch]"), *ROOT.glob("sim/*.[ch]")]):
        if CORE not in path.parents:
            yield from (f"{path.relative_to(ROOT)}: core/{header}.h is private; see {TABLE}"
                        for header in re.findall(r'#include "core/(.+)\.h"', path.read_text())
                        if header not in table["shells"])


def main() -> int:
    sources, table, points = read_sources(), read_table(), Points()
    points.ok(misplaced_declarations(sources), "each header declares what its own source defines")
    points.ok(unlisted_calls(sources, table), "rooms call only the listed files of other rooms")
    points.ok(foreign_fields(sources, table), "only its owners touch the master's state")
    points.ok(private_includes(table), "shells include only the core's public headers")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
