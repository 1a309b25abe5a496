# SPDX-License-Identifier: BSD-3-Clause
"""Compares the State after a step of a history with that of a shell loop."""
import os
import re
import subprocess
from typing import NamedTuple

LOG = "run.log"
# pvm-run(1), "Returned files": all that a search may meet of the backups, and the copies.
ENTRANCE = {r"\.pvm-replaced": "d", r"\.pvm-replaced/\.gitignore": "f",
            r"\.pvm-replaced/[-\d_.]+": "l"}
COPY = r"(.*)\.failed(\d)(-\d+)?"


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


def faults(wanted, got, unfinished, failed_away, lines_max):
    """The last attempts of the |unfinished| jobs have not succeeded, and those of |failed_away|
    have just ended in a copy. A good run may print |lines_max| lines."""
    copies = {name: copy for name in got.tree if (copy := re.fullmatch(COPY, name))}
    tree = {name: entry for name, entry in got.tree.items()
            if name not in copies and not is_entrance(name, entry)}
    wrong = [f"{name}: {tree.get(name)}, not {wanted.tree.get(name)}"
             for name in sorted({*tree, *wanted.tree}) if tree.get(name) != wanted.tree.get(name)]
    wrong += [f"{name} outlasts the success of its job" for name, copy in copies.items()
              if "k" + copy[2] not in unfinished]
    kept = {(copy[1], got.tree[name][1]) for name, copy in copies.items()}
    wrong += [f"{key}.state has no copy" for key in failed_away
              if (key + ".state", wanted.tree[key + ".state"][1]) not in kept]
    if got.log != wanted.log:
        wrong.append(f"the log has {got.log}, not {wanted.log}")
    if got.status != wanted.status:
        wrong.append(f"the status is {got.status}, not {wanted.status}")
    if got.status == 0 and lines_max and len(got.said.splitlines()) > lines_max:
        wrong.append("a good run has too many lines")
    if "changed here" in got.said:
        wrong.append("an edit is named that all later jobs have got")
    return wrong
