# SPDX-License-Identifier: BSD-3-Clause
"""Has the daemons compare the client's folder with that of each host: the topics
`folder`, `folder-code` and `inventory` of pvm_inquire(3)."""
import os
import sys
from contextlib import suppress

from .. import errors, lib
from .._base import _logs, _memory, _reasons
from ._origin import Origin

_SEPARATOR = "\x1f"


def _mark(folder: str) -> str:
    status = os.stat(folder)
    return f"{status.st_ino}:{status.st_dev}:{_memory.boot_id()}"


def _ask(tid: int, *words: str) -> str:
    with suppress(errors.Error, ValueError):  # a lost host, or a name that is not UTF-8
        return lib.inquire(_SEPARATOR.join(words), lib.tidtohost(tid), 0)
    return ""


def explain(origin: Origin, hosts: dict[int, str]) -> str:
    """One warning for the `hosts` that do not share the folder. It leaves out what this process has
    told already, and the workers of these hosts do not repeat it."""
    folder, found = origin.folder, dict[str, list[str]]()
    with suppress(OSError):
        topic, inventory = (f"folder {folder}", _mark(folder)), ""
        for tid, host in hosts.items():
            text = _ask(tid, *topic)
            code = text and _ask(tid, f"folder-code {folder}", _mark(folder))
            if int(code or 0) == _reasons.FOLDER_NOT_COMPARED:
                inventory = inventory or _ask(lib.mytid(), f"inventory {folder}", *sys.argv[1:])
                text = _ask(tid, *topic, inventory) or text
            if text and f"{host} {folder} {text}" not in _logs.told:
                _logs.told |= {f"{host} {folder} {text}", f"{host} {folder}"}
                found.setdefault(text, []).append(host)
    line = ". ".join(f"{', '.join(names)}: {text}" for text, names in found.items())
    return line and f"{line}. {origin.folder_remedy}"
