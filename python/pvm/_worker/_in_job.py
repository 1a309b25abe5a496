# SPDX-License-Identifier: BSD-3-Clause
"""The files of a job's worker. A job outlives its script, so no service judges or moves them.

On a host that does not share the user's directory the worker has an empty private one. It rejects
that host as soon as a call leaves a file there, or uses a path at which she has something.
_outside.py deals with the paths outside her directory and her home.

Everywhere else it notes the files that calls have read, so that a later run notices a change.
"""
import atexit
import os
import pickle
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any, NamedTuple

from .. import _core
from .._base import _folder
from .._base._folder import unrecorded
from .._base._folder_service import is_waived
from .._base._imported import is_installed
from .._base._locks import Lock
from ._origin import Origin, is_here
from ._outside import mark_of, may_be_hers, witness
from ._uses import CHANGE, LISTING, MISS, READ, Audited, Changes, Recorded, Uses

REMEDY = ("a job gets no copy of your directory, so pass the data as arguments and results, use a "
          "shared disk, or accept the host's own files with per_host=")
_OF_SYSTEM = "/proc/", "/sys/", "/dev/", "/etc/", "/usr/", "/bin/", "/sbin/", "/lib/", "/lib64/"


class Inputs(NamedTuple):
    """Of one result. The store has it as a plain tuple, behind the head of that result."""

    read: dict[str, object]  # by absolute path: its mark_of()
    changed: list[str]
    outside: list[tuple[Any, ...]]  # each an OutsideUse


def _remove_own_files(top: str, record: str, pid: int) -> None:
    if os.getpid() != pid:
        return
    if os.path.basename(top).startswith(".calls-"):
        shutil.rmtree(top, ignore_errors=True)
    with suppress(OSError):
        os.remove(record)


class InJob:
    def __init__(self, host: str, origin: Origin, reject: Callable[[str], object]) -> None:
        assert origin.job_files
        self._host, self._origin, self._files = host, origin, origin.job_files
        self._reject, self._lock = reject, Lock()
        self._top = _folder.top() if _folder.COPY in os.environ else ""
        self._shares = is_here(origin) or host in self._files.sharing_hosts
        self._source: Recorded | Audited = (
            Recorded() if self._top and _core.open_record() else
            Audited(self._top or os.devnull, sees_looks=bool(self._top)))
        # The record adds what C code and other programs open, but lacks root's files.
        self._below_python = Recorded() if not self._top and _core.open_record() else None
        self._changes = Changes(self._top) if self._top else None
        self._inputs = Inputs({}, [], [])
        self._outside: Uses = {}  # of the running call
        self._told: dict[str, _folder.Version] = {}
        # The private directory lies in a tree that repeats the user's path.
        self._root = self._top.removesuffix(os.getenv(_folder.ORIGIN, "").rstrip("/"))
        self._record = os.getenv(_folder.RECORD, "")
        atexit.register(_remove_own_files, self._root, self._record, os.getpid())

    def begin(self) -> None:
        pass

    def watch_anew(self) -> None:
        pass

    def _users_names(self, uses: Uses) -> Iterator[str]:
        """The used paths at which the user has something, as she would write them."""
        homes = os.path.expanduser("~"), self._files.home
        for name, kinds in uses.items():
            if name == "." and kinds & LISTING:
                yield from sorted(each for each in self._files.names if each[0] != ".")
            elif name[0] != "/":
                if kinds & (MISS | LISTING) and name.partition("/")[0] in self._files.names:
                    yield name
            elif not (is_installed(name) or _folder.lies_in(name, sys.prefix)):
                if kinds & (READ | MISS | CHANGE | LISTING):
                    name = name.removeprefix(self._root)
                if _folder.lies_in(name, os.path.dirname(self._root)):  # the daemon's files
                    continue
                for top in _folder.other_names:
                    rest = name[len(top) + 1:] if _folder.lies_in(name, top) else None
                    if rest and (kinds & CHANGE or rest.partition("/")[0] in self._files.names):
                        yield name
                # The host's home may lie below hers, and the way to it is no use of her files.
                home = next((home for home in homes if name.startswith(home + "/")), "")
                if (home and not _folder.lies_in(homes[0], name) and
                        name[len(home) + 1:].partition("/")[0] in self._files.home_names):
                    yield "~" + name[len(home):]

    def _find_problem(self, uses: Uses, has_ended: bool) -> str:
        assert self._changes
        patterns = self._origin.per_host
        for name in self._users_names(uses):
            if not (is_waived(name, patterns) or is_waived(os.path.expanduser(name), patterns)):
                return f"a call has used {name} on {self._host}, which lacks yours; {REMEDY}"
        for path in sorted(self._changes.take()) if has_ended else ():
            if os.path.lexists(path) and not is_waived(name := path[len(self._top) + 1:], patterns):
                return (f"a call has written {name} on {self._host}, from where it would not come "
                        f"back; {REMEDY}")
        return ""

    def _note_inputs(self, uses: Uses) -> None:
        for path, kinds in uses.items():
            if ("/." in path or path.startswith(_OF_SYSTEM) or is_installed(path) or
                    _folder.lies_in(path, sys.prefix) or
                    (self._record and _folder.lies_in(path, os.path.dirname(self._record)))):
                continue
            if kinds & CHANGE:
                self._inputs.changed.append(path)
            elif kinds & READ and self._told.get(path) != (version := _folder.version_of(path)):
                self._told[path] = version
                self._inputs.read[path] = mark_of(path)

    def _note_outside(self, uses: Uses, has_ended: bool) -> None:
        """A file may be a call's scratch file until that ends."""
        own = os.path.expanduser("~"), os.path.dirname(self._root), sys.prefix
        for path, kinds in uses.items():
            if (path[0] == "/" and may_be_hers(path) and
                    not any(_folder.lies_in(path, top) for top in own)):
                self._outside[path] = self._outside.get(path, 0) | kinds
        while has_ended and self._outside:
            path, kinds = self._outside.popitem()
            if kinds & CHANGE:
                self._inputs.changed.append(path)
            if self._told.get(path) != (version := _folder.version_of(path)):
                self._told[path] = version
                if use := witness(self._host, path, kinds, time.time_ns()):
                    self._inputs.outside.append(tuple(use))

    @unrecorded
    def report(self, number: int, has_ended: bool = True) -> None:
        with self._lock:
            uses = self._source.take()
            for path, kinds in self._below_python.take().items() if self._below_python else ():
                uses[path] = uses.get(path, 0) | kinds
            if self._top and (problem := self._find_problem(uses, has_ended)):
                self._reject(problem)
            elif self._top:
                self._note_outside(uses, has_ended)
            elif self._shares and uses:
                self._note_inputs(uses)

    def take_inputs(self, has_succeeded: bool) -> bytes:
        """The inputs of a call that has failed may be mended."""
        if not any(self._inputs):
            return b""
        inputs, self._inputs = self._inputs, Inputs({}, [], [])
        if has_succeeded:
            return pickle.dumps(tuple(inputs))
        self._inputs.outside.extend(inputs.outside)
        for path in inputs.read:
            del self._told[path]
        return b""
