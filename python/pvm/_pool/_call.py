# SPDX-License-Identifier: BSD-3-Clause
"""One call of a function: the Future that the user gets, with what it takes to send it again."""
import concurrent.futures
import threading
import weakref
from collections.abc import Callable, Generator, Sequence
from concurrent.futures._base import CANCELLED, PENDING, RUNNING
from typing import Any, NamedTuple, TypeVar

from .. import _core, errors
from .._api import _protocol as p
from .._api._failure import Failure, exception_of, unpickling_failure
from .._api._pickling import Names, Parts
from .._base._blob import Blob
from .._base._locks import RLock
from .._serialize._code import Function
from .._serialize._object_refs import blobs_in
from .._worker._needs import Needs
from ..task import Ended

T = TypeVar("T")

# These are never logged as unread: the program has caused them, or all later calls fail too.
_ENDS = concurrent.futures.CancelledError, concurrent.futures.BrokenExecutor, errors.WorkerLost


class Options(NamedTuple):
    retries: int
    timeout: float | None = None
    host: str | None = None
    hosts: Names = ()  # several, in place of `host`
    retry_on: frozenset[str] = frozenset()  # as in class_names()
    keep: bool = False
    needs: Needs | None = None  # if they differ from the executor's


class Future(concurrent.futures.Future[T]):
    """A future of concurrent.futures that also works with `await`."""

    def __await__(self) -> Generator[Any, None, T]:
        import asyncio
        return asyncio.wrap_future(self).__await__()


def _log_unread(name: str, error: BaseException) -> None:
    import logging
    logging.getLogger("pvm").error("%s() failed, and nobody has read its future", name,
                                   exc_info=error)


class Condition(RLock):  # type: ignore[misc]
    """The part of a threading.Condition that a future uses, for a fraction of its cost."""

    _sleepers: Sequence[Any] = ()
    thread: object = None  # of the loop that has taken the call, and that runs its callbacks

    def wait(self, timeout: float | None = None) -> None:
        if timeout != 0 and self.thread is threading.current_thread():
            raise errors.Error("a callback cannot wait for its own executor or actor, whose thread "
                               "it blocks; wait in another thread, or pass the future or the "
                               "reference to a call")
        sleeper = threading.Lock()
        sleeper.acquire()
        self._sleepers = [*self._sleepers, sleeper]
        state = self._release_save()
        try:
            sleeper.acquire(timeout=-1 if timeout is None else max(timeout, 0))
        finally:
            self._acquire_restore(state)
            self._sleepers = [other for other in self._sleepers if other is not sleeper]

    def notify_all(self) -> None:
        if sleepers := self._sleepers:
            self._sleepers = []
            for sleeper in sleepers:
                sleeper.release()


class Call(Future[Any]):
    """A submitted call is finished only after it has left the pool, so never twice."""

    _state: str
    _condition: Any
    _done_callbacks: list[object]
    _waiters: list[Any]
    attempt = 0  # how often it was sent to a worker that did not return it
    collect: Callable[["Call"], None] | None = None  # see Engine.collect()
    count = 1  # of its items
    is_borrowed = False  # another process has called this one's actor
    submit_ns = 0  # since 1970; the call may rely on the files that were there by then
    logs_unread = False  # whether an exception is logged if the program never reads the future
    _unread: Any = None  # the finalizer that logs the exception
    failure: Failure | None = None  # in a RESULT that has succeeded
    # For _results.py:
    keeps = False  # a large result is to stay on its host, and the future gets a Ref
    stay: Any = None
    fingerprint: Any = None  # of its result
    convert: Callable[[Any], Any] | None = None  # makes the future's result of the call's
    large_on = ""  # the host that has made its large result, if other calls wait for that
    home = ""  # the host that has its branch of a tree; arguments there count double
    has_hurried = False  # whether a large argument has sent the other arguments ahead
    depth = rank = 0  # see Claim
    last_reader = staticmethod(lambda: None)  # a weak reference to the last call that has taken it
    _handle: Callable[[], "Call | None"] | None = None

    def __init__(self, function: Function, parts: Parts, options: Options, index: int) -> None:
        self._condition, self._state, self._waiters = Condition(), PENDING, []
        self._result, self._exception, self._done_callbacks = None, None, []
        self.function: Function | None = function  # dropped with the parts when the call is done
        self.name, self.epoch = function.name, function.epoch
        self.parts = parts
        self.options = options
        self.index = index  # in its map, or among the submitted calls
        self.number = 0
        self.retries, self.host, self.hosts = options.retries, options.host, options.hosts
        self.flags = p.TIMED if options.timeout else 0
        if options.keep:
            self.keep_if_large()

    def keep_if_large(self) -> None:
        self.keeps, self.flags = True, self.flags | p.MAY_STAY

    def handle(self) -> "Handle":
        """The future for the program. A large result is not sent once the program has dropped
        this future."""
        handle = object.__new__(Handle)
        self._handle = weakref.ref(handle)
        self.flags |= p.MAY_STAY
        handle._call, handle.__dict__ = self, self.__dict__
        return handle

    def blobs(self) -> list[Blob]:
        """The shared data of its arguments and its function, each once."""
        return [*{*blobs_in(self.parts), *self.function.blobs}] if self.function else []

    def disown(self) -> None:
        """The program will not read its result."""
        self._handle = lambda: None

    def is_held(self) -> bool:
        return not self._handle or self._handle() is not None

    def _future(self) -> "Call":
        """The object that the program waits on: the Handle while that lives, else this Call."""
        return (self._handle() or self) if self._handle else self

    @property
    def title(self) -> str:
        return f"item {self.index} of {self.name}()"

    @property
    def label(self) -> str:
        """For `pvm runs`."""
        if self.count > 1:
            return f"{self.count} items of {self.name}(), from {self.index}"
        return f"item {self.index} of {self.name}()"

    def result(self, timeout: float | None = None) -> Any:
        if self.collect and self._state == RUNNING and timeout != 0 and not self._done_callbacks:
            _core.uninterrupted(self.collect, self)
        try:
            result = super().result(timeout)
            if self._exception is not None:  # some Pythons overlook an exception that is falsy
                raise self._exception
            return result
        finally:
            if self._unread:
                self._unread.detach()
            del self  # the traceback must not refer to the exception's own future

    def exception(self, timeout: float | None = None) -> BaseException | None:
        error = super().exception(timeout)
        if self._unread:
            self._unread.detach()
        return error

    def may_repeat(self, raised: list[str]) -> bool:
        return self.attempt <= self.options.retries and not self.options.retry_on.isdisjoint(raised)

    def begin(self) -> bool:
        """False if the call is cancelled or done."""
        if self._state in (PENDING, CANCELLED):
            return self._future().set_running_or_notify_cancel()
        return self._state == RUNNING

    def put_back(self) -> None:
        """A worker has returned the call without running it, so it can be cancelled again."""
        with self._condition:
            self._state = PENDING
        self.attempt -= 1

    def deliver(self, parts: Parts, succeeded: bool, run_us: int) -> None:
        """Takes the parts of a RESULT."""
        self.function, self.parts = None, ()
        try:
            value = _core.loads(parts, 1) if len(parts) > 1 else None
            if self.convert:
                value = self.convert(value)
        except BaseException as error:
            self.failure = None, f"its result cannot be unpickled: {error!r}", ""
            return self.fail(unpickling_failure(error, f"the result of {self.title}"))
        if not succeeded:
            return self.fail(exception_of(value))
        if self.convert:
            self.stay = self.convert = None
        self._future().set_result(value)
        self._done_callbacks = []  # they refer to the handle, and to later calls

    def fail(self, error: BaseException) -> None:
        self.function, self.parts, self.stay, self.convert = None, (), None, None
        if self.begin():
            if self.logs_unread and not isinstance(error, _ENDS):
                self._unread = weakref.finalize(self, _log_unread, self.name, error)
            self._future().set_exception(error)
            self._done_callbacks = []

    def cut(self, values: list[Any], returned: int) -> None:
        """Takes a CUT, which only a chunk gets."""

    def recover(self) -> bool:
        """The pool has given the call up as lost. True if the call deals with that itself."""
        return False


class Handle(Call):
    """A second object with the same attributes as its Call. Only the program refers to it, and the
    engine only to the Call, which can so tell whether the program still holds its future."""

    __slots__ = ("_call",)
    _call: Call

    def add_done_callback(self, fn: Callable[[Any], object]) -> None:
        super().add_done_callback(lambda _: fn(self))


def are_done(calls: list[Call]) -> bool:
    """Shortens the list, so that it is cheap to ask again."""
    while calls and calls[-1].done():
        calls.pop()
    return not calls


def describe_loss(call: Call, host: str, ended: Ended) -> str:
    attempts = call.options.retries + 1
    often = f"{attempts} times, last " if attempts > 1 else ""
    if ended.how == "host lost":
        return f"{call.title} lost its worker {often}on {host}: the host or its daemon was lost"
    mib = ended.memory_bytes / 2**20
    memory = guess = ""
    if mib:
        memory = f" at {mib / 1024:.1f} GiB" if mib >= 1024 else f" at {mib:.0f} MiB"
    if ended.how == "signal 9":
        guess = (", probably out of memory" if mib >= 256 else
                 "; if nobody killed it, memory ran out")
    return f"{call.title} ended its worker {often}on {host}: {ended.how}{memory}{guess}"
