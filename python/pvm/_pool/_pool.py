# SPDX-License-Identifier: BSD-3-Clause
"""The rules of an executor: which hosts get workers, and what follows from each event.

Pool has no I/O, thread or clock; it acts through Effects. libpvmjobs, the queue of `pvm run`,
decides which worker gets which call and which calls run again after a loss. Calls with large
arguments go ahead of that queue, by _placement.py, and enter it only once they are not choosy.

Of a call it reads `epoch`, `retries`, `host` and `hosts`. It sets `number`, and chooses `host`
among the `hosts`.

Each submitted call leaves the pool once: as the return value of result() or withdraw(), through
Effects.lost() or Effects.refuse(), or because Effects.assign() declined it.

If the calls have needs (_needs.py), a host begins with one worker, which tells how many fit.
Workers stay STARTING while they are parked. _mixed_pool.py adds *special* calls and workers, whose
needs differ from the usual ones.

The queue knows one host for a call. One that may run on several is *undecided*, and stays outside
until dispatch() finds an idle worker on one of them. While there are such calls, dispatch() must
follow every event.

Workers on a login node stay PAUSED, so that the queue gives them nothing. dispatch() hands them the
calls that are bound there, one at a time.

A worker gives back a call that needs other code than it has imported, and is then OUTDATED. renew()
first gives it the waiting calls that have its code, and replaces it when there are none. So calls
of old and new code may alternate in the queue, and yet workers do not.
"""
import heapq
import sys
from collections import Counter, OrderedDict, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, NamedTuple, Protocol

from .. import _core
from .._api import _protocol as p
from .._worker._needs import SCOUT
from ._call import Call
from ._placement import Claim, Placement
from ._records import End, Host, State, Worker

if TYPE_CHECKING:
    from ._cluster import Cluster
    from ._mixed_pool import Special

BACKLOG_US = 2000
BACKLOG_MAX = 64
NODE_CPUS = 128  # that a cluster may add next; callers keep enough calls in the pool for them
START_ATTEMPTS = 3  # for each of a host's workers, without a success in between


class Spawn(NamedTuple):
    host: Host
    size: int  # the number of workers
    special: "Special | None" = None


def allowed_hosts(call: Call) -> Sequence[str]:
    """Empty if it may run anywhere."""
    return [call.host] if call.host else call.hosts


def may_run_on(call: Call, host: str) -> bool:
    return host in (allowed_hosts(call) or [host])


class Effects(Protocol):
    """None of these may raise or call the pool."""

    def assign(self, call: Call, tid: int) -> bool:
        """Sends the call. False declines it, because it was cancelled or cannot be sent."""

    def lost(self, call: Call, tid: int, host: str) -> None:
        """The call has used up its retries."""

    def refuse(self, call: Call, reason: str) -> None:
        """No host that the call may use can run it."""

    def spawn(self, spawn: Spawn) -> None:
        """Pool.spawned() must follow."""

    def stop(self, tid: int, by_force: bool) -> None:
        """Pool.ended() must follow."""

    def interrupt(self, tid: int, number: int) -> None:
        """The call's result must follow, or Pool.abort()."""

    def replaced(self, end: End) -> None:
        """A new worker is ready in the place of one that has ended."""

    def demand(self, tid: int, is_wanted: bool) -> None:
        """Tells a parked worker whether calls wait for it."""

    def give_up(self, host: Host) -> None:
        """Reports the host's problem."""

    def rescue(self, tid: int) -> bool:
        """Begins to fetch the values that would end with the worker. True when none is left."""

    def wake(self) -> None:
        """Pool.renew() must follow."""


class Pool:
    def __init__(self, effects: Effects, max_workers: int | None,
                 max_tasks: int | None = None, has_needs: bool = False) -> None:
        self._effects, self._has_needs = effects, has_needs
        self.max_workers, self._max_tasks = max_workers, max_tasks
        # A lone worker runs the calls in their order, which a returned backlog may leave.
        self.queue = _core.Queue(0 if max_tasks or max_workers == 1 else BACKLOG_US, BACKLOG_MAX)
        self._free_indices: list[int] = []  # a heap of those that workers have had
        self._index_count = 0
        self._ends: dict[int, End] = {}  # by index, of the last worker that had it
        self._placement = Placement(keeps_order=max_workers == 1)
        self._last_begun = 0  # the queue has assigned the calls up to this number
        self.last_number = 0
        self.is_closed = self.is_mixed = False
        self.winding_down: set[int] = set()  # workers that are paused, outdated or retiring
        self._unbound: list[Call] = []  # undecided again, once the queue has let them go
        self.undecided: dict[tuple[str, ...], OrderedDict[int, Call]] = {}  # by their hosts
        self.calls: dict[int, Call] = {}
        self._by_epoch = defaultdict[int, OrderedDict[int, Call]](OrderedDict)  # the same calls
        self.hosts: dict[str, Host] = {}
        self.workers: dict[int, Worker] = {}
        self.size = max_workers or 1  # the number of workers that it aims at

    # ---- calls ----

    def add(self, call: Call, claim: Claim | None = None) -> None:
        """A call with large arguments has a `claim`. Call dispatch() afterwards."""
        self.last_number = call.number = self.last_number + 1
        self.calls[call.number] = self._by_epoch[call.epoch][call.number] = call
        for name in allowed_hosts(call) if call.host or call.hosts else ():
            if self._host(name).is_pausing:
                self.set_pausing(name, False)
        if not (claim and self._placement.add(
                call.number, claim, [name for name, host in self.hosts.items() if host.target],
                allowed_hosts(call))):
            self._enqueue(call)

    def hurry(self, call: Call, host: str) -> None:
        """A large value on `host` waits for the call's result. So the call becomes the first choice
        of that host, and goes to the end of the queue for the others. The call must not have run
        before, because the queue forgets its losses."""
        number, allowed = call.number, allowed_hosts(call)
        if (self.calls.get(number) is not call or number in self._placement.calls or
                self.queue.worker_of(number) or call in self._unbound or self.max_workers == 1):
            return
        if self._host(host).target and may_run_on(call, host):
            allowed = [host]
        self._placement.add(number, Claim({}, 0, number, 0), (), allowed)
        self.undecided.get(call.hosts, OrderedDict()).pop(number, None)
        if self.queue.cancel(number):
            while (change := self.queue.next()) and change[1] != number:
                pass  # the queue tells ends before assignments, and then forgets the number
        self._enqueue(call)

    def expire(self, now: float) -> None:
        """Queues the calls that have waited enough for a near worker. Due at the deadline()."""
        for number in self._placement.expire(now):
            self._enqueue(self.calls[number])
        self.dispatch()

    def deadline(self) -> float:
        return self._placement.deadline()

    def _enqueue(self, call: Call) -> None:
        if call.host is not None:
            self._bind(call, self._host(call.host))
        elif call.hosts:
            self.undecided.setdefault(call.hosts, OrderedDict())[call.number] = call
        else:
            self.queue.add(call.number, 0, call.retries)

    def _bind(self, call: Call, host: Host) -> None:
        call.host = host.name
        host.bound.add(call.number)
        self.queue.add(call.number, host.place, call.retries)
        if not host.target or host.is_login:
            self._balance_workers()

    def repeat(self, tid: int, number: int) -> None:
        """The result that follows does not count, and the call runs again before waiting ones."""
        self.queue.returned(tid, number)
        self._keep_turn(number)

    def _keep_turn(self, number: int) -> None:
        """Keeps later calls with large arguments behind a call that is in the queue again."""
        self._last_begun = min(self._last_begun, number - 1)

    def _end_turn(self, number: int) -> None:
        """Stops holding calls back for one that leaves the pool."""
        if number == self._last_begun + 1:
            self._last_begun = number

    def result(self, tid: int, number: int, run_us: int) -> Call | None:
        """The call, if this result counts. Call dispatch() after a series of results."""
        call = self._remove(number) if self.queue.result(tid, number, run_us) else None
        if worker := self.workers.get(tid):
            worker.results += 1
            if self._max_tasks and worker.results >= self._max_tasks:
                self.retire(tid, End.MAX_TASKS)
        if tid in self.winding_down:
            self._settle_worker(self.workers[tid])
        elif (self._placement.calls and self.queue.running_on(tid) and
              self._placement.next_for(self.workers[tid].host.name, self._last_begun)):
            self._wind_down(self.workers[tid], State.PAUSED)  # or its backlog would never end
        return call

    def returned(self, tid: int, numbers: Sequence[int]) -> None:
        """A worker in a long call gives back its backlog. Call dispatch() afterwards."""
        for number in reversed(numbers):
            self.queue.returned(tid, number)
            self._keep_turn(number)
        self._wind_down(self.workers[tid], State.PAUSED)

    def withdraw(self, number: int, keeps_worker: bool = False) -> Call | None:
        """Takes a call out. Its worker is aborted if it runs the call, or when it gets to it. With
        `keeps_worker` it is only interrupted."""
        self.queue.cancel(number)
        if (tid := self.queue.worker_of(number)) and keeps_worker:
            self.workers[tid].withdrawn[number] = False  # before _remove() can retire the worker
        call = self._remove(number)
        if tid:
            self._wind_down(self.workers[tid], State.PAUSED)
        if self._has_needs:
            self._tell_demand()
        return call

    def _is_idle(self, worker: Worker) -> bool:
        return worker.state is State.READY and not self.queue.running_on(worker.tid)

    def host_of(self, number: int) -> str:
        worker = self.workers.get(self.queue.worker_of(number))
        return worker.host.name if worker else ""

    def call_of(self, tid: int) -> Call | None:
        return self.calls.get(self.queue.running_on(tid))

    def dispatch(self) -> None:
        if self._placement.calls:
            self._place_claims()
        if self.undecided:
            self._bind_undecided()
        self._follow_queue()
        for tid in list(self.winding_down) if self.winding_down and self.calls else ():
            self._serve_login(self.workers[tid])
        if self._has_needs:
            self._tell_demand()

    def _serve_login(self, worker: Worker) -> None:
        while (worker.host.is_login and worker.state is State.PAUSED and not worker.delays and
               not self.queue.running_on(worker.tid)):
            waiting = (self._first_waiting(epoch, worker) for epoch in sorted(self._by_epoch))
            if not worker.host.bound or not (call := next(filter(None, waiting), None)):
                return self._balance_workers()
            self._resume(worker)
            self._give(call, worker)
            self._wind_down(worker, State.PAUSED)
            if call.number in self.calls:  # it was not declined
                return

    def _place_claims(self) -> None:
        for worker in list(self.workers.values()):
            while (self._is_idle(worker) and
                   (number := self._placement.next_for(worker.host.name, self._last_begun))):
                self._give(self.calls[number], worker)

    def _give(self, call: Call, worker: Worker) -> None:
        """A waiting call goes to an idle worker of one of its hosts, ahead of the queue."""
        number = call.number
        is_choosy = number in self._placement.choosy
        self._placement.discard(number)
        if call.hosts and call.host is None:
            if number in self.undecided.get(call.hosts, ()):
                del self.undecided[call.hosts][number]
            elif not is_choosy:
                return  # it is among the unbound
            self._bind(call, worker.host)
        elif is_choosy:
            self._enqueue(call)
        if self.queue.assign(worker.tid, number):
            self._send(call, worker.tid)

    def _send(self, call: Call, tid: int) -> None:
        if not self._effects.assign(call, tid):
            self.queue.returned(tid, call.number)
            self.withdraw(call.number)

    def _follow_queue(self) -> None:
        queue = self.queue
        while change := queue.next():
            state, number, tid = change
            if state < _core.LOST:
                if self._placement.calls:
                    self._placement.discard(number)
                if number > self._last_begun:
                    self._last_begun = number
                self._send(self.calls[number], tid)
            elif state == _core.LOST and (call := self._remove(number)):
                self._effects.lost(call, tid, self.workers[tid].host.name)

    def _bind_undecided(self) -> None:
        while self._unbound:
            call = self._unbound.pop()
            self._follow_queue()
            if call.number in self.calls:
                self.undecided[call.hosts][call.number] = call
                self.undecided[call.hosts].move_to_end(call.number, last=False)
        for names, calls in list(self.undecided.items()):
            hosts = list(map(self._host, names))
            while calls and all(map(Host.refusal, hosts)):
                self._refuse(calls.popitem(last=False)[0], "; ".join(map(Host.refusal, hosts)))
            hosts = [host for host in hosts if host.takes_calls()]
            while calls and hosts and (host := self._choose_host(hosts)):
                self._bind(calls.popitem(last=False)[1], host)
            if not calls and not self._unbound:
                del self.undecided[names]

    def _choose_host(self, hosts: list[Host]) -> Host | None:
        """A bound call brings a worker to a host that has none, and keeps its turn."""
        if all(host.is_login for host in hosts):
            return hosts[0]
        hosts = [host for host in hosts if not host.is_login]
        if any(host.is_busy for host in hosts) and self.max_workers:
            hosts = [host for host in hosts if not host.is_busy] or hosts
        if self.max_workers == 1 or not any(host.target or host.bound for host in hosts):
            return max(hosts, key=lambda host: host.target)
        host = max(hosts, key=self._spare_workers)
        return host if self._spare_workers(host) > 0 else None

    def _spare_workers(self, host: Host) -> int:
        if len(host.bound) >= host.target:
            return 0
        unassigned = [number for number in host.bound if not self.queue.worker_of(number)]
        return len(list(filter(self._is_idle, host.workers.values()))) - len(unassigned)

    def _count_usual(self) -> int:
        return len(self.calls)

    def _tell_demand(self) -> None:
        if not (parked := [worker for worker in self.workers.values()
                           if worker.is_parked and not worker.needs]):
            return
        waiting = Counter[str | None]({name: len(host.bound) for name, host in self.hosts.items()})
        waiting[None] = self._count_usual() - waiting.total()
        for names, calls in self.undecided.items():
            waiting.update({None: -len(calls)} | dict.fromkeys(names, len(calls)))
        waiting.subtract(call.host for call in map(self.call_of, self.workers)
                         if call is not None and not call.options.needs)
        for worker in parked:
            if worker.is_wanted != (waiting[None] + waiting[worker.host.name] > 0):
                worker.is_wanted = not worker.is_wanted
                self._effects.demand(worker.tid, worker.is_wanted)

    def _refuse(self, number: int, reason: str) -> None:
        self._effects.refuse(self._pop(number), reason)

    def _pop(self, number: int) -> Call:
        self._end_turn(number)
        if self._placement.calls:
            self._placement.discard(number)
        return self._by_epoch[self.calls.pop(number).epoch].pop(number)

    def _remove(self, number: int) -> Call | None:
        if number not in self.calls:
            return None
        call = self._pop(number)
        if call.host is not None:
            bound = self.hosts[call.host].bound
            bound.discard(number)
            if not bound and any(host.is_resting or (host.bound and not host.target)
                                 for host in self.hosts.values()):
                self._balance_workers()
        elif call.hosts in self.undecided:
            self.undecided[call.hosts].pop(number, None)
        return call

    # ---- workers ----

    def _take_index(self) -> int:
        if self._free_indices:
            return heapq.heappop(self._free_indices)
        self._index_count += 1
        return self._index_count - 1

    def spawned(self, spawn: Spawn, tids: list[int], problem: str = "") -> None:
        host = spawn.host
        host.spawning -= spawn.size
        for tid in tids:
            self.workers[tid] = host.workers[tid] = Worker(tid, host, self._take_index())
        if not tids:
            self._note_failure(host, spawn.size, problem)
        if not tids or len(host.workers) > host.target:
            self._balance_workers()

    def unfit(self, spawn: Spawn, problem: str) -> None:
        """In place of spawned(), if a further attempt would fail too."""
        self.leave_out(spawn.host, problem)
        self.spawned(spawn, [])

    def parked(self, tid: int, room: int, amounts: str) -> None:
        """`room` workers fit its host, which has those `amounts`."""
        worker = self.workers[tid]
        host = worker.host
        if not room:
            return self.leave_out(host, f"{host.name} has {amounts}", is_too_small=True)
        worker.is_parked = worker.state is State.STARTING
        host.room = room
        self._balance_workers()
        self._tell_demand()

    def granted(self, tid: int, computer: bytes) -> None:
        worker = self.workers[tid]
        worker.has_grant, worker.computer, worker.denials = True, computer, 0

    def denied(self, tid: int, computer: bytes) -> None:
        """A parked worker has waited in vain. If calls need its host, where no worker has a grant,
        an idle one of another host on that computer gives way."""
        host = self.workers[tid].host
        if any(worker.has_grant for worker in host.workers.values()) or not (
                host.bound or any(host.name in names for names in self.undecided)):
            return
        for worker in self.workers.values():
            if worker.computer == computer and self._is_idle(worker):
                return self.retire(worker.tid)

    def retire(self, tid: int, end: End = End.GAVE_WAY) -> None:
        """The worker ends after the calls that it has, and a new one takes its place."""
        self.workers[tid].note_end(end)
        self._wind_down(self.workers[tid], State.RETIRING)

    def delay(self, worker: Worker, delay: p.Delay, cause: str) -> None:
        """An empty `cause` ends that delay. Call dispatch() afterwards."""
        if cause:
            worker.delays[delay] = cause
        else:
            worker.delays.pop(delay, None)
        if worker.state in (State.READY, State.PAUSED):
            self._wind_down(worker, State.PAUSED)

    def abort(self, worker: Worker) -> None:
        """Ends it in the middle of a call. Its calls go to others without using a retry."""
        worker.note_end(End.ABORTED)
        self.release(worker)
        self._effects.stop(worker.tid, True)

    def outdated(self, tid: int, epoch: int, is_newer: bool) -> None:
        """The worker has other code than the calls of `epoch`. returned() follows."""
        worker = self.workers[tid]
        if epoch in (epochs := worker.epochs):
            worker.epochs = (range(epochs.start, epoch) if is_newer else
                             range(epoch + 1, epochs.stop))
        self._wind_down(worker, State.OUTDATED)

    def renew(self) -> None:
        """Decides about the outdated workers that are idle. Call dispatch() afterwards.

        Old code gets one new worker at a time, since it has usually only a few calls left."""
        for worker in [self.workers[tid] for tid in self.winding_down]:
            if (worker.state is not State.OUTDATED or worker.delays or
                    self.queue.running_on(worker.tid)):
                continue
            waiting = [call for epoch in sorted(self._by_epoch)
                       if (call := self._first_waiting(epoch, worker))]
            own = [call for call in waiting if call.epoch in worker.epochs]
            if own or not waiting:
                self._resume(worker)
                if own:
                    self._give(own[0], worker)
                if worker.must_pause():
                    self._wind_down(worker, State.PAUSED)
            elif waiting[-1].epoch >= worker.epochs.stop or self.is_started():
                worker.host.epoch = waiting[0].epoch
                self.retire(worker.tid, End.NEW_CODE)

    def _first_waiting(self, epoch: int, worker: Worker) -> Call | None:
        host = worker.host
        return next((call for number, call in self._by_epoch[epoch].items()
                     if (call.host == host.name if host.is_login else may_run_on(call, host.name))
                     and not self.queue.worker_of(number)), None)

    def ready(self, tid: int) -> None:
        worker = self.workers[tid]
        worker.host.failures = 0
        worker.is_parked = False
        if worker.state is State.STARTING:
            worker.end = End.LOST
            if worker.index in self._ends:
                self._effects.replaced(self._ends.pop(worker.index))
            self._resume(worker)
            if worker.must_pause():
                return self._wind_down(worker, State.PAUSED)
            # Its first call decides about its code, and one with other code may be first in line.
            if call := self._first_waiting(worker.host.epoch, worker):
                self._give(call, worker)
            self.dispatch()

    def ended(self, tid: int, problem: str = "") -> None:
        """`problem` is the likely cause if the worker was still starting."""
        worker = self.workers[tid]
        if worker.state is State.STARTING:
            self._note_failure(worker.host, 1, problem)
        elif worker.host.cluster and worker.state is not State.ENDING and not worker.needs:
            worker.host.cpus = max(worker.host.cpus - 1, 0)  # its node may be gone
        self._drop([worker])
        if not self.is_closed:
            self._balance_workers()

    def release(self, worker: Worker) -> None:
        """The worker ends by itself, and its calls go to others without using a retry."""
        if worker.state is not State.STARTING:
            self.queue.worker_drain(worker.tid)
        self._mark_ending(worker)

    def disconnected(self) -> None:
        """All workers are lost, and no spawn is answered. set_hosts() and set_cpus() follow."""
        for host in self.hosts.values():
            host.spawning = host.cpus = 0
        self._drop(list(self.workers.values()))

    def _drop(self, workers: list[Worker]) -> None:
        for worker in workers:
            is_loss, call = worker.state is not State.ENDING, self.call_of(worker.tid)
            if is_loss and call is not None and call.hosts:
                call.retries -= 1  # the queue forgets the loss if the call is bound anew
            if call is not None:
                self._keep_turn(call.number)
            self.queue.worker_remove(worker.tid, is_loss)
            self._mark_ending(worker)
        self.dispatch()
        for worker in workers:
            del self.workers[worker.tid], worker.host.workers[worker.tid]
            if worker.index != SCOUT:
                heapq.heappush(self._free_indices, worker.index)
            if worker.end:
                self._ends[worker.index] = worker.end

    def _wind_down(self, worker: Worker, state: State) -> None:
        if worker.state is State.STARTING:
            self.abort(worker)
        elif worker.state is not State.ENDING:
            worker.state = max(worker.state, state)
            self.queue.worker_drain(worker.tid)
            self.winding_down.add(worker.tid)
            self._settle_worker(worker)

    def _settle_worker(self, worker: Worker) -> None:
        running = self.queue.running_on(worker.tid)
        if running in self.calls:
            return
        if running in worker.withdrawn:
            if not worker.withdrawn[running]:
                worker.withdrawn[running] = True
                self._effects.interrupt(worker.tid, running)
        elif running:
            self.abort(worker)
        elif worker.state is State.RETIRING:
            self._mark_ending(worker)
            self._effects.stop(worker.tid, False)
        elif worker.state is State.PAUSED and not worker.must_pause():
            self._resume(worker)

    def _resume(self, worker: Worker) -> None:
        self.winding_down.discard(worker.tid)
        worker.state, worker.withdrawn = State.READY, {}
        self.queue.worker_remove(worker.tid, False)
        self.queue.worker_add(worker.tid, worker.host.place)

    def _mark_ending(self, worker: Worker) -> None:
        worker.state, worker.is_parked = State.ENDING, False
        self.winding_down.discard(worker.tid)

    # ---- hosts ----

    def _host(self, name: str) -> Host:
        if name not in self.hosts:
            self.hosts[name] = Host(name, len(self.hosts) + 1)
        return self.hosts[name]

    def set_hosts(self, names: Collection[str]) -> None:
        for name in names:
            self._host(name).is_present = True
        for host in self.hosts.values():
            if host.name not in names:
                host.is_present, host.problem, host.cpus, host.failures = False, "", 0, 0
                host.is_too_small, host.is_rejected, host.cluster, host.room = False, False, None, 0
        self._balance_workers()

    def clusters(self) -> list["Cluster"]:
        return [host.cluster for host in list(self.hosts.values()) if host.cluster]

    def set_cpus(self, cpus: Mapping[str, int], clusters: Mapping[str, "Cluster"] = {}) -> None:
        for name, count in cpus.items():
            if (host := self.hosts[name]).is_present:
                host.cpus, host.cluster = count, clusters.get(name, host.cluster)
        self._balance_workers()

    def set_leaving(self, names: Iterable[str]) -> None:
        leaving = set(names)
        for host in self.hosts.values():
            host.is_leaving = host.name in leaving
        self._balance_workers()

    def set_pausing(self, name: str, is_pausing: bool) -> None:
        """The workers of a pausing host (_health.py) keep their state, and get no new calls. A
        host that calls have named does not pause. Call dispatch() afterwards."""
        host = self.hosts[name]
        host.is_pausing = is_pausing and not (host.bound or
                                              any(name in names for names in self.undecided))
        for worker in list(host.workers.values()):
            if worker.state in (State.READY, State.PAUSED):
                self._wind_down(worker, State.PAUSED)

    def set_resting(self, name: str, is_resting: bool) -> None:
        """A resting host (_health.py) has workers only while calls are bound to it."""
        self.hosts[name].is_resting = is_resting
        self._balance_workers()

    def set_busy(self, host: Host, is_busy: bool) -> None:
        """Call dispatch() afterwards."""
        host.is_busy = is_busy
        self._release_waiting(host)
        self._balance_workers()

    def leave_out(self, host: Host, problem: str, is_too_small: bool = False) -> None:
        if not host.problem or (host.is_too_small and host.specials and not is_too_small):
            host.problem, host.is_too_small = problem, is_too_small
            self._effects.give_up(host)
            self._balance_workers()

    def _note_failure(self, host: Host, count: int, problem: str) -> None:
        host.failures += count
        if host.wanted() and host.failures >= START_ATTEMPTS * host.wanted():
            host.problem, host.is_too_small = problem or f"no worker starts on {host.name}", False
            self._effects.give_up(host)

    def _spawning(self) -> int:
        return sum(host.spawning for host in self.hosts.values())

    def _size_of(self, host: Host) -> int:
        """A login node keeps idle workers only while no call is open for another host."""
        size = (host.room or 1) if self._has_needs and not host.cluster else host.cpus
        if not host.is_login:
            return size
        paused = [worker for worker in host.active() if worker.state is State.PAUSED]
        return min(size, max(len(host.bound), 0 if self.calls.keys() > host.bound else len(paused)))

    def _usual_max(self) -> int:
        return self.max_workers or 0

    def _spawns_left(self, host: Host) -> int:
        return (self.max_workers or sys.maxsize) - len(self.workers) - self._spawning()

    def _plan_targets(self) -> None:
        """Deals max_workers out by processors. A host for which calls wait comes first. Beside
        special workers the usual ones stay where they are."""
        usable = []
        for host in self.hosts.values():
            host.target = 0
            if host.cpus and self._size_of(host) and not (
                    host.problem or host.is_leaving or self.is_closed or
                    (host.is_resting and not host.bound)):
                host.target = 0 if self.max_workers else self._size_of(host)
                usable.append(host)
        counts = [len(host.active()) + host.spawning for host in usable]
        total = self._usual_max()
        has_busy = any(host.is_busy for host in usable)
        has_specials = total != self.max_workers

        def rank(index: int) -> tuple[bool, bool, bool, float, bool, int]:
            host = usable[index]
            is_new = host.target >= counts[index]
            is_full = has_busy and (host.is_busy or host.target >= self._size_of(host))
            return (host.target > 0 or not host.bound, is_full, is_new and has_specials,
                    host.target / self._size_of(host), is_new, index)

        heap = sorted(map(rank, range(len(usable))))
        if self._has_needs:
            total = min(total, sum(map(self._size_of, usable)))
        for _ in range(total) if usable else ():
            usable[heap[0][-1]].target += 1
            heapq.heapreplace(heap, rank(heap[0][-1]))
        for host in usable:
            if host.cluster or host.is_login:
                host.target = min(host.target, self._size_of(host))
        self.size = (self.max_workers or
                     sum(host.target for host in usable) + NODE_CPUS * len(self.clusters()) or 1)

    def _balance_workers(self) -> None:
        self._plan_targets()
        for host in self.hosts.values():
            for worker in host.active()[host.target:]:
                self.retire(worker.tid)
            missing = host.target - len(host.usual()) - host.spawning
            if missing > 0 and (missing := min(missing, self._spawns_left(host))) > 0:
                host.spawning += missing
                self._effects.spawn(Spawn(host, missing))
            if not host.takes_calls():
                self._release_waiting(host)

    def _release_waiting(self, host: Host) -> None:
        for call in [self.calls[number] for number in sorted(host.bound)
                     if not self.queue.worker_of(number)]:
            if not (call.hosts or host.refusal()) or not self.queue.cancel(call.number):
                continue
            host.bound.remove(call.number)
            if call.hosts:
                call.host = None
                self._unbound.append(call)
                self.undecided.setdefault(call.hosts, OrderedDict())
            else:
                self._refuse(call.number, host.refusal())

    # ---- the whole ----

    def close(self) -> bool:
        """Ends the workers; no call may be left. True when all are gone."""
        if not self.is_closed:
            self.is_closed = True
            self._balance_workers()
        return not self.workers and not self._spawning()

    def is_measured(self) -> bool:
        return all(host.cpus or host.cluster for host in self.hosts.values() if host.is_present)

    def has_ready_worker(self) -> bool:
        """Also true if only clusters are left, where no worker starts before the first call."""
        fit = [host for host in self.hosts.values() if host.is_present and not host.problem]
        return any(host.is_login for host in fit) or (
            bool(fit) and all(host.cluster for host in fit)) or any(
            worker.state is State.READY or worker.is_parked or worker.delays
            for worker in self.workers.values())

    def unserved(self) -> Worker | None:
        """A parked worker for which calls wait, while no worker has a grant."""
        workers = [worker for worker in self.workers.values() if worker.state is not State.ENDING]
        for parked in workers:
            if parked.is_parked and parked.is_wanted:
                return None if any(worker.has_grant for worker in workers) else parked
        return None

    def is_started(self) -> bool:
        """No worker is on its way, or about to be replaced."""
        return (self.is_measured() and not self._spawning() and
                all(worker.state not in (State.STARTING, State.ENDING) or worker.is_parked
                    for worker in self.workers.values()))

    def is_hopeless(self) -> bool:
        return all(host.problem or host.is_login for host in self.hosts.values() if host.is_present)


# A worker's messages that concern only the pool. Each gets its tid, and the message's fields.
POOL_EVENTS: dict[int, Callable[..., None]] = {
    p.READY: Pool.ready,
    p.GRANTED: Pool.granted,
    p.DENIED: lambda pool, *fields: pool.denied(*fields),
    p.MEASURED: lambda pool, *fields: pool.measured(*fields),
    p.LEAVING: Pool.retire,
    p.HALF_IMPORTED: partial(Pool.retire, end=End.ABORTED),
    p.HALF_INITIALIZED: partial(Pool.retire, end=End.NEW_CODE),
}
