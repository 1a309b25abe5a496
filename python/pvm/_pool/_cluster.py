# SPDX-License-Identifier: BSD-3-Clause
"""An executor's dealings with a host that has slurm=.

The executor states its demand twice a second (src/common/wire/demand.h), and its pool gets a worker
for each place that Slurm has granted. Workers that stay idle end, which returns their nodes.
"""
import math
import random
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING

from .. import errors
from .._base import _session
from ._pool import Host, State, Worker, may_run_on

if TYPE_CHECKING:
    from ._engine import Engine

PAUSE_S = 0.5
IDLE_S = 10
SLACK_S = 6  # between the grant of a node and the start of its workers
LAST_S, LAST_PAUSE_S = 30, 5  # before the time limit, the engine hears of it that often
CALLS_MAX = 4096  # that are counted


class Cluster:
    def __init__(self, engine: "Engine", host: Host, tid: int) -> None:
        self._engine, self._pool, self._host, self._tid = engine, engine.pool, host, tid
        self.key = random.SystemRandom().getrandbits(31) | 1 << 31
        self.queue = ""  # the place of a request, in words
        self._due_at = 0.0  # of the next demand
        self._remind_at = 0.0  # of the time limit
        self._problem = ""  # that leaves the host out
        self._waiting = self._results = 0
        self._rested: set[Worker] = set()  # they have been without a call
        self._ends_at: dict[Worker, float] = {}  # by the time limit
        self._seen: dict[Worker, tuple[int, float]] = {}  # its results, and when it was last in use

    def advance(self) -> float:
        """For the receiver. Returns how long that may sleep."""
        if self._due_at <= (now := time.monotonic()):
            self._due_at = math.inf
            self._engine.request(self.state_demand)
        if self.queue and not self._host.workers:
            self._engine.warn_once(self, self.queue)
        return self._due_at - now

    def _count_jobs(self) -> int:
        pool, host = self._pool, self._host
        waiting = (call for call in pool.calls.values()
                   if may_run_on(call, host.name) and not pool.queue.worker_of(call.number))
        jobs = self._waiting = len([*islice(waiting, CALLS_MAX * host.takes_calls())])
        if jobs:
            jobs += len([*filter(pool.queue.running_on, host.workers)])
        if limit := pool.max_workers:
            others = sum(other.cpus for other in pool.hosts.values() if other is not host)
            jobs = min(jobs, limit, max(limit - others, len(host.bound)))
        return jobs

    def state_demand(self, _: object, lapse_s: int = 0) -> Callable[[], None]:
        """A request of the engine. With `lapse_s` it only ends the demand."""
        with self._engine.lock:
            jobs = self._count_jobs()
        cpus, gpus, memory_bytes = (self._engine.origin.needs or (0, 0, 0))[:3]
        facts = {"places": self._host.cpus}
        with suppress(errors.Error):
            facts = _session.inquire(
                f"demand {self.key} {jobs} {CALLS_MAX} {cpus or 1} {int(gpus * 1e6)} "
                f"{math.ceil(memory_bytes / 2**20)} 0 0", self._tid, lapse_s)[0]
        return partial(self._take_answer, **facts)

    def _take_answer(self, places: int = 0, life: int = 0, queue: str = "", refusal: str = "",
                     **_: object) -> None:
        pool, host, now = self._pool, self._host, time.monotonic()
        self._due_at = now + PAUSE_S
        self.queue = queue and f"waiting for {host.name}: {queue}"
        if host.cluster is not self:  # it has left
            return
        if refusal := refusal or self._problem:
            pool.leave_out(host, f"{host.name}: {refusal}")
        self._ends_at = {worker: self._ends_at.get(worker, now + life - SLACK_S)
                         for worker in host.workers.values()}
        if now >= max(min(self._ends_at.values(), default=math.inf) - LAST_S, self._remind_at):
            self._remind_at = now + LAST_PAUSE_S
            self._engine.before_time_limit(host.name)
        is_wanted = self._waiting > 0
        seen, self._seen = self._seen, {}
        for worker in host.active():
            results, used_at = seen.get(worker, (0, now))
            self._results += worker.results - results
            if not (is_busy := pool.queue.running_on(worker.tid)) and worker.state is State.READY:
                self._rested.add(worker)
            if is_wanted or is_busy or results != worker.results:
                used_at = now
            self._seen[worker] = worker.results, used_at
            if now > used_at + IDLE_S:
                pool.retire(worker.tid)
        pool.set_cpus(
            {host.name: places if is_wanted else min(places, len(host.active()) + host.spawning)})

    def take_end(self, worker: Worker) -> None:
        """The end of an allocation uses up no retry, but a call that has had all of it fails."""
        if time.monotonic() < self._ends_at.get(worker, math.inf):
            return
        with self._engine.lock:
            self._pool.release(worker)
            self._host.cpus = max(self._host.cpus - 1, 0)
            call = self._pool.call_of(worker.tid)
            if not call or worker.results or worker in self._rested:
                return
            problem = (f"{call.title} needs longer than an allocation lasts; raise time= of "
                       f"{self._host.name}")
            if not self._results:
                self._problem = problem
        self._engine.withdraw(call, errors.WorkerLost(problem, "submit"))
