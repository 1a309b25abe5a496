# SPDX-License-Identifier: BSD-3-Clause
"""The input of a map(), taken at the call so that later changes do not reach it.

Each item is pickled as it is read. Input that nobody can change is read as it is needed: ranges,
copies of lists of numbers and strings, and a private copy of collections that are too large to
pickle item by item. So is input that may be endless, but only by the caller's thread.
"""
import io
import itertools
import pickle
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, MappingView, Sized
from contextlib import suppress
from types import FunctionType, GeneratorType, ModuleType
from typing import Any

from .._api._pickling import ATOMS, CACHED, PROTOCOL
from .._base import _logs
from .._base._arrays import is_ndarray
from .._base._locks import RLock
from .._serialize._code import Arguments, Packer, name_of

AT_CALL_BYTES = 64 << 20
AT_CALL_S = 5  # for an iterator, which may be a stream without an end
ITEM_BYTES = 250  # beside its pickle

Args = tuple[Any, ...]  # of one call
Kwargs = dict[str, Any]
# Arguments that need no pickle of their own, pickled arguments, or the error of reading them.
Item = Args | Arguments | Exception
_COLLECTIONS = list, tuple, deque, set, frozenset, dict, MappingView
_IMMUTABLE = range, str, bytes


def _is_endless(items: object) -> bool:
    """True only where that is evident."""
    if type(items) is GeneratorType and items.gi_frame and items.__name__ == "<genexpr>":
        return _is_endless(items.gi_frame.f_locals.get(".0"))
    if type(items) in (zip, map):
        arguments = items.__reduce__()[1]  # those of a map begin with its function
        return all(map(_is_endless, arguments if type(items) is zip else arguments[1:]))
    if type(items) is itertools.repeat:
        return _length(items) is None
    return type(items) in (itertools.count, itertools.cycle)


def _length(items: Any) -> int | None:
    with suppress(TypeError):
        return int(items.__length_hint__() if type(items) is itertools.repeat else len(items))
    return None


def _is_collection(items: object) -> bool:
    return isinstance(items, _COLLECTIONS) or type(items) in _IMMUTABLE or is_ndarray(items)


def _constant(items: Any) -> Any:
    """The same items, if they are immutable and can be had without the caller's container.
    Else None."""
    if type(items) in _IMMUTABLE:
        return items
    if type(items) in (list, tuple) and ATOMS.issuperset(map(type, items)):
        return tuple(items)
    return None


def _private_copy(obj: object) -> Any:
    """A copy as pickle would make it, with the same functions, classes and modules."""
    kept: list[object] = []

    class Out(pickle.Pickler):
        def persistent_id(self, obj: object) -> int | None:
            if not isinstance(obj, (type, FunctionType, CACHED, ModuleType)) and (
                    not type(obj).__module__.startswith(("pvm.", "concurrent."))):
                return None
            kept.append(obj)
            return len(kept) - 1

    class In(pickle.Unpickler):
        def persistent_load(self, index: int) -> object:
            return kept[index]

    file = io.BytesIO()
    Out(file, PROTOCOL).dump(obj)
    file.seek(0)
    return In(file).load()


class Input:
    """With `joint` above 1, that many calls make one item: they share a pickle."""

    def __init__(self, packer: Packer, iterables: tuple[Iterable[Any], ...], joint: int) -> None:
        self.packer, self.joint = packer, joint
        self.total = min((len(items) for items in iterables if isinstance(items, Sized)),
                         default=None)
        self.ready: deque[Item] = deque()
        self.is_private = False  # any thread may read on, at any time
        self.is_read = False
        self.lock = RLock()
        self._iterables = iterables
        self._iterators = [iter(items) for items in iterables]
        self._source: Iterator[Args] = zip(*self._iterators)
        self._is_constant = False
        self._count = self._bytes = 0

    def _pack(self, calls: list[Args]) -> Item:
        try:
            item = self.packer.pack(self.packer.with_callable(
                calls if self.joint > 1 else calls[0], {}))
        except Exception as error:
            for args in calls[:-1]:
                try:
                    self.packer.arguments(args, {})
                except Exception as explained:
                    return explained
            return self.packer.explain(calls[-1], {}, error)
        self._bytes += sum(map(len, item.parts))
        return item

    def _read_item(self) -> None:
        calls: list[Args] = []
        failures: list[Item] = []
        try:
            calls.extend(itertools.islice(self._source, self.joint))
        except Exception as error:
            failures.append(error)
        if calls:
            is_plain = self.joint == 1 and ATOMS.issuperset(map(type, calls[0]))
            self._bytes += ITEM_BYTES + (sum(map(sys.getsizeof, calls[0])) if is_plain else 0)
            self._count += len(calls)
            self.ready.append(calls[0] if is_plain else self._pack(calls))
        self.ready += failures
        self.is_read = self.is_read or len(calls) < self.joint

    def read(self, count: int) -> None:
        """As many as are missing for `count` ready items, unless the input ends."""
        with self.lock:
            if self._is_constant and self.joint == 1 and len(self.ready) < count:
                self.ready += itertools.islice(self._source, count - len(self.ready))
                self.is_read = self.is_read or len(self.ready) < count
            for _ in range(count - len(self.ready)):  # another thread may take items meanwhile
                if not self.is_read:
                    self._read_item()

    def take_at_call(self, feed: Callable[[], object]) -> None:
        """Calls `feed` now and then, so that the workers need not wait for the end."""
        constants = [_constant(items) for items in self._iterables]
        if None not in constants:
            self._source = zip(*constants)
            self.is_private = self._is_constant = True
        elif not all(map(_is_endless, self._iterables)):
            self._read_all(feed)
        self._iterables, self._iterators = (), []

    def _read_all(self, feed: Callable[[], object]) -> None:
        is_bounded = any(map(_is_collection, self._iterables)) and all(
            _is_collection(items) or type(items) is itertools.repeat for items in self._iterables)
        deadline = time.monotonic() + AT_CALL_S
        while not self.is_read:
            with self.lock:
                self._read_item()
            feed()
            if self._bytes > AT_CALL_BYTES and is_bounded:
                with suppress(Exception):  # the items that cannot be pickled fail in their places
                    return self._copy_rest()
                self._bytes = -sys.maxsize
            elif not is_bounded and not self.is_read and (
                    self._bytes > AT_CALL_BYTES or
                    self.total is None and time.monotonic() > deadline):
                return _logs.warn(
                    "map(%s) has read %s items, and reads the others as results are taken, so "
                    "later changes reach them; give it a list, or buffersize=",
                    name_of(self.packer.fn), f"{self._count:,}")

    def _copy_rest(self) -> None:
        stop = self.total or 0
        repeats = [_length(items) is None for items in self._iterables]  # endless repeat()
        columns: list[Any] = []
        for items, iterator, is_repeated in zip(self._iterables, self._iterators, repeats):
            if type(items) is range:
                columns.append(items[self._count:stop])
            else:
                count = 1 if is_repeated else stop - self._count
                columns.append(list(itertools.islice(iterator, count)))
        try:
            columns, fn = _private_copy((columns, self.packer.fn))
            self.packer.go_on_with(fn)
        finally:
            self._source = zip(*(itertools.repeat(column[0]) if is_repeated else column
                                 for column, is_repeated in zip(columns, repeats)))
        self.is_private = True
