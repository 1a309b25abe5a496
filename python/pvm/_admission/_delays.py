# SPDX-License-Identifier: BSD-3-Clause
"""A pool's rules for workers that the other users of their hosts delay.

A delayed worker is paused or stays parked, and the calls go to the others. A host is *busy* once
all its workers have been delayed for a while; max_workers then prefers other hosts. A shortage is
only advice: the pool overrules it if no other host works on such calls.

The engine's receiver calls all this, with the lock.
"""
import math
import time
from collections.abc import Callable
from concurrent.futures import CancelledError
from itertools import takewhile
from typing import TYPE_CHECKING

from .. import _core
from .._api import _protocol as p
from .._api._protocol import Delay
from ._gpu_health import Group

if TYPE_CHECKING:
    from .._pool._engine import Engine
    from .._pool._records import Host, Worker

REVIEW_S = 0.2
BUSY_S = 3  # after which workers leave a host, and the user learns why no call starts
ELSEWHERE_S = 2  # for an actor or a special worker to try the other hosts in a shortage
REVISIT_S = 30  # after which stalled workers try the hosts again that they have left
EXPLAINED_HOSTS_MAX = 3


def _is_stalled(host: "Host") -> bool:
    return bool(host.workers) and all(
        Delay.THRESHOLD in worker.delays or Delay.SHORTAGE in worker.delays
        for worker in host.workers.values())


class Delays:
    def __init__(self, engine: "Engine") -> None:
        self._engine, self._pool = engine, engine.pool
        self.is_due = False  # advance()
        self._groups: dict[tuple[Host, object], Group] = {}
        self._stalled_since: dict[Host, float] = {}
        self._short_since: dict[Host, float] = {}  # of its first shortage
        self._moved_at: dict[Host, float] = {}  # when its special workers last had to leave
        self._idle_since = math.inf  # calls wait, and none runs
        self._review_at = 0.0
        self._told: set[str] = set()

    def warn(self, text: str, topic: str = "") -> None:
        if (topic := topic or text) not in self._told:
            self._told.add(topic)
            self._engine.post(self._engine.notify_once, text, text)

    def explain(self) -> str:
        """Empty unless calls wait while workers are delayed."""
        pool = self._pool
        causes = {worker.host.name: cause for worker in pool.workers.values()
                  for cause in worker.delays.values()}
        if not causes or len(pool.calls) <= self._count_running():
            return ""
        parts = [f"on {name} {cause}" for name, cause in causes.items()]
        if len(parts) > EXPLAINED_HOSTS_MAX:
            parts[EXPLAINED_HOSTS_MAX:] = [f"in all, {len(parts)} hosts are busy"]
        return "next calls wait: " + "; ".join(parts)

    def _count_running(self) -> int:
        return len([tid for tid in self._pool.workers if self._pool.queue.running_on(tid)])

    # ---- events ----

    def take(self, worker: "Worker", delay: Delay, cause: str) -> None:
        self.is_due = True
        self._pool.delay(worker, delay, cause)
        if cause and delay is Delay.FILLED:
            self.warn(f"{worker.host.name}: {cause}, so no call starts there for now; if a call "
                      "needs only a part of a GPU's memory, give the executor gpu_memory=")
        elif cause and delay is Delay.SHORTAGE:
            self._short_since.setdefault(worker.host, time.monotonic())

    def take_unfit(self, worker: "Worker", problem: str) -> None:
        self._pool.leave_out(worker.host, f"{worker.host.name} gets no calls: {problem}")

    def _group_of(self, worker: "Worker") -> Group:
        if (key := (worker.host, worker.needs)) not in self._groups:
            self._groups[key] = Group(self._engine, *key)
        self.is_due = True
        return self._groups[key]

    def take_gpus(self, worker: "Worker", gpus: str) -> None:
        worker.gpus = gpus
        self._group_of(worker).review()

    def take_outcome(self, worker: "Worker", has_succeeded: bool) -> None:
        group = self._group_of(worker)
        group.take(worker, has_succeeded)
        group.review()

    def take_retry(self, tid: int, number: int) -> None:
        """The call is back in the queue."""
        if (worker := self._pool.workers.get(tid)) and worker.gpus:
            group = self._group_of(worker)
            group.await_retry(worker, number)
            group.review()
            self._engine.wake()

    # ---- the review ----

    def advance(self) -> float:
        """Returns the seconds until it is due again."""
        pool, now = self._pool, time.monotonic()
        for group in self._groups.values():
            group.review()
        pool.dispatch()
        if now < self._review_at:
            return self._review_at - now
        self._review_at = now + REVIEW_S
        self._mark_busy_hosts(now)
        for worker in list(pool.workers.values()):
            if Delay.SHORTAGE in worker.delays and not self._has_better_host(worker, now):
                self._overrule(worker)
        self._drop_cancelled()
        self._tell_wait(now)
        self.is_due = any(worker.delays for worker in pool.workers.values())
        return REVIEW_S if self.is_due else math.inf

    def _mark_busy_hosts(self, now: float) -> None:
        pool = self._pool
        hosts = [host for host in pool.hosts.values() if host.takes_calls()]
        stalled = self._stalled_since = {host: self._stalled_since.get(host, now) for host in hosts
                                         if pool.calls and _is_stalled(host)}
        revisits = now >= max(stalled.values(), default=now) + REVISIT_S
        for host in hosts:
            if host not in stalled:
                if host.workers:
                    host.is_busy = False
                elif host.is_busy and revisits and not host.spawning:
                    pool.set_busy(host, False)
            elif now >= stalled[host] + BUSY_S or host.is_parked():
                if not host.is_busy:
                    pool.set_busy(host, True)
                if pool.max_workers and not all(other.is_busy for other in hosts):
                    self._move_specials(host, now)

    def _move_specials(self, host: "Host", now: float) -> None:
        """Their successors come back if no other host fits them, so this is tried seldom."""
        if now >= self._moved_at.get(host, -math.inf) + REVISIT_S:
            for worker in [worker for worker in host.specials if worker.tid]:
                self._moved_at[host] = now
                self._pool.retire(worker.tid)

    def _has_better_host(self, worker: "Worker", now: float) -> bool:
        """An idle worker elsewhere shows that the waiting calls cannot go there."""
        pool, own = self._pool, worker.host
        others = [host for host in pool.hosts.values() if host is not own and host.takes_calls()]
        if others and now < self._short_since[own] + ELSEWHERE_S:
            return True
        if own.bound:
            return False
        return any(host.spawning for host in others) or any(
            other.needs == worker.needs and Delay.SHORTAGE not in other.delays and
            not other.is_overruled and (pool.queue.running_on(other.tid) or other.is_coming())
            for host in others for other in host.workers.values())

    def _overrule(self, worker: "Worker") -> None:
        worker.is_overruled = True
        self.warn(f"{worker.host.name}: {worker.delays.pop(Delay.SHORTAGE)}; no host has more "
                  "room, so calls start all the same, and may run out of memory", "shortage")
        self._engine.channel.send(worker.tid, p.OVERRULE)

    def _drop_cancelled(self) -> None:
        """The pool drops a cancelled call only in its turn, and a shutdown would wait for that."""
        for call in takewhile(lambda call: call.cancelled(), self._pool.calls.values()):
            self._engine.post(self._engine.withdraw, call, CancelledError())

    def _tell_wait(self, now: float) -> None:
        reason = "" if self._count_running() else self.explain()
        self._idle_since = min(self._idle_since, now) if reason else math.inf
        if now >= self._idle_since + BUSY_S * int(_core.setting("PVM_PATIENCE")):
            self.warn(f"the {reason}", "wait")


# A worker's messages. Each function gets the worker, and the fields of the message.
DELAY_EVENTS: dict[int, Callable[..., None]] = {
    p.DELAYED: Delays.take,
    p.UNFIT: Delays.take_unfit,
    p.HAS_GPUS: Delays.take_gpus,
    p.GPU_OUTCOME: Delays.take_outcome,
}
