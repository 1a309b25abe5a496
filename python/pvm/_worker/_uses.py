# SPDX-License-Identifier: BSD-3-Clause
"""Tells a worker which paths its calls have used, and which files of its copy have changed.

The uses come from the record of src/common/base/open_record.h, which all workers of a host share.
So a call is also charged with what its neighbours do meanwhile. A worker without a record has only
Python's audit events. A name is relative if it lies in the directory, and else absolute.
"""
import fcntl
import glob
import os
import re
import stat
import sys
from collections.abc import Iterator
from contextlib import suppress
from functools import wraps
from typing import Any

from .. import _core
from .._base import _folder
from .._base._folder import unrecorded
from .._base._imported import on_import, top_of

READ, MISS, CHANGE, ANY, HELD, LISTING = (1 << bit for bit in range(6))  # as in core/record.c
CODE_ENDINGS = ".py", ".pyc", ".so", ".pth"  # _importer.py is in charge of these files
_CACHE = "__pycache__"  # it never comes back
_CHANGING = {"os.remove": [0], "os.rename": [0, 1], "os.truncate": [0]}  # with their paths

Uses = dict[str, int]


def _hide_search(metadata: Any) -> None:
    """It lists each entry of sys.path, in search of installed packages."""
    with suppress(AttributeError):
        metadata.FastPath.search = unrecorded(metadata.FastPath.search)


def hide_imports() -> None:
    """Keeps the search for modules out of the record."""
    if _folder.RECORD in os.environ:
        bootstrap = sys.modules["_frozen_importlib"]
        setattr(bootstrap, "_find_spec", unrecorded(bootstrap._find_spec))
        for name in "importlib.metadata", "importlib_metadata":
            on_import(name, _hide_search)


class Recorded:
    def __init__(self) -> None:
        self._count, self._tick = _core.record_position()

    def begin(self) -> None:
        """Leaves out the uses by other workers until now."""
        self._tick = _core.record_position()[1]

    def take(self) -> Uses:
        """Since the last call. A path that was only used before begin() has no bits."""
        count, tick = _core.record_position()
        if count == self._count:
            return {}
        news = _core.record_news(self._count, self._tick)
        self._count, self._tick = count, tick
        uses = {name: kinds for name, kinds in news if not name.endswith(CODE_ENDINGS)}
        return uses | {"/": 0} if _core.record_has_gap() else uses


class Audited:
    """Sees what Python code opens and lists, but neither libraries of C nor other programs."""

    def __init__(self, top: str, sees_looks: bool) -> None:
        self._top = top
        self._uses: Uses = {}
        sys.addaudithook(self._audit)
        for name in ("stat", "lstat") if sees_looks else ():
            self._wrap_look(name)

    def _wrap_look(self, name: str) -> None:
        plain = getattr(os, name)

        @wraps(plain)
        def look(path: Any, *args: Any, **kwargs: Any) -> Any:
            try:
                return plain(path, *args, **kwargs)
            except FileNotFoundError:
                self._note(path, MISS | ANY, sys._getframe(1))
                raise
        look.__module__ = "os"
        setattr(os, name, look)
        for able in os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks:
            if plain in able:
                able.add(look)

    def _note(self, given: Any, kinds: int, frame: Any) -> None:
        while frame and top_of(frame.f_globals.get("__name__", "")) in ("os", "genericpath",
                                                                        "pathlib"):
            frame = frame.f_back
        module = frame.f_globals.get("__name__", "") if frame else ""
        if module != "pvm._worker._runner" and top_of(module).lstrip("_").startswith(
                ("pvm", "importlib", "frozen_importlib", "zipimport")):
            return
        with suppress(TypeError, ValueError, OSError):  # such as a descriptor
            path = os.path.abspath(os.fsdecode(given or "."))
            if kinds & READ and not os.access(path, os.F_OK):
                kinds = MISS | ANY
            name = os.path.relpath(path, self._top) if _folder.lies_in(path, self._top) else path
            if kinds & LISTING and name != ".":
                name += "/."
            if not name.endswith(CODE_ENDINGS) and _CACHE not in name:
                self._uses[name] = self._uses.get(name, 0) | kinds

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            is_read = arguments[2] & os.O_ACCMODE == os.O_RDONLY
            self._note(arguments[0], ANY | (READ if is_read else CHANGE | HELD), sys._getframe(1))
        elif event in ("os.listdir", "os.scandir"):
            self._note(arguments[0], LISTING, sys._getframe(1))
        elif event in _CHANGING:
            for place in _CHANGING[event]:
                self._note(arguments[place], ANY | CHANGE, sys._getframe(1))

    def begin(self) -> None:
        pass

    def take(self) -> Uses:
        uses, self._uses = self._uses, {}
        return uses


# ---- changes of the copy ----

def _facts(path: str) -> tuple[int, ...]:
    """Empty if it is missing. A directory's times also change by files that have gone again."""
    try:
        status = os.lstat(path)
    except OSError:
        return ()
    if stat.S_ISDIR(status.st_mode):
        return status.st_mode, status.st_ino
    return status.st_mode, status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


def _paths_in(top: str) -> Iterator[str]:
    """Watches each directory before it is read."""
    folders = [top]
    for folder in folders:
        _core.watch_folder(os.fsencode(folder))
        with suppress(OSError), os.scandir(folder) as entries:
            for entry in entries:
                if entry.name != _CACHE:
                    yield entry.path
                    if entry.is_dir(follow_symlinks=False):
                        folders.append(entry.path)


def _is_writable_in_copy(link: str) -> bool:
    with suppress(OSError, ValueError):
        flags = fcntl.fcntl(int(os.path.basename(link)), fcntl.F_GETFL)
        path = os.readlink(link)
        return (flags & os.O_ACCMODE != os.O_RDONLY and _folder.is_in_copy(path) and
                os.path.isfile(path))
    return False


def holds_files() -> bool:
    """Whether this process has a file of the copy open for writing."""
    return any(map(_is_writable_in_copy, glob.glob("/proc/self/fd/*")))


def mapped_files() -> list[str]:
    """Those of the copy that this process may write through a map, which no system reports."""
    with suppress(OSError), open("/proc/self/maps", "rb") as maps:
        paths = map(os.fsdecode, re.findall(rb"w.s [^/\n]*(/.*)", maps.read()))
        return [path for path in paths if _folder.is_in_copy(path) and os.path.exists(path)]
    return []


class Changes:
    """Where the system reports changes, a look costs one system call, and elsewhere a search."""

    def __init__(self, top: str) -> None:
        self._top = top
        _core.watched_paths()
        self._first = {path: _facts(path) for path in _paths_in(top)}
        self._last = dict(self._first)

    def is_written(self, path: str) -> bool:
        """Since the start."""
        return _facts(path) != self._first.get(path, ())

    def take(self) -> set[str]:
        """The paths that have changed since the last call."""
        if (told := _core.watched_paths()) == []:
            return set()
        paths = {*self._last, *_paths_in(self._top)} if told is None else {*map(os.fsdecode, told)}
        for path in list(paths) if told else ():
            facts = _facts(path)
            if facts and stat.S_ISDIR(facts[0]) and facts != self._last.get(path):
                paths.update(_paths_in(path))
        changed = {path: facts for path in paths
                   if _CACHE not in path and (facts := _facts(path)) != self._last.get(path, ())}
        self._last |= changed
        return set(changed)
