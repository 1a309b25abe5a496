# SPDX-License-Identifier: BSD-3-Clause
"""The engine of an executor or an actor whose folder follows its workers. A plain Engine knows
nothing of this, and so pays nothing for it.

Either this process has the service of that folder (_folder_service.py), which an executor shares
with the actors beside it. Or this task has inherited the folder; then the engine only passes on
what its workers say about their copies.

A sync first *drains*: it waits for the calls of all those engines, and parks what other threads
submit to the executor meanwhile. Once no engine has a call in its pool, it *moves* the files, and
parks every call.
"""
import math
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from typing import Any
from weakref import WeakSet

from .. import errors, machine
from .._api import _protocol as p
from .._base import _folder, _folder_service, _host_marks, _process, _session
from .._base._folder_service import BACK, CLASH, OPEN, READ, Service, pairs
from .._base._locks import Lock
from .._pool._actor import ActorEngine
from .._pool._call import Call, Condition, are_done
from .._pool._engine import Engine
from .._pool._map import Map, Piece
from .._pool._pending_calls import futures_of
from .._pool._placement import Claim
from .._serialize._patches import notebook_shell
from .._worker import _result_log
from .._worker._origin import Origin
from ..messages import Message
from ._missed_files import END_ACTOR, SYNC, MissedFiles, name_files, without_own

REVIEW_S = 5  # a warning waits so long for further files that it can name


class _Observed(Condition):
    """Every way to learn that a future is done takes its condition, or sleeps in it."""

    on_look: Callable[[], None]
    _is_done = False

    def notify_all(self) -> None:
        self._is_done = True
        if self._sleepers:
            self.on_look()
        super().notify_all()

    def acquire(self) -> None:
        super().acquire()
        if self._is_done:
            self.on_look()

    def __enter__(self) -> None:
        if self._is_done:
            self.on_look()
        super().__enter__()


class Copies(Service):
    """A service, with what its engines share."""

    def __init__(self, maker: "FolderEngine", same_path: bool) -> None:
        super().__init__(maker, same_path, maker.read_only)
        self.missed = MissedFiles(self, END_ACTOR if maker.setup.is_actor else SYNC)
        self.is_draining = self.is_moving = False
        self._draining, self._moving = Lock(), Lock()
        self.log = _result_log.Log(*self.logs[0]) if self.logs else None
        if self.log:
            _result_log.start(self.log)

    def end(self, user: object) -> None:
        super().end(user)
        if self.log:
            self.log.add_output()

    def _engines(self) -> list["FolderEngine"]:
        return [user for user in self.users.copy() if isinstance(user, FolderEngine)]

    def note_tasks(self, tids: list[int]) -> None:
        """The program may hear from them at any time."""
        super().note_tasks(tids)
        self.missed.used.start()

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
        """dask makes folders in the client and fills them in calls, and the program has no place
        for a sync in between. This waits for no other call, unless that is interrupted."""
        for engine in self._engines():
            engine.await_interrupted()
        _session.interruptibly(self._move_if_idle)
        yield
        if self.changed:
            _session.interruptibly(self._move_if_idle)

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
                self._move(engines[0])
            finally:
                self.is_moving = False
                self._unpark()
        return True

    def _move(self, speaker: Engine) -> None:
        (used := self.missed.used).stop()
        for read_us in self.ask("read")[READ]:
            used.discount(int(read_us))
        missed = self.missed.find()
        answer = self.move("sync")
        self.missed.tell(missed + [(host, name) for host, name in
                                   pairs(answer, BACK) + self.came_back if used.has(name)])
        left = pairs(answer, OPEN)
        if named := without_own(self.folder, left):
            speaker.warn(f"sync_folder() has not moved {name_files(named)}, since it leaves open "
                         "files alone; close them first")
        self.missed.begin()
        if not answer[_folder_service.FAILURE]:
            self.changed = {host for host, _ in left if host}
        for engine in self._engines():
            engine.tell_synced()
        _folder_service.check(answer, "sync_folder")
        if clashes := pairs(answer, CLASH):
            raise errors.Error(
                f"another computer has also written {name_files(clashes)}, so each version may "
                "have only a part; versions that differ lie here as NAME and NAME.jobN. Give each "
                "call a file of its own, also for a log", "sync_folder")


class FolderEngine(Engine):
    def __init__(self, *arguments: Any, **named: Any) -> None:
        super().__init__(*arguments, **named)
        self.copy_folder = self.same_path = False  # the user's options; set them before start()
        self.read_only: list[str] = []
        self._names: tuple[str, ...] = ()
        self._review_at = math.inf
        self._dependants = WeakSet[Call]()  # their arguments have futures
        self._parked: dict[Call, Callable[[], None]] = {}  # held, with what lets each go on

    # ---- its start and its end ----

    def prepare(self, hosts: machine.Hosts) -> None:
        super().prepare(hosts)
        beside = _folder.beside() if self.setup.is_actor else None
        if isinstance(beside, Copies) and beside.same_path >= self.same_path and beside.join(self):
            self.copies = beside
        elif self.copy_folder:
            self._start_service()
        self._names = _folder.names_of(self.copies.folder if self.copies else
                                       _folder.top() or self.origin.folder)

    def _start_service(self) -> None:
        copies = Copies(self, self.same_path)
        if not self.setup.is_actor:  # which needs only one host
            try:
                copies.prepare((row.hi_name for row in _host_marks.usable()), "Executor")
            except BaseException:
                copies.abandon()
                raise
            _folder.offered.append(copies)
            if shell := notebook_shell():
                shell.events.register("post_run_cell", self._end_cell)
        self.copies = copies

    def _end_cell(self, *_: object) -> None:
        if self.copies and self.copies.changed:
            _session.interruptibly(partial(self.copies.missed.review, lambda _: True))

    def ended(self) -> None:
        super().ended()
        if not (copies := self.copies):
            return
        if is_executor := not self.setup.is_actor:
            _folder.offered.remove(copies)
            with suppress(AttributeError, ValueError):  # without a notebook
                notebook_shell().events.unregister("post_run_cell", self._end_cell)
        if is_executor or copies.users == [self]:
            copies.missed.used.stop()
            copies.missed.review(copies.missed.used.may_have)
        copies.leave(self, fetches=is_executor)

    def check_end(self) -> None:
        if failure := _folder_service.untold.pop(self, ""):
            raise errors.Error(failure, "shutdown")

    # ---- its workers ----

    def hosts_changed(self, new: dict[int, str]) -> None:
        if self.copies:
            for name in self.copies.paths.keys() - self.hosts.values():
                self.copies.paths.pop(name, None)  # it may come back
        super().hosts_changed(new)

    def origin_on(self, host: str) -> Origin:
        service = self.copies
        variables = [service.variable if service else _folder.inherited_variable()]
        if is_watched := bool(service) or _folder.is_watched:
            variables.append(f"{_folder.WATCHED}=1".encode())
        return self.origin._replace(variables=self.origin.variables + variables,
                                    folder_names=self._names, is_watched=is_watched,
                                    result_log=service.log if service else None)

    def handle_common(self, message: Message) -> None:
        if message.tag == p.READS and self.copies:
            return self.copies.missed.note_reads(*message.obj)
        if message.tag != p.COPY:
            return super().handle_common(message)
        host, has_changed = message.obj
        if self.copies:
            (self.copies.changed if has_changed else self.copies.missed.copy_hosts).add(host)
            if (worker := self.pool.workers.get(message.source)) and worker.host.name != host:
                self.copies.missed.note_call(host)  # by an executor within a call
        elif _session.to_parent:
            _session.to_parent.tell(p.COPY, host, has_changed)

    def before_time_limit(self, host: str) -> None:
        """A node that has a copy of its own would take the files along."""
        def fetch(_: object, copies: Copies) -> None:
            copies.ask("fetch")  # the end tells of failures
        if self.copies and host in self.copies.changed:
            self.request(fetch, self.copies)

    # ---- its calls ----

    def _review(self, _: object) -> None:
        assert self.copies
        self.copies.missed.review()

    def _plan_review(self) -> None:
        if self._review_at == math.inf:
            self._review_at = time.monotonic() + REVIEW_S * _process.patience()
            self.wake()

    def advance(self) -> float:
        if self._review_at <= (now := time.monotonic()):
            self._review_at = math.inf
            self.request(self._review)
        return min(super().advance(), max(self._review_at - now, 0))

    def _note_submit(self, call: Call) -> None:
        """The later pieces of a map belong to the submit of its first."""
        if not self.copies:
            return
        call._condition.on_look = partial(self.copies.missed.note_look, self.copies.missed.used)
        call._condition.__class__ = _Observed
        if isinstance(call, Piece) and call.index:
            return
        if self.copies.missed.note_submit(call.continues_step and call not in self._dependants):
            self._plan_review()

    def submit(self, call: Call, is_accepted: bool = False) -> None:
        with self.lock:
            if self.copies and self.copies.is_draining and not (is_accepted or
                                                                isinstance(call, Piece)):
                self.check_open()
                return self._park(call, partial(self.submit, call, True))
        self._note_submit(call)
        super().submit(call, is_accepted)

    def hold(self, call: Call, is_accepted: bool) -> None:
        if not is_accepted:
            self._note_submit(call)
        if futures_of(call):
            self._dependants.add(call)
        super().hold(call, is_accepted)

    def release(self, call: Call) -> None:
        if call in self._dependants:
            self._note_submit(call)
        super().release(call)

    def enter(self, call: Call, least: Claim | None = None) -> None:
        def go_on() -> None:
            with self.lock:
                self.enter(call, least)
        if self.copies and self.copies.is_moving:
            return self._park(call, go_on)
        super().enter(call, least)

    def assign(self, call: Call, tid: int) -> bool:
        if self.copies and self.copies.missed.note_call(self.pool.workers[tid].host.name):
            self._plan_review()
        return super().assign(call, tid)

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
