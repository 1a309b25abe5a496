# SPDX-License-Identifier: BSD-3-Clause
"""Takes the calls from a host that would compute something else than the client's computer.

Such a host is left out. Nothing that a *rejected* worker sends counts any more, and its calls run
elsewhere without using a retry. A call fails only if it has begun and may not be repeated, or if no
host is left for it. All methods need the engine's lock.
"""
from collections.abc import Collection
from typing import TYPE_CHECKING

from .. import errors
from .._api import _protocol as p
from ._records import Host, State, Worker

if TYPE_CHECKING:
    from ._engine import Engine

VOID_TAGS = {p.RESULT, p.CUT, p.OFFER, p.FAILED, p.READY, p.LACKS, p.RETURNED, p.OUTDATED,
             p.MISSING}


class UnfitHost(errors.HostLost):
    """A call has run on a host that lacks the user's files or packages, and is not repeated."""


class Verdicts:
    def __init__(self, engine: "Engine") -> None:
        self._engine = engine
        self.rejected: set[int] = set()  # workers

    def leave_out(self, host: Host, problem: str) -> None:
        if not host.problem:
            host.is_rejected = True
            self._engine.pool.leave_out(host, problem)

    def reject(self, worker: Worker, problem: str, begun: Collection[int],
               may_repeat: bool = True) -> None:
        """`begun` are the numbers of its calls whose function has started."""
        engine, pool = self._engine, self._engine.pool
        self.rejected.add(worker.tid)
        if worker.state is not State.ENDING:
            pool.abort(worker)
        for call in filter(None, map(pool.calls.get, begun)):
            if not (may_repeat and call.options.retries) and pool.withdraw(call.number):
                remedy = ". With retries=0 it is not repeated elsewhere" if may_repeat else ""
                engine.fail_later(call, UnfitHost(problem + remedy, "submit"), worker.host.name)
        self.leave_out(worker.host, problem)

    def take_unfit(self, tid: int, problem: str, has_begun: bool) -> None:
        pool = self._engine.pool
        self.reject(pool.workers[tid], problem, [pool.queue.running_on(tid)] if has_begun else [])
