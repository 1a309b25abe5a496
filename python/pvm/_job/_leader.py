# SPDX-License-Identifier: BSD-3-Clause
"""The leader of a job: a task that runs the calls of the store and writes the ledger.

Leader and standby follow the rules of src/batch/durable/succession.h, with the lock
pvm.job.NAME.leader. A leader unpickles none of the user's data. It ends when all items are done and
no client is left.

A client spawns the leader, and the leader its standby; each new task gets ORIGIN and answers READY.
Calls and results travel only through the store. The client writes a page of calls and then sends
HELLO; the leader writes a page of results and then sends NEWS. So a message that is lost with its
task loses no data: the next leader, or the next client, reads the pages.
"""
import bisect
import json
import os
import sys
import time
from collections import Counter, deque
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from .. import _core, errors, lib, mailboxes
from .._api import _protocol as p
from .._api._digest import digest
from .._api._pickling import Parts
from .._api._starts import Starts
from .._base import _folder, _host_marks, _launch, _lifetime, _session
from .._deploy._installer import Place, Installer, Unfit, is_local
from .._pool._call import Call, Options
from .._pool._engine import Engine
from .._pool._status import Home
from .._serialize._code import Function
from .._serialize._modules import StoredModules
from .._serialize._to_client import failure_of
from .._worker._origin import Origin, without_secrets
from ..messages import Message
from ._store import CALLS, RESULTS, Batch, Result, Store, enter, open_store

POLL_S = 0.01
PAGE_INTERVAL_S = 0.01  # keeps the pages of short items few
STREAK_MAX, SHORT_LIFE_S = 5, 60
_DIALECT_ENTRY = _lifetime.PREFIX + "dialect.%x"  # of a leader or a standby, by its tid


def is_foreign(leader: int) -> bool:
    """True if that leader may misread the pages and messages of this release."""
    with suppress(errors.NotFound):
        return bool(mailboxes.read(_DIALECT_ENTRY % leader) != _launch.DIALECT)
    return lib.pstat(leader) == lib.PvmOk


class Streak:
    """Counts the leaders in a row that have ended soon and without a result. The client has one,
    and each standby inherits that of its leader, so that neither replaces them for ever."""

    def __init__(self, count: int = 0) -> None:
        self.count, self._since = count, time.monotonic()

    def reset(self) -> None:
        self.count = 0

    def note_end(self, counts: bool = True) -> None:
        since, self._since = self._since, time.monotonic()
        if self._since - since >= SHORT_LIFE_S:
            self.count = 0
        if counts:
            self.count += 1

    @property
    def is_hopeless(self) -> bool:
        return self.count >= STREAK_MAX

    def explain(self, job: str, last_words: str) -> str:
        cause = (f"with {last_words}" if last_words else
                 "perhaps for lack of memory, since a controller holds all calls")
        return (f"the controller of job {job!r} has ended {self.count} times in a row without a "
                f"result, {cause}; fix that, and run the script again")


class Candidates:
    """Starts leaders or standbys, and avoids the hosts on which they fail to start."""

    def __init__(self, channel: p.Channel, store: Store, max_workers: int | None,
                 origin: Origin, installer: Installer) -> None:
        self._channel, self._origin, self._installer = channel, origin, installer
        self._mark = [json.dumps(installer.environment.mark)] if installer.environment else []
        self._place = Place(sys.executable)
        self._arguments = _launch.DIALECT, store.job, store.folder, str(max_workers or 0)
        self._succession = _core.Succession()
        self._starts = Starts()
        self._job, self._host = store.job, ""
        self.problem = ""
        self.has_begun = False  # whether the last task to end had got past its start
        self.last_words = ""  # the last line of output of such a task

    def _choose_host(self, taken: Counter[int]) -> bool:
        hosts = _host_marks.usable(self._job)
        index = self._succession.choose([(host.hi_tid, taken[host.hi_tid]) for host in hosts],
                                        _session.state.host)
        if index >= 0:
            self._host = hosts[index].hi_name
        return index >= 0

    def spawn(self, is_standby: bool, clients: tuple[int, ...] = (), streak: int = 0) -> int:
        """Prefers a host without this task and without a client. 0 if all hosts fail.

        It takes no compute node, which its workers need and which Slurm would take away."""
        taken = Counter(map(lib.tidtohost, clients))
        self._channel.check()
        while self._choose_host(taken):
            try:
                self._place = place = self._installer.provide(self._host)
                arguments = _launch.python_arguments(
                    __name__, *self._arguments, "standby" if is_standby else "leader",
                    *self._mark, home=place.home)
                tid, = place.spawn(self._channel, arguments, self._host, flags=lib.PvmMppFront)
                self._succession.started(tid)
                origin = self._origin if is_local(self._host) else without_secrets(self._origin)
                self._channel.send(tid, p.ORIGIN, (origin, streak))
                return tid
            except errors.Error as error:
                self._channel.check()
                self._installer.doubt(self._host, self._place)
                self._succession.refused(type(error) is Unfit)
                self.problem = str(error)
        return 0

    def handle(self, message: Message) -> None:
        if message.tag == p.OUTPUT:
            self._starts.read(message._mid)
        elif message.tag == p.READY:
            self._succession.proved(message.source)

    def note_end(self, tid: int) -> None:
        self._starts.note_end(tid, self._succession.is_starting(tid))

    def sleep_s(self) -> float:
        return self._starts.sleep_s()

    def ended(self) -> Iterator[int]:
        """The tasks of note_end(); one that has failed to start comes after its last output."""
        for tid, text in self._starts.over():
            self.has_begun = not self._succession.is_starting(tid)
            if self.has_begun:
                self.last_words = text.strip().rpartition("\n")[2] or self.last_words
            elif not self._installer.note_failure(self._host, text):
                self._installer.doubt(self._host, self._place)
                self._succession.refused(False)
                self.problem = _launch.explain_failure(self._host, text)
            yield tid


Work = tuple[Function, Parts, Options, int]  # the arguments of a Call; the last is its number


class Item(Call):
    leader: "Leader"
    work: Work

    def deliver(self, parts: Parts, succeeded: bool, run_us: int) -> None:
        self.leader.unwritten.append((self.index, succeeded, parts))
        self.leader.wake()

    def fail(self, error: BaseException) -> None:
        if self.leader.engine.failure:  # not the item's fault: a later run tries it again
            self.leader.wake()
        else:
            self.deliver((b"", *_core.dumps(failure_of(error))), False, 0)


class JobEngine(Engine):
    leader: "Leader"

    def origin_on(self, host: str) -> Origin:
        origin = self.origin
        assert origin.job_files
        variables = [origin.job_files.address, *self.variables_for_record(host)]
        if host in origin.job_files.sharing_hosts:
            if "*" in origin.per_host or f"{_folder.UNWATCHED}=1".encode() in variables:
                return origin
            return origin._replace(
                variables=[*origin.variables, *variables, f"{_folder.PROVED}=1".encode()])
        if self.spawner.has_own_directory(host):
            return origin
        return origin._replace(variables=origin.variables + variables, is_bare=True)

    def show(self, tag: int, content: Any) -> None:
        self.leader.tell_clients(tag, (content,))

    def warn(self, text: str, is_notice: bool = False) -> None:
        self.show(p.TEXT, (2, f"{text}\n".encode()))

    def home(self) -> Home:
        leader = self.leader
        standby = self.hosts.get(lib.tidtohost(leader.standby), "") if leader.standby else ""
        return Home(len(leader.done), standby, leader.store.folder or "the mailboxes")


class Leader:
    def __init__(self, store: Store, max_workers: int | None, setup: p.Setup,
                 origin: Origin, installer: Installer, streak: Streak) -> None:
        self.store, self.streak = store, streak
        self.channel = p.Channel(_session.JOB_CONTEXT)
        job_id = int.from_bytes(digest((store.job, store.folder))[-8:], "big")
        self.engine = JobEngine(max_workers, setup, origin, installer, store.job, job_id)
        self.engine.leader = self
        self.candidates = Candidates(self.channel, store, max_workers, origin, installer)
        self.standby = 0
        self.clients: set[p.Address] = set()
        self.engine.modules = self.modules = StoredModules()
        self.functions: dict[tuple[bytes, int], Function] = {}
        self.count = 0
        self.done: dict[int, Result] = {}  # by earlier leaders; without their parts
        self.failed: dict[int, Work] = {}  # a client may withdraw these failures
        self.firsts: list[int] = []  # of the batches
        self.changed_options: dict[int, Options] = {}  # by those; only their needs count
        self.first_page = 0  # the first page of results that this leader writes
        self.items: dict[int, Item] = {}
        self.unwritten: deque[Result] = deque()
        self.is_awake = False

    def wake(self) -> None:
        if not self.is_awake:
            self.is_awake = True
            self.channel.send(self.channel.tid, p.WAKE)

    def add_client(self, tid: int, context: int) -> None:
        if (tid, context) not in self.clients:
            self.clients.add((tid, context))
            self.channel.watch(tid)
            self.channel.send(tid, p.NEWS, context=context)

    def tell_clients(self, tag: int, content: object = None) -> None:
        for client in list(self.clients):
            self.channel.send_to(client, tag, content)

    def start_standby(self) -> None:
        self.standby = self.candidates.spawn(True, tuple(tid for tid, _ in self.clients),
                                             self.streak.count)
        if self.standby:
            self.channel.watch(self.standby)

    def add_batch(self, batch: Batch) -> None:
        if batch.first != self.count:
            return
        self.firsts.append(batch.first)
        self.count += len(batch.items)
        self.modules.add(batch.modules, batch.packages)
        self.modules.imported |= batch.setup.imported
        key = batch.function, self.modules.epoch
        function = self.functions.setdefault(key, Function(batch.name, *key))
        for number, data in enumerate(batch.items, batch.first):
            work = function, (data,), batch.options, number
            if number not in self.done:
                self.start_item(work)
            elif not self.done[number][1]:
                self.failed[number] = work

    def start_item(self, work: Work) -> None:
        function, parts, options, number = work
        if self.changed_options:
            first = self.firsts[bisect.bisect(self.firsts, number) - 1]
            options = options._replace(needs=self.changed_options.get(first, options).needs)
        if options.needs:
            self.engine.allow_needs()
        item = Item(function, parts, options, number)
        item.leader, item.work = self, work
        self.items[item.index] = item
        self.engine.submit(item)

    def read_withdrawals(self) -> None:
        for page in self.store.new_pages(RESULTS):
            for number, succeeded, _ in page:
                if succeeded is None and number in self.failed:
                    self.done.pop(number, None)
                    self.start_item(self.failed.pop(number))

    def read_batches(self, *known: Batch) -> None:
        batches = [*known, *self.store.new_pages(CALLS)]
        self.changed_options |= {batch.first: batch.options for batch in batches if not batch.items}
        for batch in batches:
            self.add_batch(batch)

    def write_page(self) -> None:
        self.is_awake = False
        if page := [self.unwritten.popleft() for _ in range(len(self.unwritten))]:
            if not self.store.append(RESULTS, page):
                self.read_withdrawals()
            for number, succeeded, _ in page:
                item = self.items.pop(number)
                if not succeeded:
                    self.failed[number] = item.work
            if self.streak.count and self.standby:  # the standby has inherited the count
                self.channel.send(self.standby, p.NEWS)
            self.streak.reset()
            self.tell_clients(p.NEWS, self.first_page)
            time.sleep(PAGE_INTERVAL_S if self.items else 0)

    def handle(self, message: Message) -> None:
        self.candidates.handle(message)
        if message.tag == p.HELLO and isinstance(message.obj, int):  # of the first revision
            self.channel.send(message.source, p.FAILED, (None, (
                f"job {self.store.job!r} runs under pvm {_launch.DIALECT}; use that here"), ""),
                message.obj)
        elif message.tag == p.HELLO:
            self.add_client(message.source, message.obj[0])
            if lost := set(message.obj[2:]).difference(self.store.damaged):  # they count as done
                raise errors.Error(f"{self.store.name_damage(RESULTS, min(lost))}; run the script "
                                   "again, which repeats the items of that page")
            self.read_batches()
            self.read_withdrawals()
        elif message.tag == p.BYE:
            self.clients.discard((message.source, message.obj))
            self.read_batches()
        elif message.tag == p.TASK_END:
            tid = message.int()
            self.clients = {client for client in self.clients if client[0] != tid}
            self.read_batches()
            if tid == self.standby:
                self.candidates.note_end(tid)
        elif message.tag == p.KILL and message.obj in self.items:
            self.engine.post(self.engine.kill, self.items[message.obj])
        elif message.tag == p.FORGET:
            raise errors.Error(f"job {self.store.job!r} was ended by pvm.forget() or `pvm runs`")

    def lead(self, first: Batch) -> None:
        self.modules.add(first.modules, first.packages)
        self.modules.imported |= first.setup.imported
        self.engine.start((), self.store.job)
        try:
            self.start_standby()
            for page in self.store.new_pages(RESULTS):
                for number, succeeded, _ in page:
                    enter(self.done, (number, succeeded, ()))
            self.first_page = self.store.tell(RESULTS)
            self.read_batches(first)
            while self.items or self.clients:
                for message in self.channel.receive(timeout=self.candidates.sleep_s()):
                    self.handle(message)
                for _ in self.candidates.ended():
                    self.start_standby()
                self.write_page()
                self.engine.check_open()
        except Exception as error:
            self.tell_clients(p.FAILED, failure_of(error))
        self.store.note_end(self.count, self.count - len(self.items), len(self.failed))
        if self.standby:
            self.channel.kill(self.standby)
        self.engine.abort(None)


def _installer_for(mark: str) -> Installer:
    """With a mark, this process runs in the client's environment or in a copy, and passes it on."""
    if not mark:
        return Installer()
    from .._deploy._archive import Environment, Mark
    return Installer(Environment(Mark(*json.loads(mark))))


def main(version: str, job: str, folder: str, max_workers: str, role: str, mark: str = "") -> None:
    _launch.require_version(version)
    store, parent, to_parent = open_store(job, folder), lib.parent(), p.Channel(lib.getcontext())
    if folder and not os.path.isdir(os.path.join(folder, job)):
        sys.exit(f"it does not see the store {folder}")
    origin, count = to_parent.next_object(parent, p.ORIGIN)
    streak = Streak(count)
    mailboxes.write(_DIALECT_ENTRY % lib.mytid(), _launch.DIALECT, lib.PvmMboxDefault)
    to_parent.send(parent, p.READY)
    if role == "standby":
        to_parent.watch(parent)
        to_parent.receive(tag=p.TASK_END)
        if to_parent.receive(tag=p.NEWS, timeout=0):
            streak.reset()
        streak.note_end()
        if streak.is_hopeless:
            return
    _lifetime.hold()
    if store.claim():
        if first := next(store.new_pages(CALLS), None):
            leader = Leader(store, int(max_workers) or None, first.setup, origin,
                            _installer_for(mark), streak)
            if role == "leader":
                leader.add_client(parent, to_parent.context)
            leader.lead(first)
        lib.delinfo(store.leader_entry, 0, 0)
    _lifetime.release()
