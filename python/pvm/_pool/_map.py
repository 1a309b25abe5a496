# SPDX-License-Identifier: BSD-3-Clause
"""Executor.map(): keeps the workers supplied with the items of _items.py, short ones in chunks."""
import pickle
import sys
import time
from collections import deque
from collections.abc import Generator, Iterable
from concurrent.futures import CancelledError
from itertools import islice
from typing import Any

from .. import _core
from .._api import _protocol as p
from .._api._failure import exception_of, unpickling_failure
from .._api._pickling import PROTOCOL, Parts
from .._base._locks import RLock
from .._serialize._code import Arguments, Function, Packer
from .._serialize._object_refs import Value
from ._call import Call, Options
from ._engine import Engine
from ._items import Input, Item
from ._loop import Loop

AHEAD_PER_WORKER = 16
CHUNK_US = 4000
CHUNK_ITEMS_MAX = 1024
ORDERED_ITEMS_MAX = 1_000_000
PATIENCE_S = 0.25  # with a call, before the caller's thread looks for other work
POLL_S = 0.01
HELD_BYTES, HELD_WAITING_BYTES = 16 << 20, 1 << 30  # results that are not taken
CALL_BYTES, VALUE_BYTES = 3000, 40  # beside their pickles


class Progress:
    """A line on standard error: redrawn in a terminal or a notebook, else once a minute."""

    def __init__(self, name: str, total: int | None, loop: Loop) -> None:
        self._name, self._total, self._loop = name, total, loop
        self._redraws = sys.stderr.isatty() or "ipykernel" in sys.modules
        self.interval_s = 0.2 if self._redraws else 60
        self._began = time.monotonic()
        self.due = self._began + (0 if self._redraws else self.interval_s)
        self._width = 0

    def show(self, done: int, is_last: bool = False) -> None:
        now = time.monotonic()
        self.due = now + self.interval_s
        rate = done / max(now - self._began, 1e-9)
        line = f"{self._name}: {done:,}" + ("" if self._total is None else f"/{self._total:,}")
        line += f" done, {rate:,.{0 if rate >= 100 else 2}f}/s, hosts: {len(self._loop.hosts)}"
        if done and self._total and not is_last:
            line += ", %d:%02d left" % divmod((self._total - done) / rate, 60)
        self._width = max(self._width, len(line))
        print("\r" + line.ljust(self._width) if self._redraws else line, file=sys.stderr,
              end="" if self._redraws and not is_last else "\n", flush=True)


class Results:
    """Yields the values of calls in their order."""

    def __init__(self, calls: Iterable[Call], total: int | None) -> None:
        self.calls = deque(calls)
        self.total = total
        self.taken = 0
        self.has_begun = False

    def start(self) -> None:
        """Takes the input."""

    def fill(self, is_waiting: bool = False) -> None:
        """Adds calls."""

    def abandon(self, cause: BaseException | None) -> None:
        """The remaining results are not wanted. A `cause` also interrupts the calls that run."""

    def _count_done(self) -> int:
        count = self.taken
        for call in islice(self.calls.copy(), 100_000):
            if isinstance(call, Piece):
                count += len(call.values)
            elif call.done():
                count += 1
        return count

    def _wait(self, call: Call, deadline: float, progress: Progress | None) -> None:
        """Until the call is done, has values, or the deadline has come."""
        pause_s = PATIENCE_S
        while not (call.done() or isinstance(call, Piece) and call.values):
            if (now := time.monotonic()) >= deadline:
                return
            if progress and now >= progress.due:
                progress.show(self._count_done())
            try:
                call.exception(min(pause_s, deadline - now))
            except TimeoutError:
                self.fill(is_waiting=True)
                pause_s = self._pause_s()

    def _pause_s(self) -> float:
        return PATIENCE_S

    def _take(self, deadline: float, progress: Progress | None) -> list[Any]:
        """The next values, last first, so that no reference stays behind when they are popped."""
        call = self.calls[0]
        self._wait(call, deadline, progress)
        if progress and time.monotonic() >= progress.due:
            progress.show(self._count_done())
        values = self._values_of(call)
        values.reverse()
        self.taken += len(values)
        return values

    def _values_of(self, call: Call) -> list[Any]:
        values = [call.result(0)]
        self.calls.popleft()
        setattr(call, "_result", None)  # the receiving thread may still hold the call
        return values

    def iterate(self, deadline: float, progress: Progress | None,
                owner: object) -> Generator[Any, None, None]:
        """`owner` is the executor, which must live as long as the generator."""
        self.has_begun = True
        try:
            while self.calls:
                values = self._take(deadline, progress)
                while values:
                    yield values.pop()
                self.fill()
        except BaseException as error:
            self.abandon(error if isinstance(error, KeyboardInterrupt) else None)
            raise
        finally:
            if progress:
                progress.show(self.taken, is_last=True)


class Piece(Call):
    """A call of a map with one item, which may be several joint calls of the function."""

    def __init__(self, owner: "Map", parts: Parts, index: int) -> None:
        super().__init__(owner.function, parts, owner.options, index)
        self.owner, self.submit_ns = owner, owner.began_ns
        self.values: deque[Any] = deque()  # that have come and are not taken
        self.rest: list[Call] = []  # these take its place afterwards
        self.held_bytes = 0
        if owner.input.joint > 1:
            self.flags |= p.JOINT
            self.count = min(owner.input.joint, max((owner.total or sys.maxsize) - index, 1))

    @property
    def title(self) -> str:
        return f"the chunk that begins with {super().title}" if self.flags & p.JOINT else (
            super().title)

    def deliver(self, parts: Parts, succeeded: bool, run_us: int) -> None:
        self.held_bytes = CALL_BYTES + sum(map(len, parts))
        self._cost_us = run_us + (sum(map(len, self.parts)) >> 8)
        super().deliver(parts, succeeded, run_us)

    def set_result(self, result: Any) -> None:
        self.owner.measure(1, self._cost_us)
        self.values.extend(result if self.flags & p.JOINT else [result])
        self._finish()

    def _finish(self) -> None:
        self.held_bytes += VALUE_BYTES * len(self.values)
        self.owner.finished(self)
        super().set_result(None)

    def set_exception(self, exception: BaseException | None) -> None:
        self.owner.finished(self)
        super().set_exception(exception)


class Chunk(Piece):
    """Several items in one call. Those that it does not finish go on as single calls."""

    def __init__(self, owner: "Map", items: list[Item], index: int) -> None:
        super().__init__(owner, _parts_of(items), index)
        self.flags, self.retries = p.CHUNK, 0
        self._items, self.count = items, len(items)
        self._count = 0  # of the items that have their values

    def _add(self, values: list[Any]) -> BaseException | None:
        """Stops at a value that cannot be unpickled."""
        for value in values[self._count:]:
            try:
                self.values.append(pickle.loads(value[0]) if type(value) is tuple else value)
            except BaseException as error:
                return unpickling_failure(
                    error, f"the result of item {self.index + self._count} of {self.name}()")
            self._count += 1
        return None

    def cut(self, values: list[Any], returned: int) -> None:
        """An item takes long. The worker has sent the values before it, and dropped the rest."""
        self._add(values)
        self._spread_items(len(self._items) - returned, self.options.retries)
        self.parts = _parts_of(self._items)  # in case it has to run again

    def set_result(self, result: Any) -> None:
        values, failure = result
        self.failure = failure
        self.owner.measure(max(len(values), 1), self._cost_us)
        if (error := self._add(values)) is None and failure:
            error = exception_of(failure)
        self._spread_items(len(values) + 1 if failure else len(values), self.options.retries)
        if error is not None:
            self.rest.insert(0, self.owner.failed(error))
        self._finish()

    def recover(self) -> bool:
        self._spread_items(self._count, self.options.retries - 1)
        self._finish()
        return True

    def _spread_items(self, first: int, retries: int) -> None:
        """Submits each item from `first` on as a call of its own."""
        self.rest[:0] = [self.owner.start_single(item, self.index + offset, retries)
                         for offset, item in enumerate(self._items[first:], first)]
        del self._items[first:]
        self.count = len(self._items)


class Map(Results):
    """Keeps the workers supplied, from the caller's thread and whenever a call ends."""

    def __init__(self, engine: Engine, packer: Packer, function: Function,
                 iterables: tuple[Iterable[Any], ...], options: Options, chunksize: int,
                 buffersize: int | None, unread: set["Map"]) -> None:
        is_apart = options.timeout or options.retry_on or options.keep
        self.input = Input(packer, iterables, 1 if is_apart else chunksize)
        super().__init__((), self.input.total)
        self.engine, self.function, self.options = engine, function, options
        self._is_abandoned, self.began_ns = False, time.time_ns()
        self._buffersize = buffersize
        # A chunk cannot tell which of its items ended the worker, or ran for too long. And
        # max_tasks_per_child counts each item.
        self._may_chunk = (options.retries > 0 and not is_apart and chunksize == 1 and
                           not engine.setup.max_tasks)
        self._size = 1
        self._sent = self._running = self._held_bytes = 0  # items, calls, results not taken
        self._lock = RLock()  # never held while the caller's iterators run
        self._unread = unread
        unread.add(self)

    def start(self) -> None:
        if not self._buffersize:
            self.input.take_at_call(self._feed)
        self.fill()

    def unsent(self) -> int:
        """How many of its items are known and not yet in a call."""
        known = (self._sent + len(self.input.ready)) * self.input.joint
        return max((self.total or known) - self._sent * self.input.joint, 0)

    # ---- for its pieces ----

    def measure(self, count: int, cost_us: int) -> None:
        if self._may_chunk:
            self._size = max(min(CHUNK_US * count // (cost_us + 1), 4 * count, CHUNK_ITEMS_MAX), 1)

    def finished(self, piece: Piece) -> None:
        with self._lock:
            self._running -= 1
            self._held_bytes += piece.held_bytes
        if self.input.is_private or self.input.ready:
            self._feed()

    def failed(self, error: BaseException) -> Call:
        call = Call(self.function, (), self.options, self._sent)
        call.fail(error)
        return call

    def start_single(self, item: Item, index: int, retries: int) -> Call:
        if isinstance(item, Exception):
            return self.failed(item)
        piece = Piece(self, item.joined() if type(item) is Arguments else _core.dumps((item, {})),
                      index)
        piece.retries, piece.attempt = retries, self.options.retries - retries
        return self._start(piece)

    def _start(self, piece: Piece) -> Call:
        if self._is_abandoned:
            return self.failed(CancelledError())
        with self._lock:
            self._running += 1
        if piece.count > 1:
            self.engine.run_status.add_bulky(piece)
        try:
            self.engine.submit(piece)
        except Exception:
            if self.engine.failure:
                return self.failed(self.engine.failure)
            self.engine.submit(piece, is_accepted=True)  # with the map, before the shutdown
        return piece

    # ---- the supply ----

    def _send(self, count: int) -> None:
        ready, items = self.input.ready, list[Item]()
        while len(items) < count and ready and _fits_chunk(ready[0]):
            items.append(ready.popleft())
        index = self._sent * self.input.joint
        self._sent += len(items) or 1
        if len(items) > 1:
            self.calls.append(self._start(Chunk(self, items, index)))
        else:
            self.calls.append(self.start_single(items[0] if items else ready.popleft(), index,
                                                self.options.retries))

    def _has_room(self, limit: int) -> bool:
        """Results may pile up behind a slow call, and a little for a slow caller."""
        if len(self.calls) < limit:
            return True
        try:
            is_behind = self.calls[0].done()
        except IndexError:  # the caller has just taken them
            return True
        return self._running < limit and self._held_bytes < (HELD_BYTES if is_behind else
                                                             HELD_WAITING_BYTES)

    def _chunk_size(self, available: int) -> int:
        """A lone worker runs the calls in their order, which the rest of a chunk would leave."""
        workers = self.engine.size
        return max(min(self._size, available // (2 * workers)), 1) if workers > 1 else 1

    def make_way(self) -> None:
        """Sends the items that this map has taken, before a later call goes to the only worker."""
        if self.input.ready or self.input.is_private and (self.total or 0) <= ORDERED_ITEMS_MAX:
            self._feed(is_unlimited=True)

    def send_known(self) -> None:
        """Sends all items, unless the input may be endless or is read as results are taken."""
        if not self._buffersize and (self.total is not None or self.input.is_read):
            self.fill(is_unlimited=True)

    def _feed(self, is_unlimited: bool = False) -> None:
        """Sends the items that can be had without the caller's iterators."""
        source = self.input
        with self._lock:
            while self in self._unread and (
                    is_unlimited or self._has_room(AHEAD_PER_WORKER * self.engine.size)):
                size = self._chunk_size((self.total or 0) - self._sent if source.is_private else
                                        len(source.ready))
                if source.is_private:
                    source.read(size)
                if not source.ready:
                    break
                _core.uninterrupted(self._send, size)

    def _read_lazily(self, is_waiting: bool, is_unlimited: bool) -> None:
        source, limit = self.input, self._buffersize or AHEAD_PER_WORKER * self.engine.size
        while self in self._unread and not source.is_read:
            size = self._chunk_size(limit)
            ahead = len(self.calls) + 1 if source.joint > 1 else self._sent + size - self.taken
            if not (is_unlimited or ahead <= limit or
                    is_waiting and not self._buffersize and self._has_room(limit)):
                return
            source.read(size)
            with self._lock:
                while source.ready and self in self._unread:
                    _core.uninterrupted(self._send, size)

    def fill(self, is_waiting: bool = False, is_unlimited: bool = False) -> None:
        self._feed(is_unlimited)
        if not self.input.is_private and not self.input.ready:
            self._read_lazily(is_waiting, is_unlimited)
        with self._lock:
            if self.input.is_read and not self.input.ready:
                self._unread.discard(self)

    def _pause_s(self) -> float:
        is_lazy = not (self.input.is_read or self.input.is_private or self._buffersize)
        return POLL_S if is_lazy else PATIENCE_S

    def _values_of(self, call: Call) -> list[Any]:
        if not isinstance(call, Piece):
            return super()._values_of(call)
        is_done = call.done()
        if not call.values:
            call.result(0)
        values = [call.values.popleft() for _ in range(len(call.values))]
        if is_done and call.exception() is None:
            with self._lock:
                self.calls.popleft()
                self.calls.extendleft(reversed(call.rest))
                self._held_bytes -= call.held_bytes
        return values

    def finish_reading(self, cancel: bool) -> None:
        """At shutdown the rest of the input runs, as with other executors, unless the input may be
        endless and the program has stopped taking results."""
        if not cancel and (self.total is not None or self.input.is_read or not self.has_begun):
            return self.fill(is_unlimited=True)
        with self._lock:
            if self in self._unread:
                self._unread.discard(self)
                self.calls.append(self.failed(self.engine.failure or CancelledError(
                    "the executor was shut down before map() had read all its input")))

    def abandon(self, cause: BaseException | None) -> None:
        self._is_abandoned = True
        self._unread.discard(self)
        self.engine.post(self._cancel, cause)

    def _cancel(self, cause: BaseException | None) -> None:
        with self._lock:
            calls, self.calls = self.calls, deque()
        unwanted = []
        while calls:
            call = calls.pop()
            if isinstance(call, Piece):
                calls.extend(call.rest)
            if call.cancel() or cause is not None:
                unwanted.append(call)
        self.engine.interrupt_calls(unwanted, cause)


def _parts_of(items: list[Item]) -> Parts:
    entries = deque([item.prefix, *item.parts] if type(item) is Arguments else item
                    for item in items)
    return pickle.dumps(entries, PROTOCOL),


def _fits_chunk(item: Item) -> bool:
    return type(item) is tuple or (type(item) is Arguments and len(item.parts) == 1 and
                                   len(item.parts[0]) < _core.LARGE_BYTES and
                                   not (item.refs and Value in map(type, item.refs.blobs)))
