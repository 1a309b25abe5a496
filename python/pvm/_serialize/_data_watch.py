# SPDX-License-Identifier: BSD-3-Clause
"""Notes the edits to the client's data files in folders of which other hosts have copies.

Each call looks at the files, unless calls are so dense that the looks would take more than SHARE of
all time.
"""
import os
from collections import deque
from contextlib import suppress
from time import monotonic, time_ns

from .._base._locks import Lock

FILES_MAX = 10_000  # of a package
SHARE = 0.05
PAUSE_MAX_S = 1.0  # between two looks; the share of as much idle time may be saved up
FOLDER_S, FILE_S = 20e-6, 5e-6  # the costs of a look
TICK_NS = 20_000_000  # so soon after a write, another may leave the file's time as it is

Files = dict[str, tuple[int, int]]  # size and nanosecond of the last change, by relative path


def files_in(folder: str) -> Files:
    files: Files = {}
    waiting, seen = deque([""]), set[tuple[int, int]]()
    while waiting and len(files) + len(seen) < FILES_MAX:
        inner = waiting.popleft()
        with suppress(OSError), os.scandir(os.path.join(folder, inner)) as entries:
            for entry in entries:
                if entry.name.startswith(".") or entry.name == "__pycache__":
                    continue
                with suppress(OSError):
                    status = entry.stat()
                    if entry.is_file():
                        files[inner + entry.name] = status.st_size, status.st_mtime_ns
                    elif entry.is_dir() and (status.st_dev, status.st_ino) not in seen:
                        seen.add((status.st_dev, status.st_ino))
                        waiting.append(f"{inner}{entry.name}/")
    return files


def data_in(folder: str) -> Files:
    return {name: facts for name, facts in files_in(folder).items()
            if not name.endswith((".py", ".pyc", ".ipynb"))}


def pay_for_look(paid_until_s: float, pause_s: float) -> float:
    """The moment from which the next look is due. `pause_s` is the cost divided by the share."""
    now = monotonic()
    return min(max(paid_until_s, now - PAUSE_MAX_S) + pause_s, now + PAUSE_MAX_S)


class _Folder:
    def __init__(self) -> None:
        self.files: Files = {}
        self.unsettled: set[str] = set()
        self.edits: dict[str, int] = {}  # the serial number of each file's last edit

    def look(self, path: str) -> set[str]:
        """Returns the names that may have changed."""
        began_ns, files = time_ns(), data_in(path)
        names = {name for name, _ in files.items() ^ self.files.items()} | self.unsettled
        self.files = files
        self.unsettled = {name for name in names & files.keys()
                          if abs(files[name][1] - began_ns) < TICK_NS}
        return names


class DataWatch:
    def __init__(self) -> None:
        self._serial, self.due_s = 0, 0.0
        self._folders: dict[str, _Folder] = {}
        self._lock = Lock()

    def add(self, path: str) -> int:
        """Returns the serial number for edits()."""
        with self._lock:
            if path not in self._folders:
                self._folders[path] = folder = _Folder()
                folder.look(path)
            return self._serial

    def edits(self, path: str, since: int) -> tuple[int, list[str]]:
        """The next serial number, and the files that were written, made or removed."""
        with self._lock:
            edits = self._folders[path].edits
            return self._serial, sorted(name for name in edits if edits[name] > since)

    def look(self, is_in_doubt: bool, *_: object) -> bool:
        """True if it has found an edit."""
        if monotonic() < self.due_s and not is_in_doubt:
            return False
        with self._lock:
            serial, cost_s = self._serial + 1, 0.0
            for path, folder in self._folders.items():
                for name in folder.look(path):
                    folder.edits[name] = self._serial = serial
                cost_s += FOLDER_S + len(folder.files) * FILE_S
            self.due_s = pay_for_look(self.due_s, cost_s / SHARE)
            return self._serial == serial
