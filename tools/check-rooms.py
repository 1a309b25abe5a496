#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The check inside the layers: compares the source with tools/rooms.txt, and prints TAP."""
import argparse
import ast
import collections
import graphlib
import json
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

from points import Points

TABLE = "tools/rooms.txt"
NOT_CODE = re.compile(r'"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'|/\*.*?\*/'
                      r"|\[\[[\w:]+\]\] *", re.S)  # the last is an attribute
FUNCTION = re.compile(r"^(?![\w ]*\b(?:static|typedef)\b)"
                      r"(?:\w[\w ]*?[ *]+(?=\w+\((?!\*))"
                      r"|(?:\w+_handler|performer) (?=\w+;))"
                      r"([a-z]\w*)", re.M)
PACKAGE = "python/pvm"
MODULES_MAX = 20

Table = dict[str, list[list[str]]]  # the lines of each key


def read_table(root: pathlib.Path) -> Table:
    text = re.sub(r"#.*", "", (root / TABLE).read_text()).replace("\n ", " ")
    table: Table = {}
    for key, line in re.findall(r"^(\S+):(.*)", text, re.M):
        table.setdefault(key, []).append(line.split())
    return table


def words(table: Table, key: str) -> list[str]:
    return [word for line in table.get(key, []) for word in line]


def unit_of(name: str) -> str:
    """The name that a source shares with its header."""
    return name.rpartition(".")[0]


class Folder:
    """Files have their names inside the folder, such as "hosts/add.c"."""

    def __init__(self, root: pathlib.Path, name: str, table: Table) -> None:
        self.name = name
        self.orders = [[room.strip("[]") for room in line] for line in table.get(name, [])]
        self.rooms = {room for order in self.orders for room in order}
        self.tangled = {room.strip("[]") for room in words(table, name) if room.startswith("[")}
        self.texts = {path.relative_to(root / name).as_posix(): path.read_text()
                      for path in sorted((root / name).rglob("*.[ch]"))}
        self.code = {file: NOT_CODE.sub("", text) for file, text in self.texts.items()}

    def room_of(self, file: str) -> str:
        around = (room for room in self.rooms if f"{unit_of(file)}/".startswith(f"{room}/"))
        return max(around, key=len, default=".")

    def includes(self) -> Iterator[tuple[str, str]]:
        """Each file with each header of this folder that it includes."""
        pattern = rf'^\s*#\s*include\s*"{self.name.rpartition("/")[2]}/(.+?)"'
        for file, text in self.texts.items():
            yield from ((file, header) for header in re.findall(pattern, text, re.M)
                        if header in self.texts)


def empty_rooms(folder: Folder) -> Iterator[str]:
    for room in sorted(folder.rooms - set(map(folder.room_of, folder.texts))):
        yield f"{folder.name}: the room {room} has no file; mend {TABLE}"


def includes_back(folder: Folder) -> Iterator[str]:
    for file, header in folder.includes():
        own, other = folder.room_of(file), folder.room_of(header)
        if own != other and not any(own in order and other in order[:order.index(own)]
                                    for order in folder.orders):
            yield (f"{folder.name}/{file} includes {header}, but {other} does not stand before "
                   f"{own} in {TABLE}")


def circles(folder: Folder) -> Iterator[str]:
    uses: dict[str, graphlib.TopologicalSorter[str]] = {}
    for file, header in folder.includes():
        room = folder.room_of(file)
        if room not in folder.tangled and unit_of(file) != unit_of(header):
            uses.setdefault(room, graphlib.TopologicalSorter()).add(unit_of(file), unit_of(header))
    for sorter in uses.values():
        try:
            sorter.prepare()
        except graphlib.CycleError as error:
            yield f"{folder.name}: a circle of includes: {' -> '.join(reversed(error.args[1]))}"


def misplaced_declarations(folder: Folder, interfaces: dict[str, str]) -> Iterator[str]:
    exempt = {"main", *re.findall(r"\w+", " ".join(interfaces.values()))}
    for file, code in folder.code.items():
        if f"{folder.name}/{file}" in interfaces:
            continue
        is_source = file.endswith(".c")
        partner = unit_of(file) + (".h" if is_source else ".c")
        beside = folder.code.get(partner, "")
        known = FUNCTION.findall(beside)
        pasted = tuple(re.findall(r"(\w+)##", beside))  # the beginnings of names that macros make
        yield from (f"{folder.name}/{file} has {function}(), but {partner} has not"
                    for function in FUNCTION.findall(code)
                    if not (function in known or function.startswith(pasted)
                            or is_source and function in exempt))


def foreign_fields(core: Folder, table: Table) -> Iterator[str]:
    for field in (key for key in table if key.startswith("node->")):
        owners = words(table, field)
        yield from (f"{core.name}/{file} touches {field}: call a function of {' or '.join(owners)}"
                    for file, code in core.code.items()
                    if unit_of(file) not in owners and re.search(field[4:] + r"\b", code))


def private_includes(root: pathlib.Path, table: Table) -> Iterator[str]:
    for path in sorted([*root.glob("src/**/*.[ch]"), *root.glob("sim/*.[ch]")]):
        if root / "src/daemon/core" not in path.parents:
            yield from (f"{path.relative_to(root)}: core/{header}.h is private; see {TABLE}"
                        for header in re.findall(r'#include "core/(.+)\.h"', path.read_text())
                        if header not in words(table, "shells"))


def crowded_rooms(root: pathlib.Path, folder: str) -> Iterator[str]:
    modules = {path.with_suffix("") for path in (root / folder).rglob("*")
               if path.suffix in (".c", ".h", ".py") and not path.name.startswith("__")}
    for room, count in collections.Counter(path.parent for path in modules).items():
        if count > MODULES_MAX:
            yield f"{room.relative_to(root)} has {count} modules, more than {MODULES_MAX}: split it"


def imported_names(node: ast.AST, folder: tuple[str, ...]) -> Iterator[str]:
    """The modules, or names in them, that code in |folder| of the package imports when it runs."""
    if isinstance(node, ast.ImportFrom) and node.level:
        origin = [*folder[:len(folder) + 1 - node.level], *filter(None, [node.module])]
        yield from (".".join([*origin, each.name]) for each in node.names)
    elif not (isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING"):
        for child in ast.iter_child_nodes(node):
            yield from imported_names(child, folder)


def misplaced_imports(root: pathlib.Path, table: Table) -> Iterator[str]:
    ranks = {name: rank for rank, names in enumerate(words(table, PACKAGE))
             for name in names.split(",")}
    paths = {".".join(path.relative_to(root / PACKAGE).with_suffix("").parts): path
             for path in sorted((root / PACKAGE).rglob("*.py"))}
    sorter: graphlib.TopologicalSorter[str] = graphlib.TopologicalSorter()
    for module, path in paths.items():
        parts = tuple(module.split("."))
        for name in imported_names(ast.parse(path.read_text()), parts[:-1]):
            used = name if name in paths else name.rpartition(".")[0] or name
            sorter.add(module, used)
            if ranks.get(used.split(".")[0], len(ranks)) > ranks.get(parts[0], len(ranks)):
                yield f"{path.relative_to(root)} imports {used}, which is higher in {TABLE}"
    try:
        sorter.prepare()
    except graphlib.CycleError as error:
        yield f"{PACKAGE}: a circle of imports: {' -> '.join(reversed(error.args[1]))}"


def upward_calls(folder: pathlib.Path, order: list[str], build: pathlib.Path) -> list[str]:
    """The pairs of modules in which the first uses a symbol of one in a higher room."""
    modules = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source = (build / entry["file"]).resolve()
        if folder in source.parents and entry["output"].startswith("src/"):
            modules[entry["output"]] = source.relative_to(folder).with_suffix("")
    built = [name for name in modules if (build / name).exists()]
    rows = [line.split()[:3] for line in subprocess.check_output(
        ["nm", "-APg", *built], cwd=build, text=True).splitlines()] if built else []
    owners = {symbol: modules[name[:-1]] for name, symbol, kind in rows if kind in "TDRB"}
    pairs = {(modules[name[:-1]], owners[symbol]) for name, symbol, kind in rows
             if kind == "U" and symbol in owners}
    return sorted(f"{user} calls {used}" for user, used in pairs
                  if order.index(str(user.parent)) < order.index(str(used.parent)))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).parent.parent)
    parser.add_argument("--build", type=pathlib.Path, default=os.environ.get("PVM_TEST_BUILD"),
                        help="count the calls between rooms in its objects")
    options = parser.parse_args()
    root = options.root.resolve()
    table, points = read_table(root), Points()
    interfaces = {name: NOT_CODE.sub("", (root / name).read_text())
                  for name in words(table, "interfaces") if (root / name).is_file()}
    for folder in (Folder(root, key, table) for key in table if key.startswith("src/")):
        points.ok([*empty_rooms(folder), *includes_back(folder), *circles(folder)],
                  f"{folder.name}: the includes follow the order of the rooms")
        if folder.name not in words(table, "interfaces"):
            points.ok(misplaced_declarations(folder, interfaces),
                      f"{folder.name}: each header declares what its own source defines")
    for name, bound, *order in table.get("calls", []) if options.build else []:
        pairs = upward_calls(root / name, order, options.build)
        points.ok(pairs if len(pairs) > int(bound) else [],
                  f"{name}: at most {bound} pairs of modules call upwards")
    points.ok(misplaced_imports(root, table), f"{PACKAGE}: the imports follow the order")
    points.ok((line for name in words(table, "small") for line in crowded_rooms(root, name)),
              f"no room has more than {MODULES_MAX} modules")
    points.ok(foreign_fields(Folder(root, "src/daemon/core", table), table),
              "only its owners touch the master's state")
    points.ok(private_includes(root, table), "shells include only the core's public headers")
    return points.done()


if __name__ == "__main__":
    sys.exit(main())
