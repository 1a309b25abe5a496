# SPDX-License-Identifier: BSD-3-Clause
"""The client's side of _worker/_in_job.py."""
import os
import pickle
from collections.abc import Iterable
from contextlib import suppress

from .._api import _protocol as p
from .._base import _folder, _host_marks
from .._base._folder_service import HOST, Options, Service, is_waived, pairs
from .._deploy._installer import is_local
from .._worker._in_job import REMEDY, Inputs
from .._worker._origin import JobFiles
from .._worker._outside import OutsideUse, judge, mark_of
from .._worker._uses import READ
from ._store import Result


def _names_in(folder: str) -> frozenset[str]:
    with suppress(OSError):
        return frozenset(os.listdir(folder)) - {"__pycache__"}
    return frozenset()


def describe(folder: str, job: str) -> JobFiles:
    """Proves now which hosts share the directory, since that needs this computer."""
    hosts = [row.hi_name for row in _host_marks.usable(job)]
    service = Service(None, Options(folder))
    try:
        proved = pairs(service.ask("share", *(h for h in hosts if not is_local(h))), HOST)
    finally:
        service.abandon()
    home, address = os.path.expanduser("~"), service.variable.partition(b" ")[2]
    return JobFiles(os.fsencode(_folder.VARIABLE) + b"=0 " + address,
                    frozenset([*filter(is_local, hosts), *(host for host, _ in proved)]),
                    _names_in(service.folder), home,
                    frozenset(name for name in _names_in(home) if not name.startswith(".")))


def _inputs_of(result: Result) -> Inputs:
    _, has_succeeded, parts = result
    data = parts[0][p.RESULT_HEAD.size:] if has_succeeded and parts else b""
    return Inputs(*pickle.loads(data)) if data else Inputs({}, [], [])


class OutsideFiles:
    """A worker reports a use only once, so a wrong one spoils all later results."""

    def __init__(self, per_host: Iterable[str]) -> None:
        self.problem = ""
        self._per_host = per_host
        self._changed: set[str] = set()  # by calls, perhaps on a shared disk

    def add(self, result: Result) -> None:
        _, changed, outside = _inputs_of(result)
        self._changed.update(changed)
        for use in map(OutsideUse._make, outside):
            if (self.problem or is_waived(use.path, self._per_host) or
                    (use.kind == READ and use.path in self._changed)):
                continue
            if deed := judge(use):
                self.problem = (f"a call has {deed} {use.path} on {use.host}, which does not share "
                                f"that file with you; {REMEDY}")


class StoredInputs:
    """The files that the calls of earlier runs have read."""

    def __init__(self) -> None:
        self._read: dict[int, dict[str, object]] = {}  # by item
        self._changed: set[str] = set()  # by calls, so they are no inputs

    def add(self, result: Result) -> None:
        read, changed, _ = _inputs_of(result)
        self._changed.update(changed)
        if read:
            self._read[result[0]] = read

    def changed_for(self, numbers: range) -> set[str]:
        """A file that is gone does not count, so that the results can still be collected."""
        return {os.path.relpath(path) if _folder.lies_in(path, os.getcwd()) else path
                for number in numbers for path, mark in self._read.get(number, {}).items()
                if path not in self._changed and mark_of(path) not in (None, mark)}
