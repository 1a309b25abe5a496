# SPDX-License-Identifier: BSD-3-Clause
"""The folder that follows a task (src/common/base/folder_service.h), as this process sees it.

A copy usually lies at another path than the user's folder. Then the paths that PVM itself brings,
such as __file__ and sys.path, move into the copy. The user's values never do.
"""
import os
import stat
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import wraps
from typing import TYPE_CHECKING, ParamSpec, TypeVar

from .. import _core

if TYPE_CHECKING:
    from ._folder_service import Service

VARIABLE = "PVMFOLDER"
HERE, ORIGIN, COPY, WATCHED, UNWATCHED, PAUSED, RECORD = (
    VARIABLE + end for end in ("HERE", "ORIGIN", "COPY", "WATCHED", "UNWATCHED", "PAUSED", "OPENS"))
PROVED = VARIABLE + "PROVED"  # src/batch/run/copies/entry.c
SCRIPTS = "PVM_SCRIPT_FOLDERS"  # JSON: the spawner's current folder, then its names_of() the top

P = ParamSpec("P")
T = TypeVar("T")
Version = tuple[int, ...]  # of a file: see version_of()

other_names: list[str] = []  # of the folder elsewhere; on this computer they do not lead to it
is_bare = False  # in a worker: its copy began without the user's files
is_watched = False  # in a worker: what it tells of files reaches the process with the service
offered: list["Service"] = []  # those of the open executors
os.register_at_fork(after_in_child=offered.clear)


def unrecorded(function: Callable[P, T]) -> Callable[P, T]:
    """Keeps PVM's own use of files out of the record of a worker."""
    @wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> T:
        was_paused = _core.pause_record(True)
        try:
            return function(*args, **kwargs)
        finally:
            _core.pause_record(was_paused)
    return call


def beside() -> "Service | None":
    """The service that a new actor or spawned task shares with an executor."""
    with suppress(OSError):
        return next((each for each in offered[::-1] if lies_in(os.getcwd(), each.folder)), None)
    return None


def is_inherited() -> bool:
    """A directory without copy_folder= is passed on only from within one of its bare copies."""
    is_named_only = os.getenv(VARIABLE, "").partition("\x1f")[0].split()[4:5] == ["1"]
    return bool(os.getenv(VARIABLE)) and (COPY in os.environ or not is_named_only)


def inherited_variable() -> bytes:
    return os.fsencode(f"{VARIABLE}={os.environ[VARIABLE]}")


def only_if_named(variables: list[bytes]) -> list[bytes]:
    """For a spawn that passes this task's folder on only if the variables say so."""
    none = f"{VARIABLE}=".encode()
    if os.getenv(VARIABLE) and not any(variable.startswith(none) for variable in variables):
        return [*variables, none]
    return variables


def top() -> str:
    """Empty if no folder follows this task."""
    here, origin = os.getenv(HERE, ""), os.getenv(ORIGIN, "")
    return origin if here and is_same(here, origin) else here


def mounted_copy() -> str:
    """With same_path=True the real path of the copy, whose tasks have a user namespace."""
    copy = os.getenv(COPY, "")
    return copy if copy != os.getenv(HERE) else ""


def lies_in(path: str, folder: str) -> bool:
    return f"{path}/".startswith(folder + "/")


@unrecorded
def is_same(path: str, other: str) -> bool:
    with suppress(OSError, ValueError):
        return os.path.samefile(path, other)
    return False


def version_of(path: str) -> Version:
    """Its size and time. It is empty for a missing file, and equal for all directories."""
    try:
        status = os.stat(path)
    except OSError:
        return ()
    return (-1,) if stat.S_ISDIR(status.st_mode) else (status.st_size, status.st_mtime_ns)


def names_of(folder: str) -> tuple[str, ...]:
    """The paths by which this program may know the folder, also those through links."""
    names = [folder]
    if top() and lies_in(folder, top()):
        names += [name + folder.removeprefix(top()) for name in (*other_names, os.environ[ORIGIN])]
    home = os.path.expanduser("~")
    for path in (os.getenv("PWD"), getattr(sys.modules["__main__"], "__file__", None), *sys.argv,
                 *sys.path, home + folder.removeprefix(os.path.realpath(home))):
        while isinstance(path, str) and path.startswith("/") and path.strip("/"):
            if is_same(path, folder):
                names.append(os.path.normpath(path))
            path = os.path.dirname(path)
    names += ["~" + name.removeprefix(home) for name in names if name.startswith(home + "/")]
    return tuple(dict.fromkeys(names))


def adopt(names: Iterable[str]) -> None:
    """Takes the names_of() the folder in the process that has started this one."""
    paths = dict.fromkeys(os.path.expanduser(name) for name in [*names, os.environ[ORIGIN]])
    other_names[:] = [name for name in paths if not is_same(name, top())]


def into_copy(path: str) -> str:
    """The path on this computer for one of the client's. No environment is ever copied."""
    for name in other_names:
        if lies_in(path, name) and not (lies_in(sys.prefix, name) and lies_in(path, sys.prefix)):
            return top() + path.removeprefix(name)
    return path


def is_in_copy(path: str) -> bool:
    return COPY in os.environ and lies_in(path, top())


def enter(folder: str) -> None:
    """Makes the client's current folder the current one, if that lies in the folder. It may be new
    in the client's own copy."""
    if lies_in(folder := into_copy(folder), top()) and top():
        os.makedirs(folder, exist_ok=True)
    with suppress(OSError):
        os.chdir(folder)
        if not is_same(os.getenv("PWD", ""), folder):
            os.environ["PWD"] = folder
    if not is_bare:  # else the host's own packages would be lost, if the directory is the home
        sys.path[:] = map(into_copy, sys.path)
