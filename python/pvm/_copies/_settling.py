# SPDX-License-Identifier: BSD-3-Clause
"""Holds back a worker's results until its use of files is judged, and its files have come home.

A worker sends USED ahead of the result that it concerns. If that needs the service, the worker's
messages wait here, while the requester has the service `settle` the host. One request serves all
workers that have come to wait meanwhile. Unless a comment says otherwise, a method runs in the
receiver, without the engine's lock.
"""
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from .. import errors
from .._api import _protocol as p
from .._pool._records import Worker
from .._pool._verdicts import UnfitHost
from ..messages import Message
from ._copies import Copies, Outcome

if TYPE_CHECKING:
    from ._folder_engine import FolderEngine

# A worker waits for the answers to these, or they have no place in the order of its results.
_PASSING_TAGS = {p.WANT, p.WANT_DATA, p.TEXT, p.RECORD, p.SOUGHT, p.USED, p.SPAWNED}


class _Report(NamedTuple):
    worker: Worker
    used: p.Used
    submit_ns: int


class _Held:
    """Of one worker."""

    def __init__(self) -> None:
        self.entries: list[Message | _Report] = []  # each report holds back the later ones
        self.end: Callable[[], None] | None = None  # if the worker has ended meanwhile


class Settling:
    def __init__(self, engine: "FolderEngine") -> None:
        self._engine = engine
        self.held: dict[int, _Held] = {}  # by worker
        self._waiting: list[_Report] = []
        self._is_asking = False
        self.failures: dict[int, BaseException] = {}  # calls that fail when their result comes

    def forget(self) -> None:
        """All workers are lost."""
        self.held, self._waiting, self._is_asking = {}, [], False

    def take_report(self, worker: Worker, used: p.Used) -> None:
        engine, copies = self._engine, self._engine.copies
        assert copies
        if used.host != worker.host.name:  # of an executor within that worker's call
            used = used._replace(number=engine.pool.queue.running_on(worker.tid))
        call = engine.pool.calls.get(used.number)
        report = _Report(worker, used, call.submit_ns if call else engine.began_ns)
        if not (used.needs_service or self._is_asking or copies.find_stale(used, report.submit_ns)):
            return
        self.held.setdefault(worker.tid, _Held()).entries.append(report)
        self._waiting.append(report)
        self._ask()

    def hold(self, message: Message) -> bool:
        """True if it has taken the message."""
        if message._source not in self.held or message.tag in _PASSING_TAGS:
            return False
        if message.tag == p.RESULT:
            self._engine.interrupts.time_limits.pop(message._source, None)
        self.held[message._source].entries.append(message)
        return True

    def _ask(self) -> None:
        if self._waiting and not self._is_asking:
            self._is_asking, reports, self._waiting = True, self._waiting, []
            self._engine.request(self._settle, self._engine.copies, reports)

    def _settle(self, channel: p.Channel, copies: Copies, reports: list[_Report]) -> None:
        """In the requester."""
        outcomes = copies.settle([(report.used, report.submit_ns) for report in reports])
        self._engine.post(self._take_outcomes, channel, reports, outcomes)

    def _take_outcomes(self, channel: p.Channel, reports: list[_Report],
                       outcomes: dict[str, Outcome]) -> None:
        if channel is not self._engine.channel:
            return
        self._is_asking = False
        for worker, used, _ in reports:
            if (outcome := outcomes.get(used.host)) and worker.tid in self._engine.pool.workers:
                self._apply(worker, used, outcome)
        done = set(map(id, reports))
        for tid in {report.worker.tid for report in reports}:
            self._release(tid, done)
        self._ask()

    def _begun_on(self, worker: Worker) -> list[int]:
        held = self.held.get(worker.tid, _Held()).entries
        numbers = [p.RESULT_HEAD.unpack_from(entry._parts[0])[0] for entry in held
                   if not isinstance(entry, _Report) and entry.tag == p.RESULT]
        return [self._engine.pool.queue.running_on(worker.tid), *numbers]

    def _apply(self, worker: Worker, used: p.Used, outcome: Outcome) -> None:
        engine = self._engine
        is_nested = used.host != worker.host.name
        if outcome.is_lost and not is_nested:
            engine.verdicts.rejected.add(worker.tid)  # its end follows, and counts as a loss
            with engine.lock:
                engine.interrupts.kill(worker.tid)
        elif outcome.unfit and not is_nested:
            with engine.lock:
                for each in list(worker.host.workers.values()):
                    if each.tid not in engine.verdicts.rejected:
                        engine.verdicts.reject(each, outcome.unfit, self._begun_on(each),
                                               outcome.is_discarded)
        elif used.number in engine.pool.calls:
            kind = UnfitHost if outcome.unfit else errors.Error
            self.failures[used.number] = kind(outcome.unfit or outcome.failure, "submit")
        elif engine.copies:
            engine.copies.note_failure(engine, outcome.unfit or outcome.failure)

    def _release(self, tid: int, done: set[int]) -> None:
        if not (held := self.held.get(tid)):
            return
        count = next((index for index, entry in enumerate(held.entries)
                      if isinstance(entry, _Report) and id(entry) not in done), len(held.entries))
        free, held.entries = held.entries[:count], held.entries[count:]
        if not held.entries:
            del self.held[tid]
        self._engine.handle_judged([entry for entry in free if not isinstance(entry, _Report)])
        if held.end and not held.entries:
            held.end()

    def defer_end(self, tid: int, end: Callable[..., None], *arguments: object) -> None:
        if tid in self.held:
            self.held[tid].end = partial(end, *arguments)
        else:
            end(*arguments)
