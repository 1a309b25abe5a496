# SPDX-License-Identifier: BSD-3-Clause
"""Keeps a task from importing another account's files, which its host has at the client's paths.

The client describes the folders of its search path in a variable. Where the host has the very same
folder, as on a shared disk, the user has chosen all that is in it. In any other such folder a file
counts by the rule for programs (src/common/os/program_files.h). Without the variable, as on the
client's computer, every file counts.

A package is judged once, by its __init__.py. So no package, and least of all this one, loses a part
after its import.
"""
import os
import stat
import sys
from collections.abc import Iterable
from contextlib import suppress
from importlib import machinery
from typing import Any

from .. import _core
from ._imported import is_installed
from ._memory import boot_id

VARIABLE = "PVM_CLIENT_FOLDERS"

_refused: dict[str, str] = {}  # by a module's name: the file that another account has for it


def _identities(folder: str) -> list[str]:
    """Two processes see the same folder if they agree on one of these. There is none if anybody can
    write there.

    Owners compare only where the user has one number, and a user namespace hides all other owners.
    Then the device tells under one kernel, and elsewhere the time of the last change, which no
    account can choose."""
    try:
        status = os.stat(folder)
    except OSError:
        return []
    marks = [f"{status.st_uid}.{os.geteuid()}", f"{status.st_ctime_ns}ns"]
    if kernel := boot_id():
        marks.append(f"{status.st_dev}@{kernel}")
    return [] if status.st_mode & stat.S_IWOTH else [f"{status.st_ino}.{mark}" for mark in marks]


def describe(folders: Iterable[str]) -> bytes:
    """In the client: VARIABLE and its value, for a spawn."""
    paths = dict.fromkeys(os.path.abspath(folder) for folder in folders)
    lines = (f"{identity} {path}" for path in paths for identity in _identities(path) or [""])
    return os.fsencode(VARIABLE + "=" + "\n".join(lines))


def _needs_check(path: str) -> bool:
    """True below the client's folders, unless the host shares one of those."""
    is_below = False
    for line in os.getenv(VARIABLE, "").splitlines():
        identity, _, folder = line.partition(" ")
        if os.path.join(path, "").startswith(os.path.join(folder, "")):
            if identity in _identities(folder):
                return False
            is_below = True
    return is_below and not is_installed(path)


def is_foreign(path: str) -> bool:
    path = os.path.abspath(path)
    return _needs_check(path) and os.path.lexists(path) and not _core.calls["is_trusted"](path)


def may_have_foreign(folder: str) -> bool:
    """For the search path of a new interpreter, which has no guard()."""
    return is_foreign(folder) or (_needs_check(os.path.abspath(folder)) and
                                  os.path.isdir(folder) and not _identities(folder))


def explain(path: str) -> str:
    return (f"on {os.uname().nodename} another account owns {path}, or a directory above it, so "
            "the file does not run; move your code to a directory of your own")


class _OwnFiles(machinery.FileFinder):
    """Hides the other accounts' files of one folder."""

    inner: Any = None  # the finder of the next path hook, which may be a library's

    def invalidate_caches(self) -> None:
        if hasattr(self.inner, "invalidate_caches"):
            self.inner.invalidate_caches()

    def find_spec(self, name: str, target: Any = None) -> machinery.ModuleSpec | None:
        spec: machinery.ModuleSpec | None = self.inner and self.inner.find_spec(name, target)
        loader = getattr(sys.modules.get(name.rpartition(".")[0]), "__loader__", None)
        if type(loader) is machinery.SourceFileLoader and os.path.dirname(loader.path) == self.path:
            return spec  # of a package from this folder; one that the client has sent is not judged
        for path in filter(None, (spec.origin, spec.cached) if spec else ()):
            if is_foreign(path):
                _refused[name] = path
                return None
        return spec


class _Refusal:
    """Stands last in sys.meta_path, and tells why a module was not found."""

    def find_spec(self: Any, name: str, *_: object) -> None:
        if name in _refused:
            raise ModuleNotFoundError(explain(_refused[name]), name=name)


def _make_finder(entry: str) -> _OwnFiles:
    """A path hook. For a zip file the finder finds nothing."""
    if not (is_foreign(entry) or os.path.isdir(entry) and _needs_check(os.path.abspath(entry))):
        raise ImportError("Python's own hooks serve this entry")
    finder = _OwnFiles(entry)
    for hook in sys.path_hooks if os.path.isdir(entry) else ():
        if hook is not _make_finder and not finder.inner:
            with suppress(ImportError):
                finder.inner = hook(entry)
    return finder


def guard() -> None:
    """Must run before the client's folders enter sys.path."""
    if VARIABLE in os.environ:
        sys.path_hooks.insert(0, _make_finder)
        sys.meta_path.append(_Refusal())
