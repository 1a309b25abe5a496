# SPDX-License-Identifier: BSD-3-Clause
"""The rules for calls with needs of their own: options(cpus=, gpus=, memory=).

Such calls, and the workers that start for them, are *special*. The others are *usual*, and keep the
rules of Pool. A Pool becomes a MixedPool before its first special call, and pays nothing till then.

Special calls wait in *lines* of equal calls. The queue has them too, to count their losses, but at
a place without workers. It has the special workers as drained. So only dispatch() pairs them.

renew() plans a worker for each waiting call that has none coming. If max_workers or the host's
resources leave no room, the new worker replaces *spare* ones, which no waiting call fits. A *scout*
first tells the resources of a host. Compute nodes get none; there a refusal tells what they lack.
"""
import sys
from collections import Counter, OrderedDict
from collections.abc import Collection, Iterable, Iterator
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple

from .._worker import _needs
from .._worker._needs import NOTHING, SCOUT, Needs
from ._call import Call
from ._placement import Claim
from ._pool import Pool, Spawn, allowed_hosts
from ._records import End, Host, State, Worker

if TYPE_CHECKING:
    from ._cluster import Cluster

NOWHERE = 2**32 - 1  # the place of special calls in the queue
LINES_MAX = 64  # that are served at a time; a program may give each call other needs


class Line(NamedTuple):
    needs: Needs
    hosts: tuple[str, ...]  # empty for all
    epoch: int


class Special(Worker):
    """Its host has it from its planning on. It has no tid until it is spawned."""

    needs: Needs

    def __init__(self, host: Host, needs: Needs, predecessors: list[Worker]) -> None:
        super().__init__(0, host, 0)
        self.needs, self.predecessors = needs, predecessors
        self.is_sent = False  # its spawn
        host.specials.append(self)


def _line_of(call: Call) -> Line:
    assert call.options.needs
    return Line(call.options.needs, tuple(allowed_hosts(call)), call.epoch)


def _specials_on(host: Host) -> list[Special]:
    """Without scouts, and without those that are about to end."""
    return [worker for worker in host.specials
            if worker.state < State.RETIRING and worker.index != SCOUT]


def _has_fixed_places(host: Host) -> bool:
    return host.has_nodes and not host.cluster


def _barrier(host: Host) -> str:
    """A host that is too small for usual calls may still take special ones."""
    return "" if host.is_too_small and host.is_present else host.refusal()


def _refusal(host: Host, needs: Needs) -> str:
    if host.capacity and not _barrier(host) and not _needs.have_room([needs], host.capacity):
        return f"{host.name} has {_needs.describe_capacity(host.capacity, needs)}"
    return _barrier(host) or host.refusals.get(needs, "")


class MixedPool(Pool):
    _usual_needs: Needs
    _lines: dict[Line, OrderedDict[int, Call]]  # with the calls that run
    _special_count: int  # of the calls in the lines
    _withheld: set[Worker]  # the queue gives them nothing
    _patience: int  # the denials after which a parked worker is spare; each such end doubles it
    _is_awake: bool  # renew() is about to be called

    @staticmethod
    def convert(pool: Pool, usual_needs: Needs | None) -> None:
        pool.__class__ = MixedPool
        assert isinstance(pool, MixedPool)
        pool.is_mixed, pool._usual_needs = True, usual_needs or NOTHING
        pool._lines, pool._special_count, pool._withheld = {}, 0, set()
        pool._patience, pool._is_awake = 1, False

    # ---- calls ----

    def add(self, call: Call, claim: Claim | None = None) -> None:
        if call.options.needs:
            self._add_special(call, claim)
        else:
            super().add(call, claim)
        if not self._is_awake:
            self._is_awake = True
            self._effects.wake()

    def _add_special(self, call: Call, claim: Claim | None) -> None:
        """A call with large arguments goes first, if possible to a free worker near them."""
        self.last_number = number = call.number = self.last_number + 1
        calls = self._lines.setdefault(line := _line_of(call), OrderedDict())
        self.calls[number] = calls[number] = call
        self._special_count += 1
        self._by_epoch.setdefault(call.epoch, OrderedDict())
        self.queue.add(number, NOWHERE, call.retries)
        if len(calls) == 1:
            self._refuse_hopeless([line])
        if claim and number in calls and self.max_workers != 1:
            calls.move_to_end(number, last=False)
            held = claim.held
            if free := [worker for worker in self._free_workers() if self._serves(worker, line)]:
                self._give(call, max(free, key=lambda worker: held.get(worker.host.name, 0)))

    def hurry(self, call: Call, host: str) -> None:
        if not call.options.needs:
            super().hurry(call, host)

    def _pop(self, number: int) -> Call:
        if not self.calls[number].options.needs:
            return super()._pop(number)
        self._end_turn(number)
        line = _line_of(call := self.calls.pop(number))
        del self._lines[line][number]
        self._special_count -= 1
        if not self._lines[line]:
            del self._lines[line]
        return call

    def _count_usual(self) -> int:
        return len(self.calls) - self._special_count

    def _waiting_in(self, line: Line) -> Iterator[Call]:
        return (call for number, call in self._lines[line].items()
                if not self.queue.worker_of(number))

    def _heads(self) -> dict[Line, Call]:
        """The first waiting call of each of the oldest lines that have one."""
        heads = ((line, call) for line in self._lines for call in islice(self._waiting_in(line), 1))
        return dict(islice(heads, LINES_MAX))

    def _hosts_for(self, line: Line) -> list[Host]:
        return ([*map(self._host, line.hosts)] or
                [host for host in self.hosts.values() if host.is_present and not host.is_login])

    def _refuse_hopeless(self, lines: Iterable[Line]) -> None:
        for line in list(lines):
            reasons = [_refusal(host, line.needs) for host in self._hosts_for(line)]
            for call in list(self._waiting_in(line)) if reasons and all(reasons) else ():
                self.queue.cancel(call.number)
                self._refuse(call.number, "; ".join(reasons))

    # ---- which worker gets which call ----

    def _needs_of(self, worker: Worker) -> Needs:
        return worker.needs or self._usual_needs

    def _fits(self, worker: Worker, needs: Needs) -> bool:
        host = worker.host
        return _needs.suits(self._needs_of(worker), needs, host.capacity,
                            self.max_workers or (sys.maxsize if host.cluster else host.cpus))

    def _serves(self, worker: Worker, line: Line) -> bool:
        is_allowed = worker.host.name in line.hosts if line.hosts else not worker.host.is_login
        return is_allowed and self._fits(worker, line.needs)

    def _takes_usual(self, worker: Worker) -> bool:
        """A special worker does so only where it may stand in the way of a usual one."""
        host = worker.host
        return not worker.needs or (
            bool(self.max_workers or self._has_needs or not host.capacity) and
            not (host.is_pausing or host.is_resting or host.is_login) and
            self._fits(worker, self._usual_needs))

    def _is_free(self, worker: Worker) -> bool:
        return super()._is_idle(worker)

    def _is_idle(self, worker: Worker) -> bool:
        return worker not in self._withheld and self._is_free(worker)

    def _free_workers(self) -> list[Worker]:
        """The smallest first."""
        return sorted(filter(self._is_free, self.workers.values()),
                      key=lambda worker: _needs.size_of(self._needs_of(worker)))

    def _next_for(self, worker: Worker, heads: dict[Line, Call]) -> Call | None:
        """A worker prefers the calls for which it was started, unless it is the only one."""
        def rank(call: Call) -> tuple[bool, int]:
            return self.max_workers != 1 and call.options.needs != worker.needs, call.number
        calls = [call for line, call in heads.items() if self._serves(worker, line)]
        return sorted(calls, key=rank)[0] if calls else None

    def _first_waiting(self, epoch: int, worker: Worker) -> Call | None:
        heads = {line: call for line, call in self._heads().items() if line.epoch == epoch}
        if (call := self._next_for(worker, heads)) or not self._takes_usual(worker):
            return call
        return super()._first_waiting(epoch, worker)

    def dispatch(self) -> None:
        if not (self._lines or self._withheld):
            return super().dispatch()
        if self.max_workers == 1:
            if self.calls and next(iter(self.calls.values())).options.needs:
                self._dispatch_special(self._free_workers())
        elif self._lines:
            self._dispatch_special(worker for worker in self._free_workers() if worker.needs)
        if not (self.max_workers or self._usual_needs.cpus):
            for host in self.hosts.values():
                self._share_processors(host)
        self._dispatch_usual()
        if self._lines:
            self._dispatch_special(self._free_workers())

    def _dispatch_special(self, workers: Iterable[Worker]) -> None:
        heads = self._heads()
        for worker in workers:
            while self._is_free(worker) and (call := self._next_for(worker, heads)):
                self._give(call, worker)
                if call.number in self.calls and self._is_free(worker):  # the run is paused
                    return
                heads = self._heads()

    def _dispatch_usual(self) -> None:
        """Special workers get only the calls that the usual ones leave."""
        super().dispatch()
        helpers = [worker for worker in self._specials() if self._count_usual() and
                   self._is_free(worker) and self._takes_usual(worker)]
        if helpers:
            for worker in helpers:
                self._admit(worker, worker.host.place)
            super().dispatch()
            for worker in helpers:
                self._withhold(worker)

    def _share_processors(self, host: Host) -> None:
        """For each processor of a running special call, one usual worker gets no further call."""
        taken = sum(max(worker.needs.cpus, 1) for worker in host.specials
                    if host.capacity and self.queue.running_on(worker.tid))
        usual = [worker for worker in host.active() if worker.state is State.READY]
        usual.sort(key=lambda worker: (self._is_free(worker), worker in self._withheld))
        for rank, worker in enumerate(usual):
            if taken and rank >= host.cpus - taken:
                self._withhold(worker)
            elif worker in self._withheld and self._is_free(worker):
                self._admit(worker, host.place)

    def _admit(self, worker: Worker, place: int) -> None:
        """For a free worker."""
        self._withheld.discard(worker)
        self.queue.worker_remove(worker.tid, False)
        self.queue.worker_add(worker.tid, place)

    def _withhold(self, worker: Worker) -> None:
        self._withheld.add(worker)
        self.queue.worker_drain(worker.tid)

    def _resume(self, worker: Worker) -> None:
        super()._resume(worker)
        if worker.needs or worker in self._withheld:
            self._withhold(worker)

    def _give(self, call: Call, worker: Worker) -> None:
        """The pause brings the worker back to its place in the queue, after the call."""
        if call.options.needs:
            self._admit(worker, NOWHERE)
            if self.queue.assign(worker.tid, call.number):
                self._last_begun = max(self._last_begun, call.number)
                self._send(call, worker.tid)
        elif worker in self._withheld:
            self._admit(worker, worker.host.place)
            super()._give(call, worker)
        else:
            return super()._give(call, worker)
        self._wind_down(worker, State.PAUSED)

    # ---- which workers there are ----

    def _specials(self) -> list[Special]:
        return [worker for host in self.hosts.values() for worker in _specials_on(host)]

    def _is_open(self, host: Host) -> bool:
        return bool(host.cpus or host.cluster) and not (_barrier(host) or host.is_leaving or
                                                        self.is_closed)

    def _vacancies(self) -> int:
        if not self.max_workers:
            return sys.maxsize
        return self._usual_max() - sum(host.target for host in self.hosts.values())

    def _is_spare(self, worker: Worker, lines: Iterable[Line]) -> bool:
        if worker.is_parked:
            return not (worker.is_wanted or worker.has_grant) or worker.denials >= self._patience
        return self._is_free(worker) and not any(self._serves(worker, line) for line in lines)

    def renew(self) -> None:
        self._is_awake = False
        super().renew()
        self.dispatch()
        self._refuse_hopeless(self._heads())
        for cluster in self.clusters():
            cluster.special_jobs = 0
        if not self._lines:
            self._patience = 1
        if (specials := self._specials()) or self._lines:
            self._plan(specials)
            if specials != self._specials():
                self._balance_workers()
            self._send_spawns()

    def _plan(self, specials: list[Special]) -> None:
        heads = self._heads()
        for worker in specials:
            if ((worker.denials or not worker.is_sent) and
                    not any(self._serves(worker, line) for line in heads)):
                self._end(worker)
        running = Counter(_line_of(call) for call in map(self.call_of, self.workers)
                          if call and call.options.needs)
        coming = [worker for worker in self._specials() if self._is_free(worker) or
                  (worker.state is State.STARTING and not worker.denials)]
        spare = [worker for worker in self.workers.values() if self._is_spare(worker, heads)]
        spare.sort(key=lambda worker: (not worker.is_parked or worker.is_wanted,
                                       _needs.size_of(self._needs_of(worker))))
        for line in sorted(heads, key=lambda line: heads[line].number):
            waiting = len(self._lines[line]) - running[line]
            served = [worker for worker in coming if self._serves(worker, line)][:waiting]
            coming = [worker for worker in coming if worker not in served]
            self._provide(line, waiting - len(served), spare)
        self._make_way_for_usual([worker for worker in spare if worker.needs])

    def _provide(self, line: Line, count: int, spare: list[Worker]) -> None:
        """Plans up to `count` workers, and takes those that they replace out of `spare`."""
        hosts = [host for host in self._hosts_for(line)
                 if self._is_open(host) and not _refusal(host, line.needs)]
        unknown = [host for host in hosts if not (host.capacity or host.has_nodes or host.cluster)]
        for host in unknown:
            hosts.remove(host)
            if not any(worker.index == SCOUT for worker in host.specials):
                Special(host, self._usual_needs._replace(cpus=1), []).index = SCOUT
        while count and self._plan_worker(line, hosts, spare):
            count -= 1
        if not unknown:
            self._ask_clusters(line, hosts, count, len(spare))

    def _ask_clusters(self, line: Line, hosts: list[Host], count: int, spare_count: int) -> None:
        """A line without any worker keeps its turn in Slurm's queue while all workers are busy."""
        if not (clusters := {host: host.cluster for host in hosts if host.cluster}):
            return
        least = 0 if any(self._serves(worker, line) for worker in self._specials()) else 1
        count = min(count, max(self._vacancies() + spare_count, least))
        for host, cluster in clusters.items():
            present = [worker for worker in _specials_on(host) if worker.needs == line.needs]
            if present or count:
                demand = cluster.for_needs(line.needs)
                demand.special_jobs = max(demand.special_jobs, len(present)) + count

    def _plan_worker(self, line: Line, hosts: list[Host], spare: list[Worker]) -> bool:
        is_full = self._vacancies() <= 0
        if is_full and not spare:
            return False
        choices = {host: workers for host in hosts
                   if (workers := self._in_the_way(host, line, spare)) is not None}
        if not choices:
            return False
        host = min(choices, key=lambda host: (host.is_resting, host.is_busy, len(choices[host]),
                                              len(host.specials) / max(host.cpus, 1)))
        predecessors = choices[host] or (spare[:1] if is_full else [])
        for worker in predecessors:
            spare.remove(worker)
        if not all([self._effects.rescue(worker.tid) for worker in predecessors]):
            return False
        for worker in predecessors:
            if worker.denials:
                self._patience *= 2
            if not worker.needs:
                worker.host.target -= 1
            self._end(worker)
        Special(host, line.needs, predecessors)
        return True

    def _in_the_way(self, host: Host, line: Line, spare: list[Worker]) -> list[Worker] | None:
        """The spare workers that must end for a new one on that host. None if it has no room."""
        specials, local = _specials_on(host), [worker for worker in spare if worker.host is host]
        if host.cluster:
            present = [worker for worker in host.specials if worker.needs == line.needs]
            cluster = host.cluster.specials.get(line.needs)
            return [] if cluster and cluster.places > len(present) else None
        if not host.capacity:
            return [] if host.target + len(specials) < host.cpus else local[:1] or None
        if any(worker.denials and self._serves(worker, line) for worker in specials):
            return None
        capacity = host.capacity

        def has_room(workers: list[Worker]) -> bool:
            return (len(workers) < (sys.maxsize if self.max_workers else host.cpus) and
                    _needs.have_room([line.needs, *map(self._needs_of, workers)], capacity))

        holders = [*specials, *(worker for worker in host.active() if worker.has_grant)]
        staying, leaving = [worker for worker in holders if worker not in local], list[Worker]()
        if not has_room(staying):
            return None
        for worker in reversed(local):
            if worker in holders:
                (staying if has_room([*staying, worker]) else leaving).append(worker)
        return leaving

    def _make_way_for_usual(self, spare: list[Worker]) -> None:
        """Special workers give up their places here, and their resources in denied()."""
        if self._vacancies() > 0:
            spare = [worker for worker in spare if _has_fixed_places(worker.host)]
        if not spare:
            return
        helped = [call for call in map(self.call_of, (each.tid for each in self._specials()))
                  if call and not call.options.needs]
        count = self._count_usual() - len(helped) - sum(host.target for host in self.hosts.values())
        for rank, worker in enumerate(spare):
            is_awaited = rank < count or (worker.host.bound and not worker.host.target)
            if is_awaited and self._effects.rescue(worker.tid):
                self._end(worker)

    def _end(self, worker: Worker) -> None:
        """A worker whose spawn is on its way stays until that is answered."""
        if worker.tid:
            self.retire(worker.tid, End.OTHER_NEEDS)
        elif isinstance(worker, Special) and not worker.is_sent:
            worker.host.specials.remove(worker)

    # ---- their share of max_workers, and of the places on compute nodes ----

    def _usual_max(self) -> int:
        return max(super()._usual_max() - len(self._specials()), 0)

    def _plan_targets(self) -> None:
        super()._plan_targets()
        for host in filter(_has_fixed_places, self.hosts.values()):
            host.target = min(host.target, max(host.cpus - len(_specials_on(host)), 0))

    def _spawning(self) -> int:
        return super()._spawning() + len([worker for host in self.hosts.values() for worker in
                                          host.specials if worker.is_sent and not worker.tid])

    def _spawns_left(self, host: Host) -> int:
        def processes_on(host: Host) -> int:
            return len(host.usual()) + host.spawning + len(
                [worker for worker in host.specials if worker.is_sent and worker.index != SCOUT])
        left = (self.max_workers or sys.maxsize) - sum(map(processes_on, self.hosts.values()))
        return min(left, host.cpus - processes_on(host)) if _has_fixed_places(host) else left

    def _send_spawns(self) -> None:
        for host in self.hosts.values():
            for worker in host.specials:
                if worker.is_sent or any(each.tid in self.workers for each in worker.predecessors):
                    continue
                if worker.index == SCOUT or self._spawns_left(host) > 0:
                    worker.is_sent, worker.predecessors = True, []
                    self._effects.spawn(Spawn(host, 1, worker))

    def _balance_workers(self) -> None:
        for host in self.hosts.values():
            for worker in [] if self._is_open(host) else list(host.specials):
                worker.note_end(End.GAVE_WAY)
                self._end(worker)
        self._send_spawns()
        super()._balance_workers()

    # ---- events of workers and hosts ----

    def spawned(self, spawn: Spawn, tids: list[int], problem: str = "") -> None:
        if not (worker := spawn.special):
            return super().spawned(spawn, tids, problem)
        if tids:
            worker.tid, = tids
            worker.index = SCOUT if worker.index == SCOUT else self._take_index()
            self.workers[worker.tid] = worker.host.workers[worker.tid] = worker
        else:
            self._note_failure(worker.host, 1, problem)
            self._forget(worker)
        self._balance_workers()

    def measured(self, tid: int, capacity: Needs) -> None:
        if (scout := self.workers[tid]).state is State.STARTING:
            scout.host.capacity = capacity
            self.abort(scout)
            self._refuse_hopeless(self._lines)

    def parked(self, tid: int, room: int, amounts: str) -> None:
        if not (worker := self.workers[tid]).needs:
            return super().parked(tid, room, amounts)
        if worker.state is not State.STARTING:
            return
        if room:
            worker.is_parked = worker.is_wanted = True
            self._effects.demand(tid, True)
        else:
            worker.host.refusals[worker.needs] = f"{worker.host.name} has {amounts}"
            self.abort(worker)

    def denied(self, tid: int, computer: bytes) -> None:
        """Free workers of that computer give way if they have what the parked one needs."""
        if not (parked := self.workers[tid]).is_parked:
            return
        if parked.needs:
            parked.denials += 1
        else:
            super().denied(tid, computer)
        for worker in self._free_workers():
            if (worker.computer == computer and (worker.needs or parked.needs) and
                    _needs.compete(self._needs_of(worker), self._needs_of(parked))):
                self._end(worker)

    def _forget(self, worker: Special) -> None:
        worker.host.specials.remove(worker)
        if worker.host.cluster:  # its node may be gone; the next answer tells
            worker.host.cluster.of_workers(worker.needs).places = 0

    def _drop(self, workers: list[Worker]) -> None:
        super()._drop(workers)
        self._withheld.difference_update(workers)
        for worker in workers:
            if isinstance(worker, Special):
                self._forget(worker)

    def disconnected(self) -> None:
        for host in self.hosts.values():
            host.specials = [worker for worker in host.specials if worker.tid]
        super().disconnected()

    def set_hosts(self, names: Collection[str]) -> None:
        for host in self.hosts.values():
            if host.name not in names:
                host.capacity, host.refusals = None, {}
        super().set_hosts(names)

    def clusters(self) -> list["Cluster"]:
        return [each for cluster in super().clusters()
                for each in (cluster, *cluster.specials.values())]
