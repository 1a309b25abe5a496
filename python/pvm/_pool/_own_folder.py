# SPDX-License-Identifier: BSD-3-Clause
"""Has the daemons compare the client's folder with that of each host: the topics
`folder` and `inventory` of pvm_inquire(3)."""
import os
import sys
from contextlib import suppress

from .. import errors, lib
from .._base import _logs, _memory

_SEPARATOR = "\x1f"
_REMEDY = ("So calls may read other files than yours, and the files that they write do not come "
           "back; if they use files, give copy_folder=True")
_told: set[tuple[str, str, str]] = set()


def _mark(folder: str) -> str:
    status = os.stat(folder)
    return f"{status.st_ino}:{status.st_dev}:{_memory.boot_id()}"


def _ask(tid: int, *words: str) -> str:
    with suppress(errors.Error, ValueError):  # an older daemon, or a name that is not UTF-8
        return lib.inquire(_SEPARATOR.join(words), lib.tidtohost(tid), 0)
    return ""


class OwnFolders:
    def __init__(self, folder: str) -> None:
        """`folder` is empty in a job's leader, whose computer need not be the user's."""
        self._folder = folder
        self._compared: set[str] = set()

    def explain(self, host: str, hosts: dict[int, str]) -> str:
        """If `host` does not share the folder: one warning for all such `hosts`, but for those of
        which this process has warned."""
        if host in self._compared:
            return ""
        found: dict[str, list[str]] = {}
        with suppress(OSError):
            topic, inventory = (f"folder {self._folder}", _mark(self._folder)), ""
            for tid, name in sorted(hosts.copy().items(), key=lambda pair: pair[1] != host):
                if name in self._compared:
                    continue
                self._compared.add(name)
                if not (text := _ask(tid, *topic)):
                    if name == host:
                        break
                    continue
                if not inventory:
                    inventory = _ask(lib.mytid(), f"inventory {self._folder}", *sys.argv[1:])
                text = _ask(tid, *topic, inventory) or text
                if (name, text, self._folder) not in _told:
                    _told.add((name, text, self._folder))
                    _logs.told.add(f"{name} {self._folder}")
                    found.setdefault(text, []).append(name)
        return "".join(f"{', '.join(names)}: {text}. " for text, names in found.items()) + (
            _REMEDY if found else "")
