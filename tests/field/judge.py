# SPDX-License-Identifier: BSD-3-Clause
"""Compares a piece of work under PVM with the same work without it: status, output and the tree."""
import ast
import difflib
import fnmatch
import hashlib
import os
import re
import stat
from typing import NamedTuple

TEXT_BYTES_MAX = 400  # a longer file is shown by its digest
LINK = ", a hard link to "


class Accepted(NamedTuple):
    """A difference that a page of docs states in this sentence. The paths that match a pattern of
    |files| are not compared, and sentences on standard error that match |said| are PVM's."""
    page: str
    sentence: str
    files: str = ""
    said: str = ""


class Result(NamedTuple):
    status: int
    out: str
    err: str
    tree: dict[str, str]


def matches(name, patterns):
    """The |patterns| stand between blanks, and their * matches a slash too."""
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns.split())


def content_of(path):
    data = path.read_bytes()
    return repr(data) if len(data) <= TEXT_BYTES_MAX else hashlib.sha256(data).hexdigest()[:16]


def tree_of(folder, varying=""):
    """{path: kind, mode and content}. Files that match |varying| differ between two runs without
    PVM too, by times or paths, so their bytes are left out, but not whether they have any."""
    tree, first_names = {}, {}
    backups = {path for run in folder.glob(".pvm-replaced/2*") for path in run.rglob("*")}
    for path in sorted(set(folder.rglob("*")) - backups) + sorted(backups):
        name, status = str(path.relative_to(folder)), path.lstat()
        tree[name] = stat.filemode(status.st_mode)
        if path.is_symlink():
            tree[name] += " to " + os.readlink(path)
        elif path.is_file():
            is_varying = status.st_size and matches(name, varying)
            tree[name] += " " + ("varies" if is_varying else content_of(path))
            if first_names.setdefault(status.st_ino, name) != name:
                tree[name] += LINK + first_names[status.st_ino]
    return tree


def changed_lines(stream, wanted, got):
    lines = difflib.unified_diff(wanted.splitlines(True), got.splitlines(True), n=0)
    return [f"{stream}: {line!r}" for line in list(lines)[2:] if not line.startswith("@@")]


def one_remark_a_line(err):
    return re.sub(r"(?m)^pvm run: .*", lambda line: line[0].replace(". ", "\npvm run: "), err)


def differences(wanted, got, accepted=()):
    """A line for each way in which the Result |got| is wrong."""
    found = [] if got.status == wanted.status else [f"status {got.status}, not {wanted.status}"]
    of_work = [line for line in one_remark_a_line(got.err).splitlines(True)
               if not any(rule.said and re.fullmatch(rule.said, line.rstrip("\n"))
                          for rule in accepted)]
    found += changed_lines("stderr", wanted.err, "".join(of_work))
    found += changed_lines("stdout", wanted.out, got.out)
    spared = " ".join(rule.files for rule in accepted)
    return found + [f"{name}: {got.tree.get(name, 'absent')}, not {wanted.tree.get(name, 'absent')}"
                    for name in sorted(wanted.tree.keys() | got.tree.keys())
                    if wanted.tree.get(name) != got.tree.get(name) and not matches(name, spared)]


def has_grown(old, new):
    """Both are from content_of(). A digest does not tell."""
    return old[:2] in ("b'", 'b"') and new[:2] in ("b'", 'b"') and ast.literal_eval(
        new).startswith(ast.literal_eval(old))


def unkept(before, after):
    """A line for each file that a run has changed or removed without keeping its old content. An
    append keeps that in the file itself."""
    old, new = ({name: entry.split(" ", 1)[1].rsplit(LINK, 1)[0] for name, entry in tree.items()
                 if entry.startswith("-")} for tree in (before, after))
    kept = {(name.split("/", 3)[-1], new[name]) for name in new.keys() - old.keys()
            if matches(name, ".pvm-replaced/*/changed/* .pvm-replaced/*/removed/* "
                       ".pvm-replaced/*/failed/*")}
    return [f"{name}: {content} is not kept in .pvm-replaced" for name, content in old.items()
            if new.get(name) != content and (name, content) not in kept and
            not has_grown(content, new.get(name, ""))]
