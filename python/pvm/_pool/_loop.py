# SPDX-License-Identifier: BSD-3-Clause
"""The thread of an executor: it receives in a context of its own, and outlives its daemon."""
import logging
import os
import sys
import threading
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures.process import BrokenProcessPool
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from .. import errors, lib, machine
from .._api import _protocol as p
from .._base import _host_marks, _lifetime, _logs, _process, _session
from .._base._locks import Lock
from .._deploy._installer import Installer
from ..messages import Message
from ..task import write_output
from ._call import Call, Handle

if TYPE_CHECKING:
    from .._copies._folder_engine import SyncedCopies

log = logging.getLogger("pvm")
running: set["Loop"] = set()


class Broken(errors.Error, BrokenProcessPool):
    """The executor cannot run any more calls."""


def explain_new_workers(cause: str) -> str:
    return (f"new workers take over after {cause}; the initializer runs again in each, so a fixed "
            "seed in it repeats the random numbers")


class Loop(ABC):
    def __init__(self, installer: Installer) -> None:
        self.installer = installer
        self.lock = Lock()
        self.is_closing = False
        self.failure: BaseException | None = None
        self.hosts: dict[int, str] = {}
        self.blobs: Sequence[object] = ()  # the initializer's, which each new worker needs
        self.copies: SyncedCopies | None = None  # of the directory, if this process makes them
        self._known_names: set[str] = set()  # of all hosts that it has had
        self._host_lines: list[str] = []
        self._job: str | None = None
        self._told: set[object] = set()  # the topics of warnings
        self._posted: deque[partial[object]] = deque()
        self._waits: list[tuple[Callable[[], bool], threading.Event]] = []
        self._ended = threading.Event()
        self._thread: threading.Thread | None = None

    # ---- for other threads ----

    def start(self, hosts: machine.Hosts, job: str | None = None) -> None:
        self._job = job
        _lifetime.hold()
        try:
            self.prepare(hosts)
            self._open()
        except BaseException:
            _lifetime.release()
            raise
        running.add(self)
        self._thread = threading.Thread(target=self._run, name=_process.EXECUTOR_THREAD,
                                        daemon=True)
        self._thread.start()

    def prepare(self, hosts: machine.Hosts) -> None:
        """The first step of start()."""
        machine.ensure_hosts(hosts, self._job)

    def check_end(self) -> None:
        """After join(): raises what has failed at the end."""

    def post(self, action: Callable[..., object], *args: object) -> None:
        """Has the thread run `action`. Takes no lock, so a finalizer may call it."""
        self._posted.append(partial(action, *args))
        if self in running and threading.current_thread() is not self._thread:
            self.channel.wake()

    def wake(self) -> None:
        """Has the thread take another turn."""
        self.post(lambda: None)

    def wait_until(self, condition: Callable[[], bool]) -> None:
        """The thread tests the condition after each turn. Also returns when the thread ends."""
        event = threading.Event()
        self._waits.append((condition, event))
        self.wake()
        if self in running and threading.current_thread() is not self._thread:
            event.wait()

    def close(self) -> None:
        self.is_closing = True
        self.wake()

    def join(self) -> None:
        if (thread := self._thread) and threading.current_thread() is not thread:
            self._ended.wait()  # Ctrl-C in Thread.join() would mark the thread as stopped
            thread.join()
            self._thread = None

    def warn(self, text: str, is_notice: bool = False) -> None:
        """A notice has no bearing on results: _logs.py."""
        if is_notice:
            _logs.notify(text)
        else:
            _logs.warn(text)

    def warn_once(self, topic: object, text: str, is_notice: bool = False) -> None:
        if topic not in self._told:
            self._told.add(topic)
            self.warn(text, is_notice)

    def notify_once(self, topic: object, text: str) -> None:
        self.warn_once(topic, text, is_notice=True)

    def abort(self, cause: BaseException | None) -> None:
        """Interrupts all calls, and waits for the end. Ctrl-C meanwhile kills the workers."""
        try:
            self.close()
            self.installer.stop()
            if self in running:  # or `cause` would stay here, with its frames
                self.post(self.interrupt_calls, None, cause)
            self.join()
        except BaseException:
            self.post(self.kill_workers, True)
            self.join()
            raise

    def check_open(self) -> None:
        if self.failure:
            raise self.failure
        if self.is_closing:
            raise RuntimeError("cannot schedule new futures after shutdown")

    @property
    @abstractmethod
    def size(self) -> int:
        """The number of workers that the executor aims at."""

    # ---- in the thread ----

    def began(self) -> None:
        """The thread's first action."""

    @abstractmethod
    def kill(self, call: Call) -> None: ...

    @abstractmethod
    def cancel_all(self) -> None: ...

    def interrupt_calls(self, calls: Iterable[Call] | None, cause: BaseException | None) -> None:
        """None stands for all, at the end. Any other `cause` than Ctrl-C aborts their workers,
        since the program would go on unaware of half-made globals. A job's calls go on."""

    def kill_workers(self, is_all: bool) -> None:
        """After close(). Unless `is_all`, the idle ones end in order. A job's workers go on."""

    @abstractmethod
    def connected(self) -> None:
        """The channel is new; nothing that the last one knew of is left."""

    def hosts_changed(self, new: dict[int, str]) -> None:
        """Called with the lock."""

    @abstractmethod
    def handle(self, messages: list[Message]) -> None: ...

    @abstractmethod
    def advance(self) -> float:
        """Does the work that is due. Returns how long the thread may sleep."""

    @abstractmethod
    def try_to_end(self) -> bool: ...

    @abstractmethod
    def ended(self) -> None:
        """Fails the calls that are left with `failure`."""

    def receive(self, timeout: float) -> list[Message]:
        return self.channel.receive(-1, -1, timeout)

    def show(self, tag: int, content: Any) -> None:
        """Passes a worker's TEXT or RECORD on to the user."""
        with suppress(Exception):  # a closed stream or a faulty handler must not end the thread
            if tag == p.TEXT:
                write_output(sys.stdout if content[0] == 1 else sys.stderr, content[1])
            else:
                _logs.handle(content)

    def handle_common(self, message: Message) -> None:
        if message.tag in (p.TEXT, p.RECORD):
            self.show(message.tag, *message.obj)
        elif message.tag in (p.HOST_END, p.HOSTS_ADDED):
            with self.lock:
                if message.tag == p.HOST_END and self.hosts.pop(message.int(), ""):
                    self.hosts_changed({})
                self.read_hosts()

    def read_hosts(self) -> None:
        self.channel.check()
        table = {row.hi_tid: row.hi_name for row in _host_marks.usable(self._job)}
        new = {tid: name for tid, name in table.items() if self.hosts.get(tid) != name}
        for tid, name in list(new.items()):
            if name in self._known_names and machine.is_namesake(name):
                del table[tid], new[tid]
        self._known_names.update(new.values())
        if new:
            self.channel.notify(lib.PvmHostDelete, p.HOST_END, list(new))
        self.hosts, self._host_lines = table, machine.other_hosts()
        self.hosts_changed(new)

    def _open(self) -> None:
        channel = p.Channel()
        with self.lock:
            self.channel, self.hosts, self._known_names = channel, {}, set()
            self.connected()
            channel.notify(lib.PvmHostAdd, p.HOSTS_ADDED, [])
            self.read_hosts()

    def _reconnect(self) -> None:
        if _session.was_halted(self.channel.enrolment):
            raise _session.halted("submit")
        if not _session.state.socket:
            raise errors.NoDaemon("the daemon that started this task is gone")
        if _lifetime.renew():
            log.warning("the daemon has died; continuing in a new virtual machine")
            try:
                machine.restore_hosts(self._host_lines)
            except errors.Error as error:
                log.warning("%s", error)
        with suppress(errors.NoDaemon):
            self._open()

    def _serve(self) -> None:
        while True:
            while self._posted:
                self._posted.popleft()()
            sleep_s = min(self.advance(), _process.SLEEP_S)
            for wait in self._waits and [wait for wait in self._waits if wait[0]()]:
                self._waits.remove(wait)
                wait[1].set()
            if self.is_closing and not self._posted and self.try_to_end():
                return
            self.handle(self.receive(0 if self._posted else sleep_s))

    def _run(self) -> None:
        try:
            self.began()
            while True:
                with self.channel.waiting(), suppress(errors.NoDaemon):
                    self._serve()
                    break
                self._reconnect()
        except BaseException as error:
            self.failure = error
        try:
            self.ended()
            self._free_channel()
            _lifetime.release()
        finally:
            self.blobs = ()
            running.discard(self)
            for _, event in self._waits:
                event.set()
            self._ended.set()

    def _free_channel(self) -> None:
        with suppress(errors.Error):
            self.channel.notify(lib.PvmHostAdd | lib.PvmNotifyCancel, p.HOSTS_ADDED, [])
            self.channel.notify(lib.PvmHostDelete | lib.PvmNotifyCancel, p.HOST_END, [*self.hosts])
            self.channel.close()


def kill(call: Call) -> None:
    """Only the executor or actor that has the call acts."""
    call.cancel()
    for loop in list(running):
        loop.post(loop.kill, _engines_own(call))


def interrupt(loop: Loop, calls: Iterable[Call]) -> None:
    """For the calls of a library that an exception is leaving."""
    loop.post(loop.interrupt_calls, list(map(_engines_own, calls)), sys.exception())


def _engines_own(call: Call) -> Call:
    return call._call if type(call) is Handle else call


def _after_fork() -> None:
    while running:
        loop = running.pop()
        loop.lock, loop._thread = Lock(), None
        loop.failure = Broken("this executor belongs to the parent process; create a new one")


os.register_at_fork(after_in_child=_after_fork)
