# SPDX-License-Identifier: BSD-3-Clause
"""An executor's dealings with a host that has slurm=.

The executor states its demand twice a second (src/common/wire/demand.h), and its pool gets a worker
for each place that Slurm has granted. Workers that stay idle end, which returns their nodes.
The rules for that, and for the end of an allocation, are those of src/batch/jobs/tenure.h.

A demand has one size. So each kind of special calls (_mixed_pool.py) has a demand of its own.

An actor holds its node until it ends. Values hold it until the client has fetched them, or, if the
client has no room, until the program drops them.
"""
import math
import random
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from .. import _core, errors
from .._base import _session
from .._base._launch import Taken
from .._objects import _object_server
from .._worker._needs import Needs
from . import _loop
from ._call import Call
from ._pool import Pool, may_run_on
from ._records import Host, State, Worker

if TYPE_CHECKING:
    from ._engine import Engine

PAUSE_S = 0.5
LAST_S, LAST_PAUSE_S = 30, 5  # before the time limit, the engine hears of it that often
CALLS_MAX = 4096  # that are counted


class _Seen:
    """A worker, as it was at the last answer."""

    def __init__(self, life_s: int, now: float) -> None:
        self.tenure = _core.Tenure(life_s, now)
        self.results = self.running = 0
        self.running_since = now


class Cluster:
    def __init__(self, engine: "Engine", host: Host, tid: int, size: int,
                 needs: Needs | None = None) -> None:
        """With `needs` it is one of the `specials` of the host's Cluster."""
        self._engine, self._pool, self._host, self._tid = engine, engine.pool, host, tid
        self.key = random.SystemRandom().getrandbits(30) | 1 << 30  # no tid, and a C int
        self.size = size  # of slurm=
        self._needs = needs
        self.specials: dict[Needs, Cluster] = {}
        self.special_jobs: int = 0  # the pool sets this demand of a special one,
        self.places: int = 0  # and reads this answer
        self.queue = ""  # the place of a request, in words
        self._notes: dict[str, str] = {}  # of idle memory and of a process limit, by topic
        self._due_at = 0.0  # of the next demand
        self._remind_at = 0.0  # of the time limit
        self._problem = ""  # that leaves the host out
        self._waiting = self._results = 0
        self._seen: dict[Worker, _Seen] = {}
        self._allocations = WeakKeyDictionary[Call, int]()  # the whole ones that each has had

    def for_needs(self, needs: Needs) -> "Cluster":
        """Begins that demand, unless it exists."""
        if needs not in self.specials:
            self.specials[needs] = Cluster(self._engine, self._host, self._tid, self.size, needs)
        return self.specials[needs]

    def of_workers(self, needs: Needs | None) -> "Cluster":
        return self.specials.get(needs, self) if needs else self

    def _workers(self) -> list[Worker]:
        return [worker for worker in self._host.workers.values() if worker.needs == self._needs]

    def advance(self) -> float:
        """For the receiver. Returns how long that may sleep."""
        if self._due_at <= (now := time.monotonic()):
            self._due_at = math.inf
            self._engine.request(self.state_demand)
        if self.queue and not self._workers():
            self._engine.notify_once((self._host, self._needs), self.queue)
        for topic, note in self._notes.items():
            if note:
                self._engine.notify_once((self._host, topic), f"{self._host.name}: {note}")
        return self._due_at - now

    def _count_jobs(self) -> int:
        pool, host = self._pool, self._host
        if self._needs:
            self._waiting = min(self.special_jobs, CALLS_MAX)
            return self._waiting
        waiting = (call for call in pool.calls.values() if not call.options.needs and
                   may_run_on(call, host.name) and not pool.queue.worker_of(call.number))
        jobs = self._waiting = len([*islice(waiting, CALLS_MAX * host.takes_calls())])
        if jobs:
            jobs += len([worker for worker in host.usual() if pool.queue.running_on(worker.tid)])
        if limit := pool.max_workers:
            others = sum(other.cpus for other in pool.hosts.values()
                         if other is not host and not other.is_login)
            jobs = min(jobs, limit, max(limit - others, len(host.bound)))
        return jobs

    def state_demand(self, _: object, lapse_s: int = 0) -> Callable[[], None]:
        """A request of the engine. With `lapse_s` it only ends the demand."""
        with self._engine.lock:
            jobs = self._count_jobs()
        cpus, gpus, memory_bytes = (self._needs or self._engine.origin.needs or (0, 0, 0))[:3]
        setup = self._engine.setup
        words = _core.demand_words(
            jobs=jobs, most=CALLS_MAX, cpus=cpus or 1, gpu_parts=int(gpus * 1e6),
            mib=math.ceil(memory_bytes / 2**20),
            can_drain=not (setup.is_actor or setup.initializer))
        facts = {"places": self.places if self._needs else self._host.cpus}
        with suppress(errors.Error):
            facts = _session.inquire(f"demand {self.key} {words}", self._tid, lapse_s)[0]
        return partial(self._take_answer, **facts)

    def _take_answer(self, places: int = 0, life: int = 0, queue: str = "", refusal: str = "",
                     memory_note: str = "", drain: str = "", extra_queue: str = "",
                     shortage: str = "", **_: object) -> None:
        pool, host, now = self._pool, self._host, time.monotonic()
        self._due_at = now + PAUSE_S
        self.queue = queue and f"waiting for {host.name}: {explain_full(host) or queue}"
        if queue and extra_queue:
            self.queue += f"; {extra_queue}"
        self._notes = {"memory": memory_note and f"{memory_note}; say what a call needs by memory=",
                       "shortage": shortage}
        if not host.cluster or host.cluster.of_workers(self._needs) is not self:  # it has left
            return
        if (refusal := refusal or self._problem) and self._needs:
            host.refusals[self._needs] = f"{host.name}: {refusal}"
        elif refusal:
            pool.leave_out(host, f"{host.name}: {refusal}")
        self._seen = {worker: self._seen.get(worker) or _Seen(life, now)
                      for worker in self._workers()}
        limit_at = min((seen.tenure.limit() for seen in self._seen.values()), default=math.inf)
        if now >= max(limit_at - LAST_S, self._remind_at):
            self._remind_at = now + LAST_PAUSE_S
            self._engine.before_time_limit(host.name)
            for tid in host.workers:
                _object_server.rescue(tid)
        for worker in host.active(self._needs):
            self._watch(worker, now, f"t{worker.tid:x}" in drain.split())
        if self._needs:
            self.places = places
            if not (self._waiting or self.special_jobs or
                    any(worker.needs == self._needs for worker in host.specials)):
                del host.cluster.specials[self._needs]
                self._engine.request(self.state_demand, 1)
            return
        if not self._waiting:
            places = min(places, len(host.active()) + host.spawning)
        # A node that Slurm takes has no places, but its workers end by themselves.
        pool.set_cpus({host.name: max(places, len(host.active()))})

    def _use_of(self, worker: Worker) -> int:
        if self._pool.queue.running_on(worker.tid) or worker.results != self._seen[worker].results:
            return _core.TENURE_USED
        return _core.TENURE_AWAITED if self._waiting else _core.TENURE_UNUSED

    def _watch(self, worker: Worker, now: float, is_drained: bool) -> None:
        """A worker that `is_drained` is on an extra allocation that is to end."""
        seen = self._seen[worker]
        seen.tenure.note(self._use_of(worker), now)
        self._results += worker.results - seen.results
        seen.results = worker.results
        if seen.running != (running := self._pool.queue.running_on(worker.tid)):
            seen.running, seen.running_since = running, now
        if (is_drained or seen.tenure.is_idle(now)) and _may_end(worker):
            self._pool.retire(worker.tid)

    def take_end(self, worker: Worker, taken: Taken) -> None:
        """Call this before Pool.ended(), which takes the end for a loss unless it is released."""
        now = time.monotonic()
        seen = self._seen.get(worker) or _Seen(0, now)
        with self._engine.lock:
            is_same = seen.running == self._pool.queue.running_on(worker.tid)
            verdict = seen.tenure.judge(taken.cause, taken.is_first,
                                        seen.running_since if is_same else now, now)
            if worker.actor:  # the next worker would lack the object
                verdict = _core.TENURE_LOST
            call = self._pool.call_of(worker.tid)
            if verdict != _core.TENURE_LOST:
                self._pool.release(worker)
                if not self._needs:
                    self._host.cpus = max(self._host.cpus - 1, 0)
        if call and taken.text:
            self._engine.warn_once(taken.text, (
                f"{self._host.name}: {taken.text}; a call that runs again may find the files that "
                "it has begun, so it must overwrite them or go on from them"))
        if call and verdict == _core.TENURE_TOO_LONG:
            self._use_retry(call)

    def _use_retry(self, call: Call) -> None:
        self._allocations[call] = count = self._allocations.get(call, 0) + 1
        if count <= call.options.retries:
            return
        problem = (f"{call.title} needs longer than an allocation lasts; raise time= of "
                   f"{self._host.name}, or retries= if it saves its state")
        if not self._results:
            self._problem = problem
        self._engine.withdraw(call, errors.WorkerLost(problem, "submit"))


# ---- holders of nodes ----

def _may_end(worker: Worker) -> bool:
    """For an idle worker. Begins to fetch its values."""
    return not worker.actor and not _object_server.rescue(worker.tid)


def _holder(worker: Worker) -> str:
    if worker.actor:
        return f"the actor {worker.actor}"
    if not (blobs := _object_server.kept_by(worker.tid)):
        return ""
    values = f"kept values of {sum(blob.size for blob in blobs) / 1e6:.1f} MB"
    is_unfit = any(blob.is_unfit for blob in blobs)
    return f"{values}, for which the client has no room" if is_unfit else values


def describe_holders(pool: Pool) -> str:
    """For the status."""
    return "; ".join(f"it holds a node of {host.name} for {holder}"
                     for host in pool.hosts.values() if host.cluster
                     for worker in host.workers.values()
                     if worker.state < State.RETIRING and (holder := _holder(worker)))


def actors_on(host: Host) -> list[str]:
    """The names of this process's living actors on that host."""
    return sorted(worker.actor for loop in list(_loop.running)
                  if not loop.is_closing and (pool := getattr(loop, "pool", None))
                  for worker in list(pool.workers.values())
                  if worker.actor and worker.host.name == host.name and
                  worker.state < State.RETIRING)


def explain_full(host: Host) -> str:
    """Empty unless the actors of this process have all allocations of that host."""
    actors = actors_on(host)
    if not host.cluster or not 0 < host.cluster.size <= len(actors):
        return ""
    return (f"each actor has an allocation of its own, and your actors ({', '.join(actors)}) have "
            f"all that slurm={host.cluster.size} allows; raise that number, or end an actor")
