# SPDX-License-Identifier: BSD-3-Clause
"""Takes the calls from a host that would compute something else than the client's computer.

Such a host is left out. Nothing that a *rejected* worker sends counts any more, and its calls run
elsewhere without using a retry. A call fails only if it has begun and may not be repeated, or if no
host is left for it. All methods need the engine's lock.
"""
from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

from .. import errors
from .._api import _protocol as p
from ._pool import Pool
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


class MissingPackages:
    """Leaves out hosts that lack a package, which fail at once and so would get most calls.

    A worker whose call cannot import a module reports that and waits for a verdict. The workers of
    the other hosts are asked for the module. If one has it, the host is left out and the call
    runs elsewhere; if none has, the error is the call's own. This has no I/O.
    """

    def __init__(self, pool: Pool, send: Callable[[int, int, object], None],
                 advise: Callable[[str], str]) -> None:
        """advise(host) gives a further remedy, or ""."""
        self._pool, self._send, self._advise = pool, send, advise
        self.waiting: dict[Worker, str] = {}
        self._has: dict[tuple[Host, str], bool] = {}
        self._asked: set[tuple[Worker, str]] = set()

    def report(self, tid: int, module: str) -> None:
        worker = self._pool.workers[tid]
        self._has[worker.host, module] = False
        self.waiting[worker] = module

    def answer(self, tid: int, module: str, has_it: bool) -> None:
        self._has.setdefault((self._pool.workers[tid].host, module), has_it)

    def settle(self) -> None:
        """Call it after events, while a worker is waiting."""
        for worker, module in list(self.waiting.items()):
            if worker.state is State.ENDING or self._decide(worker, module):
                del self.waiting[worker]
        if not self.waiting:
            self._asked.clear()

    def _decide(self, worker: Worker, module: str) -> bool:
        call = self._pool.call_of(worker.tid)
        others = [host for host in self._pool.hosts.values()
                  if host.wanted() and host is not worker.host and not host.is_parked() and
                  (not (call and call.host) or host.name in call.hosts)]
        owner = next((host for host in others if self._has.get((host, module))), None)
        if not owner and (unknown := [host for host in others if (host, module) not in self._has]):
            self._ask(unknown, module)
            return False
        runs_again = owner is not None and (call is None or call.options.retries > 0)
        self._send(worker.tid, p.VERDICT, runs_again)
        if runs_again and not (call and call.flags & p.CHUNK):  # a lost chunk spreads its items
            self._pool.release(worker)
        if owner:
            name = worker.host.name
            self._pool.leave_out(worker.host, f"{name} lacks the module {module!r}, which "
                                 f"{owner.name} has; install it there or leave {name} out" +
                                 self._advise(name))
        return True

    def _ask(self, hosts: list[Host], module: str) -> None:
        """Any worker may be the first that can answer. An initializer may yet add to the path."""
        for worker in (worker for host in hosts for worker in host.workers.values()):
            if (worker.state is not State.STARTING or worker in self.waiting) and (
                    (worker, module) not in self._asked):
                self._asked.add((worker, module))
                self._send(worker.tid, p.SEEK, module)
