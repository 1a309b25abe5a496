# SPDX-License-Identifier: BSD-3-Clause
"""A case's setting, and trees, for both the generator and the judge of test_drawn_folders.py.

A tree is {path: Entry}. Each job has a key such as k3, which is in its output and in the names of
its files. The job of a second run, which `--after` starts, has the key k3.next."""
import collections
import os
import pathlib
import re
import types

HOSTS, HERE = ["north", "south", "east"], ":"
TMPFS_HOST = "north"  # its TMPDIR is a small tmpfs
OWN = ("same", "stale", "empty")  # a folder of its own: a true copy, an old one, or an empty one
# Jobs append to these two: by their own hand, and through a redirect of the command.
COMMON, TABLE = "all.log", "results.csv"
LOG, REPLACED = "run.log", ".pvm-replaced"

Entry = collections.namedtuple("Entry", "kind content", defaults=[""])
FOLDER = Entry("folder")
# A line of the witness, a file outside the project. A job `begins`, perhaps `sees` what no copy
# has, and has `written` all its files; then it may `hold` until it is cancelled. A cleaner has
# `cleaned` a host. A file that was open is `gone` from its name; `wait` has `refused` by a status.
# A hazard that comes only once has `struck`.
Event = collections.namedtuple("Event", "what subject host")
Result = collections.namedtuple("Result", "status out said tree events")


class Setting(types.SimpleNamespace):
    states = {}  # host: "lacks", "shares" or one of OWN
    hosts = ()  # those, and perhaps HERE
    keys = ()
    way = "attached"  # or "detached", or "after"
    way_out = None  # how a path leads out of a copy
    hazard = None  # as folder_drawing.py lists them
    turn = None  # as folder_turns.py lists them
    open_names = ()  # a process here holds these files open

    def gets_copy(self, host):
        return self.states.get(host) in ("lacks", *OWN)

    def works_in_place(self, host):
        return host == HERE or self.states.get(host) == "shares"


def key_of(text):
    found = re.search(r"\bk\d+(\.next)?\b", text)
    return found and found[0]


def read_content(path):
    return pathlib.Path(path).read_bytes().decode(errors="surrogateescape")


def leads_to_backup(name):
    return re.fullmatch(re.escape(REPLACED) + r"/([-\d_.]+|(?![-\d_.]+/).*\.earlier\d+)", name)


def read_tree(top, below=""):
    """Leaves out each state of the run's log, and Python's caches but not their numbered copies."""
    tree = {}
    for found in os.scandir(top / below):
        name = below + found.name
        if found.is_symlink() and not leads_to_backup(name):
            tree[name] = Entry("link", os.readlink(found))
        elif found.is_dir():
            tree.update(read_tree(top, name + "/"))
            if found.name != "__pycache__":
                tree[name] = FOLDER
        elif found.name != LOG and not name.endswith(".pyc"):
            kind = "program" if found.stat().st_mode & 0o100 else "file"
            tree[name] = Entry(kind, read_content(found))
    return tree


def write_tree(top, tree, time=None):
    top.mkdir(parents=True, exist_ok=True)
    for name, (kind, content) in tree.items():
        path = top / name
        if not path.parent.exists():
            path.parent.mkdir(parents=True)
        if kind == "folder":
            path.mkdir(exist_ok=True)
        elif kind == "link":
            path.symlink_to(content)
        else:
            path.write_bytes(content.encode(errors="surrogateescape"))
            path.chmod(0o755 if kind == "program" else 0o644)
            if time:
                os.utime(path, (time, time))


def differences(one, other):
    return sorted(name for name in {*one, *other} if one.get(name) != other.get(name))
