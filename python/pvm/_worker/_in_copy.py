# SPDX-License-Identifier: BSD-3-Clause
"""Tells the client, ahead of each result, what the call has done with files on a host that lacks
some of the user's. Most calls have nothing to tell. _copies/_settling.py is the other side."""
import os
from contextlib import suppress

from .. import _core, lib
from .._api import _protocol as p
from .._base import _folder
from .._base._folder import unrecorded
from .._base._locks import Lock
from ._runner import Runner
from ._uses import (ANY, CHANGE, HELD, LISTING, MISS, READ, Audited, Changes, Recorded, Uses,
                    holds_files, mapped_files)


class InCopy:
    _is_overdue = False  # the service has not heard of what a running call has done

    def __init__(self, runner: Runner, host: str, is_waived: bool) -> None:
        """With `is_waived` no use of a file is judged."""
        self._runner, self._host, self._top = runner, host, _folder.top()
        self._host_tid = lib.tidtohost(lib.mytid())
        self._is_copy = _folder.COPY in os.environ
        self._is_recorded = _core.open_record()
        self._source: Recorded | Audited | None = None
        if self._is_recorded:
            self._source = Recorded()
        elif self._is_copy and not is_waived:
            self._source = Audited(self._top, sees_looks=True)
        self._lock = Lock()  # a long call is looked at from another thread
        self._judged: set[str] = set()  # the misses and listings that the service has seen
        self._changes: Changes | None = None
        self._holds_files, self._mapped = False, list[str]()
        self.watch_anew()

    @unrecorded
    def watch_anew(self) -> None:
        """The copy equals the user's directory."""
        self._judged.clear()
        if self._is_copy:
            self._changes = Changes(self._top)
            self._runner.importer.is_written = self._changes.is_written

    def begin(self) -> None:
        if self._source:
            self._source.begin()

    def take_inputs(self, has_succeeded: bool) -> bytes:
        """Only a job keeps them."""
        return b""

    def _needs_judge(self, uses: Uses) -> bool:
        new = {name for name, kinds in uses.items()
               if name[0] != "/" and kinds & (MISS | LISTING)} - self._judged
        self._judged |= new
        return self._is_recorded and (bool(new) or any(name[0] == "/" for name in uses))

    def _describe(self, uses: Uses) -> tuple[p.Reads, p.Listings]:
        """A file that the call has written counts only if it has read the old contents."""
        reads: p.Reads = {}
        listings: p.Listings = {}
        for name, kinds in uses.items() if self._is_copy else ():
            path = os.path.join(self._top, name)
            if name[0] == "/":
                continue
            if kinds & LISTING:
                listings[os.path.dirname(name)] = None
                with suppress(OSError):
                    listings[os.path.dirname(name)] = os.listdir(path)
            elif kinds & READ or kinds & (ANY | CHANGE | HELD) == ANY:
                reads[name] = _folder.version_of(path)
        return reads, listings

    def _find_written(self, uses: Uses) -> list[str]:
        if not self._changes:
            return []
        paths = self._changes.take().union(self._mapped)
        if paths or any(kinds & HELD for kinds in uses.values()) or (
                self._holds_files and not self._is_recorded):
            self._mapped, self._holds_files = mapped_files(), holds_files()
        return [path[len(self._top) + 1:] for path in paths.union(self._mapped)]

    @unrecorded
    def report(self, number: int, has_ended: bool = True) -> None:
        """On the call `number`. While that runs, only the client's own judgement is asked for, so
        that a call which waits for a file does not hang."""
        with self._lock:
            self._report(number, has_ended)

    def _report(self, number: int, has_ended: bool) -> None:
        uses = self._source.take() if self._source else {}
        written = self._find_written(uses)
        if not (uses or written or self._is_overdue):
            return
        needs_service = self._needs_judge(uses) or bool(written) or self._is_overdue
        self._is_overdue = needs_service and not has_ended
        reads, listings = self._describe(uses)
        if reads or listings or written or needs_service and has_ended:
            self._runner.channel.tell(p.USED, p.Used(
                self._host, self._host_tid, number, reads, listings, written,
                needs_service and has_ended, self._holds_files or bool(self._mapped),
                self._is_recorded))
