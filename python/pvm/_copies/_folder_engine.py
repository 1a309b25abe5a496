# SPDX-License-Identifier: BSD-3-Clause
"""The engine of an executor or an actor, whose directory follows its workers to other hosts.

It uses a service (_folder_service.py) in one of three ways:
- With copy_folder=True it starts one at once, which it shares with the actors beside it.
- Otherwise it starts one before its first worker on another computer. Hosts then get bare copies.
- If this task has inherited the directory, the engine only passes on what its workers report.

A sync first *drains*: it waits for the calls of all engines of the service, and parks what other
threads submit to the executor meanwhile. Once no engine has a call in its pool, it *moves* the
files, and parks every call.
"""
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from typing import Any

from .. import errors, machine
from .._api import _protocol as p
from .._base import _folder, _folder_service, _host_marks, _session
from .._base._folder_service import CLASH, OPEN, Options, pairs
from .._base._locks import Lock
from .._deploy._installer import is_local
from .._pool._actor import ActorEngine
from .._pool._call import Call, are_done
from .._pool._engine import Engine
from .._pool._map import Map, Piece
from .._pool._placement import Claim
from .._worker._origin import Origin
from ..messages import Message
from ._copies import CLOCK_STEP_NS, Copies, explain_clashes
from ._settling import Settling


class SyncedCopies(Copies):
    """With what its engines share for a sync."""

    def __init__(self, maker: "FolderEngine") -> None:
        super().__init__(maker, maker.folder_options)
        self.is_draining = self.is_moving = False
        self._draining, self._moving = Lock(), Lock()

    def _engines(self) -> list["FolderEngine"]:
        return [user for user in self.users.copy() if isinstance(user, FolderEngine)]

    def sync(self, maps: Iterable[Map]) -> None:
        if any(engine.is_own_thread() for engine in self._engines()):
            raise errors.Error("a callback cannot wait for the calls of its own executor; call "
                               "sync_folder() in another thread", "sync_folder")
        with self._draining:
            for unread in list(maps):
                unread.send_known()
            try:
                self.is_draining = True
                for engine in self._engines():
                    engine.await_calls()
                while not _session.interruptibly(self._move_if_idle):
                    for engine in self._engines():
                        engine.wait_until(engine.is_idle)
            finally:
                self.is_draining = False
                self._unpark()

    @contextmanager
    def around_graph(self) -> Iterator[None]:
        """dask makes directories in the client and fills them in calls, and the program has no
        place for a sync in between. This waits for no other call, unless that is interrupted."""
        for engine in self._engines():
            engine.await_interrupted()
        _session.interruptibly(self._move_if_idle)
        yield

    def _unpark(self) -> None:
        for engine in self._engines():
            engine.post(engine.unpark)

    def _move_if_idle(self) -> bool:
        with self._moving:
            with ExitStack() as locks:
                for engine in (engines := self._engines()):
                    engine.lock.acquire()
                    locks.callback(engine.lock.release)
                if not all(map(FolderEngine.is_idle, engines)):
                    return False
                self.is_moving = True
            try:
                self._move()
            finally:
                self.is_moving = False
                self._unpark()
        return True

    def _move(self) -> None:
        time.sleep(CLOCK_STEP_NS / 1e9)  # so that no earlier change can pass for a later one
        began_ns = time.time_ns()
        answer = self.move("sync")
        left = pairs(answer, OPEN)
        if not left:  # otherwise those files must still count as changed
            self.note_sync(began_ns)
        if not answer[_folder_service.FAILURE]:
            self.unfinished = {host for host, _ in left if host}
            self.with_tasks = set()
        for engine in self._engines():
            engine.tell_synced()
        _folder_service.check(answer, "sync_folder")
        if clashes := pairs(answer, CLASH):
            raise errors.Error(explain_clashes(clashes), "sync_folder")


class FolderEngine(Engine):
    def __init__(self, *arguments: Any, **named: Any) -> None:
        super().__init__(*arguments, **named)
        self.folder_options = Options(self.origin.folder)  # set them before start()
        self.began_ns = time.time_ns()
        self._inherits = _folder.is_inherited()
        self._names: tuple[str, ...] = ()
        self._settling = Settling(self)
        self._starting = Lock()  # the service
        self._parked: dict[Call, Callable[[], None]] = {}  # held, with what lets each go on

    # ---- its start and its end ----

    def prepare(self, hosts: machine.Hosts) -> None:
        super().prepare(hosts)
        beside = _folder.beside() if self.setup.is_actor else None
        if (isinstance(beside, SyncedCopies) and
                beside.options.same_path >= self.folder_options.same_path and beside.join(self)):
            self.copies = beside
        elif self.folder_options.is_copy:
            self._start_service()
        inherited = _folder.top() if self._inherits else ""
        self._names = _folder.names_of(self.copies.folder if self.copies else
                                       inherited or self.origin.folder)

    def _start_service(self) -> None:
        copies = SyncedCopies(self)
        if not self.setup.is_actor:  # which needs only one host
            try:
                copies.prepare((row.hi_name for row in _host_marks.usable()), "Executor")
            except BaseException:
                copies.abandon()
                raise
            _folder.offered.append(copies)
        self.copies = copies

    def ended(self) -> None:
        super().ended()
        if copies := self.copies:
            if copies in _folder.offered and not self.setup.is_actor:
                _folder.offered.remove(copies)
            copies.leave(self, fetches=not self.setup.is_actor)

    def check_end(self) -> None:
        if failure := _folder_service.untold.pop(self, ""):
            raise errors.Error(failure, "shutdown")

    # ---- its workers ----

    def connected(self) -> None:
        self._settling.forget()
        if self.copies and not self.folder_options.is_copy and not self.copies.options.is_copy:
            copies, self.copies = self.copies, None  # its service has lost the daemon
            copies.leave(self, fetches=True)
        super().connected()

    def hosts_changed(self, new: dict[int, str]) -> None:
        if self.copies:
            for name in self.copies.paths.keys() - self.hosts.values():
                self.copies.forget_host(name)
        super().hosts_changed(new)

    def _needs_service(self, host: str) -> bool:
        if self.copies and self.copies.options.is_copy:
            return True
        return not (self._inherits or is_local(host))

    def origin_on(self, host: str) -> Origin:
        if self._needs_service(host):
            with self._starting:
                self.copies = copies = self.copies or SyncedCopies(self)
            copies.prepare([host], "spawn")
            if not copies.paths.get(host):  # it has wd=
                return self.origin
            variables = [copies.variable]
        elif self._inherits:
            variables = [_folder.inherited_variable()]
        else:
            return self.origin
        if is_watched := not self._inherits or bool(self.copies) or _folder.is_watched:
            variables += f"{_folder.WATCHED}=1".encode(), *self.variables_for_record(host)
        return self.origin._replace(
            variables=self.origin.variables + variables, folder_names=self._names,
            is_watched=is_watched,
            is_bare=host in self.copies.bare if self.copies else _folder.is_bare)

    def _worker_ended(self, tid: int, output: str) -> None:
        self._settling.defer_end(tid, super()._worker_ended, tid, output)

    def before_time_limit(self, host: str) -> None:
        """A node that has a copy of its own would take the open files along."""
        def fetch(_: object, copies: Copies) -> None:
            copies.ask("fetch")  # the end tells of failures
        if self.copies and host in self.copies.unfinished | self.copies.with_tasks:
            self.request(fetch, self.copies)

    # ---- their messages ----

    def handle(self, messages: list[Message]) -> None:
        if not (self.copies or self._inherits):
            return super().handle(messages)
        free: list[Message] = []
        for message in messages:
            if message.tag in (p.USED, p.SPAWNED):
                self.handle_judged(free)
                free = []
                self._take_report(message)
            elif not self._settling.hold(message):
                free.append(message)
        self.handle_judged(free)

    def collect(self, call: Call) -> None:
        if not self._settling.held:
            super().collect(call)

    def _take_report(self, message: Message) -> None:
        worker = self.pool.workers.get(message.source)
        if not self.copies:
            if _session.to_parent:
                _session.to_parent.tell(message.tag, *message.obj)
        elif message.tag == p.SPAWNED:
            self.copies.with_tasks.update(message.obj)
        elif worker and worker.tid not in self.verdicts.rejected:
            self._settling.take_report(worker, *message.obj)

    def send_hints(self, tid: int) -> None:
        def explain(channel: p.Channel, copies: Copies, host: str) -> None:
            channel.send(tid, p.HINTS, copies.explain(host))
        if not self.copies:
            return super().send_hints(tid)
        self.request(explain, self.copies, _session.host_name(tid))

    def handle_judged(self, messages: list[Message]) -> None:
        if not self._settling.failures:
            return super().handle(messages)
        for message in messages:
            if not self._fail_if_due(message):
                super().handle([message])

    def _fail_if_due(self, message: Message) -> bool:
        """Also drops the first values of such a chunk."""
        failures = self._settling.failures
        if message.tag != p.RESULT:
            return message.tag == p.CUT and message.obj[0] in failures
        number, run_us, _ = p.RESULT_HEAD.unpack_from(message._parts[0])
        if number not in failures:
            return False
        with self.lock:
            error, host = failures.pop(number), self.pool.host_of(number)
            if call := self.pool.result(message.source, number, run_us):
                self.fail_later(call, error, host)
            self.pool.dispatch()
        return True

    # ---- its calls ----

    def submit(self, call: Call, is_accepted: bool = False) -> None:
        if self.copies:
            with self.lock:
                if self.copies.is_draining and not (is_accepted or isinstance(call, Piece)):
                    self.check_open()
                    return self._park(call, partial(self.submit, call, True))
        super().submit(call, is_accepted)

    def enter(self, call: Call, least: Claim | None = None) -> None:
        if self.copies and self.copies.is_moving:
            return self._park(call, partial(self._enter_with_lock, call, least))
        call.submit_ns = call.submit_ns or time.time_ns()
        super().enter(call, least)

    def _enter_with_lock(self, call: Call, least: Claim | None) -> None:
        with self.lock:
            self.enter(call, least)

    # ---- its part in a sync ----

    def _park(self, call: Call, go_on: Callable[[], None]) -> None:
        self.held.add(call)
        self._parked[call] = go_on

    def unpark(self) -> None:
        with self.lock:
            parked = [go_on for call, go_on in self._parked.items() if call in self.held]
            self.held -= self._parked.keys()
            self._parked = {}
        for go_on in parked:
            go_on()

    def is_own_thread(self) -> bool:
        return threading.current_thread() is self._thread

    def is_idle(self) -> bool:
        """An interrupted call has left the pool, but its worker may still be in a `finally`."""
        pool = self.pool
        return not pool.calls and (bool(self.failure) or
                                   not any(map(pool.queue.running_on, pool.workers)))

    def await_interrupted(self) -> None:
        self.wait_until(lambda: bool(self.pool.calls) or self.is_idle())

    def await_calls(self) -> None:
        with self.lock:
            calls = [call for call in self.open_calls() if call not in self._parked]
        self.wait_until(partial(are_done, calls))

    def tell_synced(self) -> None:
        with self.lock, suppress(errors.NoDaemon):
            for tid in self.pool.workers:
                self.channel.send(tid, p.SYNCED)


class FolderActorEngine(FolderEngine, ActorEngine):
    pass
