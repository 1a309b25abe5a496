# SPDX-License-Identifier: BSD-3-Clause
"""Connects a Pool to the virtual machine: turns messages into events, and performs the effects.

Three kinds of threads use an engine. The sections of the class, and of its __init__, follow them.

- The *receiver* is the loop's thread. It handles messages and posted actions, and finishes futures.
  It does that without the lock, because their callbacks may submit. A caller in collect() is the
  receiver for a moment, while the loop's thread stands aside.
- *Callers* are the program's threads. They change the pool only with the lock, as the receiver
  does. So the pool's effects run with the lock, in either thread.
- The *requester* makes the requests that wait for another host, so that a silent host holds up no
  result. A request, such as those of _spawner.py, returns an Event, which the receiver applies.

The engine spawns a worker and sends SETUP, and the worker answers READY. A call is an ITEM, after
a FUNCTION if the worker lacks that, and ends with a RESULT. While it runs the worker may ask for
modules (WANT) and data (WANT_DATA), and waits for the answers; so the receiver must never wait for
a worker. When the daemon reports a worker's end, the pool gives its calls to others.
"""
import math
import os
import threading
import time
from collections.abc import Callable, Iterable
from concurrent.futures import CancelledError
from contextlib import suppress
from functools import partial
from queue import SimpleQueue
from typing import Any, NamedTuple

from .. import _core, errors
from .._admission._delays import DELAY_EVENTS, Delays
from .._api import _protocol as p
from .._api._failure import Failure, exception_of
from .._api._starts import Starts
from .._base import _blob, _folder, _host_marks, _launch
from .._base._blob import SMALL_BYTES
from .._base._locks import Lock
from .._deploy._installer import Place, Installer
from .._objects import _object_server
from .._objects._object_cache import Offer, Want
from .._serialize import _code
from .._serialize._modules import Modules, name_some
from .._serialize._object_refs import ObjectRefs, PartsWithRefs, Value, awaiting_value, blobs_in
from .._worker import _children, _needs
from .._worker._origin import Origin
from ..messages import Message
from ..task import Ended, how_ended
from ._call import Call, describe_loss
from ._cluster import Cluster
from ._interrupts import Deadline, Interrupts
from ._mixed_pool import MixedPool
from ._pending_calls import PendingCalls, futures_of
from ._loop import Broken, Loop, explain_new_workers, log
from ._health import Health, Outcome
from ._placement import Claim
from ._pool import BACKLOG_US, POOL_EVENTS, Pool, Spawn
from ._records import End, Host, State
from ._results import LargeResults, lost_values
from ._spawner import Event, Spawner
from ._status import Home, RunStatus
from ._verdicts import VOID_TAGS, MissingPackages, Verdicts

COLLECT_S = 0.001
RENEW_S = 0.5  # no event tells a mixed pool that a rescue has ended

Handlers = dict[int, Callable[..., None]]  # by tag
Request = Callable[..., Event | None]  # takes the channel of its time first


class _Remote(NamedTuple):
    """The engine's knowledge of a worker's process."""

    place: Place
    functions: dict[int, int]  # that it has: the size for each key


class Stranded(errors.HostLost, errors.WorkerLost):
    """A call has lost its worker or its result, and none of its hosts is left for a repeat."""


class Engine(Loop):
    def __init__(self, max_workers: int | None, setup: p.Setup, origin: Origin,
                 installer: Installer, name: str = "", job_id: int = 0,
                 kind: str = "executor") -> None:
        super().__init__(installer)
        # These never change.
        self.setup, self.origin = setup, origin

        # The lock guards these.
        self.pool = Pool(self, max_workers, setup.max_tasks, bool(origin.needs))
        self.interrupts = Interrupts(self)
        self.delays = Delays(self)
        self.verdicts = Verdicts(self)
        self.held: set[Call] = set()  # accepted, and waiting in a queue
        self._remotes: dict[int, _Remote] = {}  # by worker
        self._is_dispatch_due = False  # once the dependants of a large result are in the pool
        self._warns = True
        self._tell_wait_at = math.inf  # when the user learns that other runs have all resources

        # The receiver owns these.
        self.run_status = RunStatus(self, name, job_id, kind)
        self.modules = Modules(follows_saves=bool(setup.max_tasks))
        self.results = LargeResults(self, not (setup.max_tasks or setup.is_actor or origin.needs))
        self.health = Health(self)
        self._missing = MissingPackages(self.pool, lambda *message: self.channel.send(*message),
                                        installer.advice)
        self._starts = Starts()
        self._failing: set[Call] = set()  # out of the pool, and not yet finished; effects add them
        self._reload_epoch = 0  # the latest one for which a worker was outdated

        # These pass the receiver's role to a caller and back.
        self._receiving = Lock()  # the receiver holds it
        self._receiving.acquire()
        self._has_collector = False
        self._resume = threading.Event()
        self._collected: list[Message] = []  # by a caller, for the loop's thread

        # The requester owns these.
        self._requests: SimpleQueue[partial[None] | None] = SimpleQueue()
        self._requester: threading.Thread | None = None
        self.spawner = Spawner(self)

    # ---- for callers ----

    @property
    def size(self) -> int:
        return self.pool.size

    def home(self) -> Home | None:
        """None except in the leader of a job."""
        return None

    def explain_wait(self) -> str:
        """Empty unless the calls have waited a while for resources. Call it with the lock."""
        if queue := max((cluster.queue for cluster in self.pool.clusters()), default=""):
            return queue
        parked = self.pool.unserved()
        if not parked or parked.delays or not (needs := parked.needs or self.origin.needs):
            self._tell_wait_at = math.inf
            return ""
        now = time.monotonic()
        self._tell_wait_at = min(self._tell_wait_at, now + _needs.unserved_s())
        return _needs.explain_wait(needs) if now >= self._tell_wait_at else ""

    def await_start(self, has_named_hosts: bool) -> None:
        """With named hosts it waits for all workers, so that an unfit host is an error here. Else
        it waits for one, unless there is an initializer, which may take long."""
        pool = self.pool
        self._warns = not has_named_hosts
        is_enough = pool.has_ready_worker
        if has_named_hosts:
            is_enough = pool.is_started
        elif self.setup.initializer and not self.origin.needs:
            is_enough = pool.is_measured

        def ask_pool() -> bool:
            with self.lock:
                return is_enough()
        self.wait_until(ask_pool)
        with self.lock:
            self._warns = True
            problems = [host.problem for host in pool.hosts.values()
                        if host.problem and not (host.is_too_small or host.is_rejected)]
            if pool.is_hopeless() and (refusal := self._refusal()):
                raise Broken(refusal, "spawn")
        if problems and (has_named_hosts or self.failure):
            raise Broken("\n".join(problems), "spawn")

    def allow_needs(self) -> None:
        """Before the first call with needs of its own."""
        with self.lock:
            if not self.pool.is_mixed:
                MixedPool.convert(self.pool, self.origin.needs)
                self.results.workers_last = False

    def submit(self, call: Call, is_accepted: bool = False) -> None:
        """A call that `is_accepted` enters even after a shutdown."""
        if type(call.parts) is PartsWithRefs and futures_of(call):
            return PendingCalls(self).add(call, is_accepted)
        with self.lock:
            if not is_accepted:
                self.check_open()
            if not self.pool.calls:
                call.collect = self.collect
            call.rank = self.pool.last_number
            self.enter(call)

    def enter(self, call: Call, least: Claim | None = None) -> None:
        call._condition.thread = self._thread
        if call.host or call.hosts:
            self._look_for_hosts(call)
        claim = least
        if type(call.parts) is not tuple or (call.function and call.function.blobs):
            claim = self.results.claim_of(call) or least
        self.pool.add(call, claim)
        if not self._is_dispatch_due:
            self.pool.dispatch()
        if claim and self.pool.deadline() < math.inf:
            self.wake()  # for _watch_placement()

    def run_again(self, call: Call) -> bool:
        """For a call whose result was lost. False if the engine has ended."""
        with self.lock:
            if self.pool.is_closed or self.failure:
                return False
            self.enter(call, Claim({}, 0, 0, 0))
            return True

    def collect(self, call: Call) -> None:
        """A caller that waits for the only call receives the result itself, if that comes soon.
        This saves two switches between threads, which cost more than a short call."""
        self._has_collector = len(self.pool.calls) == 1
        if not self._receiving.acquire(False):
            return
        try:
            while self._has_collector and not self._collected:
                self._collected = messages = self.channel.receive(-1, -1, COLLECT_S, 1)
                tag = messages[0].tag if messages else None
                if tag == p.RESULT and len(self.pool.calls) == 1:
                    self._collected = []
                    return self._take_results(messages)
                if tag != p.OFFER or call.keeps:
                    break
                self._collected = []
                self._handle_other(messages[0])
        except errors.NoDaemon:
            pass
        finally:
            self._receiving.release()
        self._has_collector = False
        self._resume.set()

    def hold(self, call: Call, is_accepted: bool) -> None:
        """Takes a call that release() or withdraw() will follow."""
        with self.lock:
            if not is_accepted:
                self.check_open()
            self.held.add(call)
            call._condition.thread = self._thread
            call.rank = self.pool.last_number

    def release(self, call: Call) -> None:
        with self.lock:
            self.held.remove(call)
            self.enter(call)

    def _look_for_hosts(self, call: Call) -> None:
        names = set(filter(None, (call.host, *call.hosts)))
        if _host_marks.claim(names) or names.isdisjoint(self.hosts.values()):
            with suppress(errors.NoDaemon):
                self.read_hosts()  # its notice may be on the way

    def open_calls(self) -> list[Call]:
        return [*self.held, *self.pool.calls.values()]

    # ---- the pool's effects; with the lock ----

    def assign(self, call: Call, tid: int) -> bool:
        function = call.function
        if function is None or not call.begin():
            return False
        try:
            sizes = self._remotes[tid].functions
            if function.key not in sizes:
                dropped = _code.make_room(sizes, len(function.data))
                head = _core.dumps((function.key, function.epoch, dropped))
                self.channel.send_parts(tid, p.FUNCTION, (*head, function.data))
                sizes[function.key] = len(function.data)
            call.attempt += 1
            if call.stay or call.depth or call.fingerprint:
                call.stay = call.fingerprint = None
                self.results.note_assignment(call, self.pool.workers[tid].host.name)
            self.channel.send_parts(tid, p.ITEM, (
                p.ITEM_HEAD.pack(call.number, function.key, call.flags, call.attempt), *call.parts))
        except errors.NoDaemon:
            pass  # the thread notices too, and the call is sent again
        except errors.Error as error:
            self.fail_later(call, error)
            return False
        return True

    def lost(self, call: Call, tid: int, host: str) -> None:
        is_known = tid in self._remotes  # else it was a task of an earlier connection

        def explain(_: p.Channel) -> None:
            ended = Ended("host lost")
            with suppress(errors.Error):
                ended = how_ended(tid) if is_known else ended
            self.fail_later(call, errors.WorkerLost(describe_loss(call, host, ended), "submit"),
                            host)

        def recover() -> None:
            label = call.label
            if not call.recover():
                return self.request(explain)
            self.health.take_repeat(label, host)
            self._failing.discard(call)
            self.run_status.recovered(call, host)

        self._failing.add(call)
        self.post(recover)

    def refuse(self, call: Call, reason: str) -> None:
        if (needs := call.options.needs) and any(_needs.size_of(needs)):
            return self.fail_later(call, (Stranded if call.attempt else errors.BadParam)(
                _needs.refusal(needs, [reason], call.title), "submit"))
        self.fail_later(call, (Stranded if call.attempt else errors.HostLost)(
            f"{call.title} has no host to run on: {reason}. Name several hosts in host=, or none",
            "submit"))

    def spawn(self, spawn: Spawn) -> None:
        self.request(self.spawner.spawn, spawn)

    def stop(self, tid: int, by_force: bool) -> None:
        if not by_force:
            with suppress(errors.NoDaemon):
                self.channel.send(tid, p.GO)
        elif self._may_have_run_code(tid):
            self.interrupts.abort(tid)
        else:
            self.interrupts.kill(tid)

    def _may_have_run_code(self, tid: int) -> bool:
        worker = self.pool.workers[tid]
        needs = worker.needs or self.origin.needs
        is_parked = needs and any(_needs.size_of(needs)) and not worker.has_grant
        return bool(self._remotes[tid].functions or (self.setup.initializer and not is_parked))

    def rescue(self, tid: int) -> bool:
        """A value for which the client has no room is computed again."""
        return not _object_server.rescue(tid) or all(
            blob.is_unfit for blob in _object_server.kept_by(tid))

    def interrupt(self, tid: int, number: int) -> None:
        self.interrupts.interrupt(tid, number)

    def replaced(self, end: End) -> None:
        if self.setup.initializer and end is not End.NEW_CODE:  # _take_outdated() has named that
            self.post(self.warn_once, end, explain_new_workers(end.value))

    def demand(self, tid: int, is_wanted: bool) -> None:
        with suppress(errors.NoDaemon):
            self.channel.send(tid, p.DEMAND, is_wanted)
        self.wake()  # for _watch_wait()

    def mark_login(self, host: Host, is_login: bool) -> None:
        host.is_login = is_login

    def give_up(self, host: Host) -> None:
        if self.pool.is_hopeless():
            self.post(self.fail_all, Broken(self._refusal() or host.problem or (
                f"the cluster of the login node {host.name} has left the virtual machine; create a "
                "new executor"), "spawn"))
        elif host.is_rejected:
            self.post(self.notify_once, host.problem, f"{host.name} is left out: {host.problem}")
        elif self._warns and not host.is_too_small:
            self.post(log.warning, "%s", host.problem)

    def _refusal(self) -> str:
        hosts = [host for host in self.pool.hosts.values() if host.problem]
        if not self.origin.needs or not any(host.is_too_small for host in hosts):
            return ""
        return _needs.refusal(self.origin.needs, [host.problem for host in hosts])

    def fail_later(self, call: Call, error: BaseException, host: str = "") -> None:
        self._failing.add(call)
        self.post(self._fail, call, error, host)

    def _fail(self, call: Call, error: BaseException, host: str) -> None:
        self._failing.discard(call)
        self.run_status.failed(call, error, host)
        call.fail(error)

    # ---- requests, and their Events ----

    def request(self, request: Request, *args: object) -> None:
        self._requests.put(partial(self.make_request, request, self.channel, *args))

    def _make_requests(self) -> None:
        for make in iter(self._requests.get, None):
            make()
        self.spawner.join()

    def make_request(self, request: Request, channel: p.Channel, *args: object) -> None:
        try:
            if event := request(channel, *args):
                self.post(self._apply, channel, event)
        except errors.NoDaemon:
            pass
        except Exception as error:
            self.post(self.fail_all, error)

    def _apply(self, channel: p.Channel, event: Event) -> None:
        if channel is self.channel:
            channel.check()
            with self.lock:
                event()

    def origin_on(self, host: str) -> Origin:
        """Blocks while the host gets its directory."""
        return self.origin

    def variables_for_record(self, host: str) -> list[bytes]:
        """A command of python= may start a container, which the recorder would break."""
        words = self.installer.command_of(host).split()
        is_plain = not words or (not words[1:] and os.path.basename(words[0]).startswith("python"))
        return [f"{_folder.PAUSED if is_plain else _folder.UNWATCHED}=1".encode()]

    def set_up(self, spawn: Spawn, tids: list[int], place: Place, origin: Origin) -> None:
        threads, origin = self.spawner.threads_on(spawn.host), origin._replace(variables=[])
        self._remotes.update((tid, _Remote(place, {})) for tid in tids)
        self.pool.spawned(spawn._replace(size=len(tids)), tids)
        for tid in tids:
            self.channel.watch(tid)
            # After a reload, only its first call can say with which code a worker initializes.
            self.channel.send(tid, p.SETUP, (
                spawn.host.name, self.pool.workers[tid].index, threads, self.setup, origin,
                self._reload_epoch > 0))

    # ---- for the receiver ----

    def began(self) -> None:
        _object_server.join(self, lambda error: self.post(self.fail_all, error))
        thread = threading.Thread(target=self._make_requests, name="pvm.Executor requests")
        thread.start()
        self._requester = thread

    def connected(self) -> None:
        self._remotes, self._starts = {}, Starts()
        self.interrupts.forget_workers()
        self.pool.disconnected()
        self.request(self.run_status.announce)

    def hosts_changed(self, new: dict[int, str]) -> None:
        for name in new.values():
            self.installer.forget(name)
        self.pool.set_hosts(dict.fromkeys(self.hosts.values()))
        if new:
            self.request(self.spawner.count_cpus, new)
        elif self.pool.is_hopeless():
            self.give_up(self.pool.hosts[next(iter(self.hosts.values()))])

    def receive(self, timeout: float) -> list[Message]:
        """Stands aside for a moment while a caller collects its own results."""
        if not self._has_collector or not timeout:
            return super().receive(timeout)
        self._has_collector = False
        self._resume.clear()
        self._receiving.release()
        self._resume.wait(COLLECT_S)
        self._receiving.acquire()
        messages, self._collected = self._collected, []
        return messages or super().receive(0)

    def handle(self, messages: list[Message]) -> None:
        results = []
        for message in messages:
            if message.tag == p.RESULT:
                results.append(message)
            else:
                self._take_results(results)
                results = []
                self._handle_other(message)
        self._take_results(results)

    def _take_results(self, messages: list[Message]) -> None:
        finished, defers = [], False
        with self.lock:
            for message in messages:
                tid, parts = message._source, message._parts
                if tid in self.verdicts.rejected:
                    continue
                number, run_us, succeeded = p.RESULT_HEAD.unpack_from(parts[0])
                # A nanosecond for each byte keeps large results out of backlogs and chunks.
                run_us += message.nbytes >> 10 if len(parts) > 1 else BACKLOG_US
                if not succeeded and (call := self.pool.calls.get(number)) and call.may_repeat(
                        str(parts[0][p.RESULT_HEAD.size:], "utf-8").split("\n")):
                    self.interrupts.time_limits.pop(tid, None)
                    self.pool.repeat(tid, number)
                    self.delays.take_retry(tid, number)
                if call := self.pool.result(tid, number, run_us):
                    host = self.pool.workers[tid].host.name
                    finished.append((call, parts, succeeded, run_us, host))
                    if (call.stay or message.nbytes > SMALL_BYTES) and awaiting_value(call):
                        self._is_dispatch_due = defers = True
                        call.large_on = host
            if not self._is_dispatch_due:
                self.pool.dispatch()
            self.health.judge(finished)
        try:
            self._deliver(finished)
        except BaseException:  # such as SystemExit in a callback; ended() fails the other calls
            self._failing.update(outcome[0] for outcome in finished)
            raise
        if defers:
            self.post(self._dispatch)

    def _deliver(self, outcomes: list[Outcome]) -> None:
        for call, parts, succeeded, run_us, host in outcomes:
            try:
                if succeeded and (call.stay or call.options.keep):
                    self.results.prepare(call, parts, host)
            except errors.WorkerLost as error:
                self.fail_later(call, error.with_traceback(None), host)
                continue
            call.deliver(parts, succeeded, run_us)
            self.run_status.delivered(call, parts, succeeded, run_us, host)

    def _dispatch(self) -> None:
        with self.lock:
            self._is_dispatch_due = False
            self.pool.dispatch()

    def before_time_limit(self, host: str) -> None:
        """Slurm is about to take a node of that host."""

    def wait_again(self, call: Call) -> None:
        PendingCalls(self).enter(call)

    def _handle_other(self, message: Message) -> None:
        tag, tid = message.tag, message._source
        if tid in self.verdicts.rejected and tag in VOID_TAGS:
            pass
        elif tag == p.OUTPUT:
            self._show_output(self._starts.read(message._mid))
        elif tag == p.TASK_END:
            self._take_end(message.int())
        elif tag == p.WANT:  # also from a worker's forked child
            context, tag, question = message.obj
            self.channel.send(tid, tag, self._answer(*question), context)
        elif tag == p.QUESTION:
            with self.lock:
                self.run_status.serve(message._mid)
                self.pool.dispatch()
        elif tag in POOL_EVENTS and tid in self.pool.workers:
            with self.lock:
                POOL_EVENTS[tag](self.pool, tid, *message.obj)
            self._show_output(tid)  # of its start, if it is ready now
        elif tag in DELAY_EVENTS and tid in self.pool.workers:
            with self.lock:
                DELAY_EVENTS[tag](self.delays, self.pool.workers[tid], *message.obj)
        elif tag in _FROM_WORKER and tid in self.pool.workers:
            _FROM_WORKER[tag](self, tid, *message.obj)
        else:
            self.handle_common(message)

    def _answer(self, question: str, *args: object) -> object:
        if question != "tracker":
            return self.modules.answer(question, *args)
        return _children.own_tracker() if self.origin.pid == os.getpid() else None

    def _has_started(self, tid: int) -> bool:
        worker = self.pool.workers.get(tid)
        return worker is not None and worker.state is not State.STARTING

    def _show_output(self, tid: int) -> None:
        if self._has_started(tid) and (text := self._starts.take(tid)) and self.setup.output:
            self.show(p.TEXT, (1, text))

    def _take_end(self, tid: int) -> None:
        """The end of the output explains a failed start, and the end of a worker in a cluster."""
        self.channel.check()
        self._starts.note_end(tid)
        if self._has_started(tid) and self.pool.workers[tid].host.cluster:
            with self.lock:
                self.pool.queue.worker_drain(tid)
        elif self._has_started(tid):
            self._worker_ended(tid, "")

    def _worker_ended(self, tid: int, output: str) -> None:
        self.channel.check()
        if (worker := self.pool.workers.get(tid)) and worker.host.cluster:
            worker.host.cluster.of_workers(worker.needs).take_end(
                worker, self._starts.taken.pop(tid, _launch.Taken()))
        with self.lock:
            if worker:
                place, call = self._remotes[tid].place, self.pool.call_of(tid)
                is_lost = worker.state is not State.ENDING
                self.verdicts.rejected.discard(tid)
                if worker.state is State.STARTING:
                    self.installer.note_failure(worker.host.name, output)
                    self.installer.doubt(worker.host.name, place)
                elif call and is_lost:
                    self.health.take_crash(call, tid, worker.host.name)
                    if worker.gpus:
                        self.delays.take_outcome(worker, False)
                self.pool.ended(tid, _launch.explain_failure(worker.host.name, output))
                del self._remotes[tid]
                if call and call.number in self.pool.calls and (is_lost or worker.host.problem):
                    self.health.take_repeat(call.label, worker.host.name)

    def withdraw(self, call: Call, error: BaseException, keeps_worker: bool = False) -> None:
        with self.lock:
            host, tid = self.pool.host_of(call.number), self.pool.queue.worker_of(call.number)
            is_ours = call in self.held or (self.pool.calls.get(call.number) is call and
                                            self.pool.withdraw(call.number, keeps_worker))
            self.held.discard(call)
            if is_ours and self.interrupts.defer(tid, partial(self._fail, call, error, host)):
                return self._failing.add(call)
        if is_ours:
            self._fail(call, error, host)

    def kill(self, call: Call) -> None:
        self.withdraw(call, errors.WorkerLost(f"{call.title} was killed", "kill"))

    def cancel_all(self) -> None:
        for call in self.open_calls():
            if call.cancel():
                self.withdraw(call, CancelledError())

    def interrupt_calls(self, calls: Iterable[Call] | None, cause: BaseException | None) -> None:
        self.interrupts.stop_calls(calls, cause)

    def kill_workers(self, is_all: bool) -> None:
        self.interrupts.kill_workers(is_all)

    def fail_all(self, error: BaseException) -> None:
        """Breaks the executor: the open calls, and all later ones, fail."""
        with self.lock:
            self.failure, self.is_closing = self.failure or error, True
        for call in self.open_calls():
            self.withdraw(call, error)

    def advance(self) -> float:
        pool, review_s = self.pool, self.health.advance()
        for tid, output in self._starts.over():
            self._worker_ended(tid, output)
        if self.delays.is_due:
            with self.lock:
                review_s = min(review_s, self.delays.advance())
        if self._missing.waiting or pool.undecided or pool.winding_down or pool.is_mixed:
            with self.lock:
                self._missing.settle()
                pool.renew()  # only now are the dependants of the last results in the pool
                pool.dispatch()
        if self.origin.needs or pool.is_mixed:
            review_s = min(review_s, self._watch_wait(),
                           RENEW_S if pool.is_mixed and pool.calls else math.inf)
        return min(self.interrupts.advance(), self._starts.sleep_s(), self._watch_placement(),
                   self.results.advance(), *map(Cluster.advance, pool.clusters()), review_s)

    def _watch_placement(self) -> float:
        if self.pool.deadline() == math.inf:
            return math.inf
        with self.lock:
            self.pool.expire(now := time.monotonic())
            return max(self.pool.deadline() - now, 0)

    def _watch_wait(self) -> float:
        with self.lock:
            reason = self.explain_wait()
            is_queued = any(cluster.queue for cluster in self.pool.clusters())
        if reason and not is_queued:  # a cluster tells that itself
            self.notify_once("wait", f"the {reason}. `pvm runs` lists those runs")
        return math.inf if reason else max(self._tell_wait_at - time.monotonic(), 0)

    def try_to_end(self) -> bool:
        with self.lock:
            return not (self.pool.calls or self.held or self._failing) and self.pool.close()

    def ended(self) -> None:
        if self.failure:
            self.fail_all(self.failure)
            for call in list(self._failing):
                call.fail(self.failure)
            self.pool.close()
        self.health.tell_repeats()
        _object_server.leave(self)
        self.modules.close()
        self._requests.put(None)
        if self._requester:
            self._requester.join()
        for cluster in self.pool.clusters():
            cluster.state_demand(None, lapse_s=1)
        self.run_status.withdraw()
        self._requester = None

    # ---- for the receiver: the handlers of _FROM_WORKER ----

    def _take_failed(self, tid: int, failure: Failure) -> None:
        error = Broken(f"the initializer failed: {failure[1]}", "submit")
        error.__cause__ = exception_of(failure)
        self.fail_all(error)

    def _take_parked(self, tid: int, room: int, slots: int, amounts: str, warning: str) -> None:
        """Compute nodes get their usual tasks, of which those that do not fit stay parked."""
        with self.lock:
            host = self.pool.workers[tid].host
            if room and host.has_nodes:
                room = max(host.cpus, 1)
            elif not self.pool.max_workers:
                room = min(room, slots)
            self.pool.parked(tid, room, amounts)
        if warning:
            self.notify_once((host, warning), f"{host.name}: {warning}")

    def _take_rejected(self, tid: int, problem: str, has_begun: bool) -> None:
        with self.lock:
            self.verdicts.take_unfit(tid, problem, has_begun)

    def _take_begun(self, tid: int, number: int) -> None:
        if call := self.pool.calls.get(number):
            time_s = time.monotonic() + (call.options.timeout or 0)
            self.interrupts.time_limits[tid] = Deadline(time_s, number)

    def _take_cut(self, tid: int, number: int, values: list[Any], dropped: int) -> None:
        if call := self.pool.calls.get(number):
            self.pool.workers[tid].results += 1
            call.cut(values, dropped)

    def _take_returned(self, tid: int, *numbers: int) -> None:
        with self.lock:
            for call in filter(None, map(self.pool.calls.get, numbers)):
                call.put_back()
            self.pool.returned(tid, numbers)
            self.pool.dispatch()

    def _take_outdated(self, tid: int, number: int, epoch: int, is_newer: bool,
                       modules: list[str]) -> None:
        with self.lock:
            self.pool.outdated(tid, epoch, is_newer)
        self._take_returned(tid, number)
        if epoch > self._reload_epoch:
            self._reload_epoch = epoch
            if self.setup.initializer:
                self.warn_once(End.MAX_TASKS if self.setup.max_tasks else epoch,
                               explain_new_workers(f"the change of {name_some(modules)}"))

    def _take_missing(self, tid: int, number: int, key: int) -> None:
        """The call waits again, until its lost arguments are computed anew."""
        worker, lost = self.pool.workers[tid], _blob.by_key.get(key)
        if type(lost) is Value and lost.readers.get(worker) == worker.results:
            del lost.readers[worker]  # it has asked in vain
        with self.lock:
            if call := self.pool.result(tid, number, BACKLOG_US):
                call.put_back()
                call.retries = min(call.retries, max(call.options.retries - call.attempt, 0))
                self.held.add(call)
        if call:
            refs = ObjectRefs()
            refs.blobs = [*blobs_in(call.parts)]
            refs.futures = [value.recipe.restore(value) for value in lost_values(call, lost)]
            call.parts = PartsWithRefs.of(call.parts, refs)
            self.wait_again(call)
        self._dispatch()

    def _take_want_data(self, tid: int, want: Want) -> None:
        worker = self.pool.workers[tid]
        if isinstance(value := _blob.by_key.get(want.key), Value):
            value.readers.setdefault(worker, worker.results)
        _object_server.want(self.channel, tid, want, self._remotes[tid].place)

    def _take_offer(self, tid: int, offer: Offer) -> None:
        self.interrupts.time_limits.pop(tid, None)
        self.results.take_offer(tid, self._remotes[tid].place, offer)

    def _take_hints(self, tid: int) -> None:
        self.send_hints(tid)

    def send_hints(self, tid: int) -> None:
        self.channel.send(tid, p.HINTS, [])

    def _take_fingerprint(self, tid: int, number: int, fingerprint: object) -> None:
        if call := self.pool.calls.get(number):
            call.fingerprint = fingerprint


# A worker's messages. Each function gets the worker's tid, and the fields of the message.
_FROM_WORKER: Handlers = {
    p.FAILED: Engine._take_failed,
    p.PARKED: Engine._take_parked,
    p.REJECTED: Engine._take_rejected,
    p.BEGUN: Engine._take_begun,
    p.CUT: Engine._take_cut,
    p.RETURNED: Engine._take_returned,
    p.OUTDATED: Engine._take_outdated,
    p.MISSING: Engine._take_missing,
    p.WANT_DATA: Engine._take_want_data,
    p.OFFER: Engine._take_offer,
    p.FINGERPRINT: Engine._take_fingerprint,
    p.HINTS: Engine._take_hints,
    p.LACKS: lambda engine, *fields: engine._missing.report(*fields),
    p.SOUGHT: lambda engine, *fields: engine._missing.answer(*fields),
}
