# SPDX-License-Identifier: BSD-3-Clause
"""The paths outside the home that a job's calls use on a host without the user's files.

Only her computer knows whether she has them, so each use travels with the next result, and the
script that collects it is the judge.
"""
import os
from contextlib import suppress
from typing import NamedTuple

from .._base import _folder
from .._base._imported import is_installed
from .._serialize._sources import digest_of_file
from ._uses import CHANGE, LISTING, MISS, READ

DIGESTED_BYTES_MAX = 64 << 20  # a larger input counts by its size and time
_OF_HOST = ("/proc", "/sys", "/dev", "/etc", "/usr", "/bin", "/sbin", "/lib", "/lib64", "/run",
            "/tmp", "/var/tmp", "/var/lib", "/var/cache", "/snap")


def mark_of(path: str) -> object:
    """None unless it is a regular file."""
    if not os.path.isfile(path):
        return None
    version = _folder.version_of(path)
    return version if version[:1] > (DIGESTED_BYTES_MAX,) else digest_of_file(path)


class OutsideUse(NamedTuple):
    """The store has it as a plain tuple."""

    host: str
    path: str
    kind: int  # READ, LISTING, MISS or CHANGE
    mark: object  # of a read: its mark_of(); of a listing: the visible names
    time_ns: int  # of a miss or listing, or the file's after a change


def may_be_hers(path: str) -> bool:
    return not (any(_folder.lies_in(path, top) for top in _OF_HOST) or
                "/." in path.removesuffix("/.") or is_installed(path))


def _visible_names(directory: str) -> set[str]:
    with suppress(OSError):
        return {name for name in os.listdir(directory) if name[0] != "." and name != "__pycache__"}
    return set()


def witness(host: str, path: str, kinds: int, now_ns: int) -> OutsideUse | None:
    version = _folder.version_of(path)
    if kinds & LISTING:
        return OutsideUse(host, path.removesuffix("/."), LISTING, _visible_names(path), now_ns)
    if kinds & CHANGE:
        return OutsideUse(host, path, CHANGE, None, version[1]) if len(version) > 1 else None
    if kinds & READ and len(version) > 1:
        return OutsideUse(host, path, READ, mark_of(path), 0)
    return OutsideUse(host, path, MISS, None, now_ns) if kinds & MISS and not version else None


def _has_arrived(use: OutsideUse) -> bool:
    """On a shared disk, other calls may have changed or removed the file since."""
    place = use.path if os.path.exists(use.path) else os.path.dirname(use.path)
    return os.stat(place).st_mtime_ns >= use.time_ns


def judge(use: OutsideUse) -> str:
    """On her computer. Returns what the call has done wrong, or ""."""
    if use.kind == CHANGE:
        has_directory = os.access(os.path.dirname(use.path), os.W_OK)
        return "written" if has_directory and not _has_arrived(use) else ""
    if not os.path.exists(use.path):
        return ""
    status = os.stat(use.path)
    if status.st_uid == 0 and os.geteuid() != 0:
        return ""
    if use.kind == MISS:
        return "missed" if status.st_ctime_ns < use.time_ns else ""
    if use.kind == LISTING:
        is_older = status.st_mtime_ns < use.time_ns
        return "listed other names in" if is_older and _visible_names(use.path) != use.mark else ""
    return "read another version of" if mark_of(use.path) != use.mark else ""
