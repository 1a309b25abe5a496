# SPDX-License-Identifier: BSD-3-Clause
"""Asks the daemons whether workers have written into a folder that only has the name of the
client's: src/common/system/kept_files.h."""
import os
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from .. import errors, lib
from .._base import _memory, _session

_told: set[str] = set()  # folders; a daemon does not tell the executors of a process apart


def _mark(folder: str) -> str:
    status = os.stat(folder)
    return f"{status.st_ino}:{status.st_dev}:{_memory.boot_id()}"


def _is_here(folder: str, kept: dict[str, Any]) -> bool:
    with suppress(OSError):
        descriptor = os.open(os.path.join(folder, kept["file"]), os.O_RDONLY | os.O_NONBLOCK)
        status = os.fstat(descriptor)
        os.close(descriptor)
        own_us, its_us = status.st_mtime_ns // 1000, kept["mtime_us"]
        unit_us = 1 if own_us % 10**6 and its_us % 10**6 else 10**6
        return (status.st_size, own_us // unit_us) == (kept["bytes"], its_us // unit_us)
    return False


def explain(folder: str, hosts: Iterable[str]) -> str:
    """A warning, or nothing. Call it when the workers have ended."""
    if folder in _told or set(hosts) <= set(_session.local_sockets()):
        return ""
    try:
        records = _session.inquire(f"kept {_mark(folder)} {folder}", 0, lib.mytid())
    except (errors.Error, OSError, ValueError):  # an older daemon, or a name that is not UTF-8
        return ""
    if not (kept := [record for record in records if not _is_here(folder, record)]):
        return ""
    _told.add(folder)
    names, host = ", ".join(record["host"] for record in kept), kept[0]["host"]
    return (f"{names}: this folder is not shared, so the files written there stay there, such as "
            f"{kept[0]['file']} on {host}; fetch them as by `scp {host}:{folder}/FILE .`, or let "
            "the calls return their data")
