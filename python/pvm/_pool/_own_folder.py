# SPDX-License-Identifier: BSD-3-Clause
"""Has the daemons compare the client's folder with a host's own folder of that name: the topics
`folder` and `inventory` of pvm_inquire(3)."""
import os
import sys
from contextlib import suppress

from .. import errors, lib
from .._base import _memory

_SEPARATOR = "\x1f"
_told: set[tuple[str, str]] = set()


def _mark(folder: str) -> str:
    status = os.stat(folder)
    return f"{status.st_ino}:{status.st_dev}:{_memory.boot_id()}"


def _ask(tid: int, *words: str) -> str:
    with suppress(errors.Error, ValueError):  # an older daemon, or a name that is not UTF-8
        return lib.inquire(_SEPARATOR.join(words), lib.tidtohost(tid), 0)
    return ""


def explain(folder: str, host: str, tid: int) -> str:
    """A warning about the `host` of the task `tid`, unless this process has given that warning."""
    with suppress(OSError):
        topic = f"folder {folder}", _mark(folder)
        if brief := _ask(tid, *topic):
            inventory = _ask(lib.mytid(), f"inventory {folder}", *sys.argv[1:])
            text = _ask(tid, *topic, inventory) or brief
            if (warning := f"{host}: {text}", folder) not in _told:
                _told.add((warning, folder))
                return warning
    return ""
