# SPDX-License-Identifier: BSD-3-Clause
"""Compares the State after a step of a history with that of a shell loop."""
import os
import re
import subprocess
from typing import NamedTuple

LOG = "run.log"
# pvm-files(7), "Returned files": all that a search may meet of the backups.
ENTRANCE = {r"\.pvm-replaced": "d", r"\.pvm-replaced/\.gitignore": "f",
            r"\.pvm-replaced/[-\d_.]+": "l"}


class State(NamedTuple):
    tree: dict  # as found()
    log: list  # of (job, status), in order
    status: int
    said: str = ""


def found(folder):
    """{name: kind and mode, content or target, first of its hard links}, as find sees them."""
    listing = subprocess.check_output(["find", "-mindepth", "1", "-printf", r"%P\t%y%m\t%i\n"],
                                      cwd=folder, text=True)
    tree, first_names = {}, {}
    for name, kind, inode in sorted(line.split("\t") for line in listing.splitlines()):
        content = ""
        if name.startswith(LOG):
            continue
        if kind[0] == "f":
            content = (folder / name).read_text()
        elif kind[0] == "l":
            content = os.readlink(folder / name).replace(str(folder), "$PWD")
        tree[name] = kind, content, first_names.setdefault(inode, name)
    return tree


def is_entrance(name, entry):
    return any(re.fullmatch(pattern, name) and entry[0][0] == kind
               for pattern, kind in ENTRANCE.items())


def faults(wanted, got, lines_max):
    """A good run may print |lines_max| lines."""
    tree = {name: entry for name, entry in got.tree.items() if not is_entrance(name, entry)}
    wrong = [f"{name}: {tree.get(name)}, not {wanted.tree.get(name)}"
             for name in sorted({*tree, *wanted.tree}) if tree.get(name) != wanted.tree.get(name)]
    if got.log != wanted.log:
        wrong.append(f"the log has {got.log}, not {wanted.log}")
    if got.status != wanted.status:
        wrong.append(f"the status is {got.status}, not {wanted.status}")
    if got.status == 0 and lines_max and len(got.said.splitlines()) > lines_max:
        wrong.append("a good run has too many lines")
    return wrong
