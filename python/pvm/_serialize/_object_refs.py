# SPDX-License-Identifier: BSD-3-Clause
"""Replaces large arrays, futures and Refs in a pickle by references to their data.

The data are a blob (_blob.py), in the client or where a call has made them, and unpickling fetches
them (_object_cache.py). An ObjectRefs collects the blobs of one pickle, and keeps them alive.
"""
import pickle
import sys
import weakref
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future
from contextlib import suppress
from operator import attrgetter
from typing import Any, Generic, NamedTuple, NoReturn, TypeVar

from .. import errors
from .._api._pickling import (ATOMS, PROTOCOL, Definitions, Names, Parts, Reduced, Reduction,
                              _from_main, is_definition, is_importable, script_name)
from .._base import _blob, _regions
from .._base._arrays import is_array
from .._base._blob import Blob
from .._objects import _object_cache, _object_server
from ._remote_main import Variable, Variables, prefix_calling, prefix_for
from ._sources import imports

T = TypeVar("T")

LARGE_BYTES = 1_000_000  # as in joblib


class Pickled(NamedTuple):
    """An object that is to be a blob, with the script's globals and the blobs that it needs."""

    parts: Parts
    variables: Variables
    blobs: list[Blob]
    definitions: Definitions = ()


Pack = Callable[[object], Pickled]
Held = weakref.WeakKeyDictionary[Future[Any], Blob]  # the values of finished futures


def _read_blob(key: int) -> Any:
    """The bytes of a blob, for the client itself."""
    wanted = _blob.by_key[key]
    while (blob := wanted.holder()) is None or blob.is_elsewhere:
        if type(wanted) is Value and wanted.is_lost():
            wanted.recipe.restore(wanted).result()
        elif blob:
            _object_server.await_home(blob)
    wanted.is_seen = True
    if blob.region is None:
        return bytearray(blob.content)
    if (mapping := _regions.map_region(blob.region.location, True)) is None:
        raise errors.NotFound("the process that made this reference has dropped it", "get")
    return mapping


class Ref(Generic[T]):
    """The result of Executor.put(), or of a call with keep=True. In a call's arguments or globals
    it arrives as the value, whose arrays are read-only. The data are freed when no reference and no
    call needs them."""

    _is_private = False  # its arrays arrive writable

    def __init__(self, blob: Blob, inner: Sequence[Blob], variables: Iterable[Variable],
                 definitions: Definitions = ()) -> None:
        self._blob, self._inner, self._definitions = blob, inner, definitions
        self._needs = dict.fromkeys(variable.name for variable in variables)

    @staticmethod
    def to_copy(pickled: Pickled) -> "Ref[Any]":
        return Ref(Blob().fill(pickled.parts), pickled.blobs, pickled.variables,
                   pickled.definitions)

    @staticmethod
    def to_value(value: "Value") -> "Ref[Any]":
        return Ref(value, value.inner, value.variables, value.definitions)

    def get(self) -> T:
        """A copy of the value. One that is on another host is fetched, or computed again if it was
        lost; that needs an executor that is still open."""
        value: T = _object_cache.load_in_client(_read_blob, self._blob.key, self._definitions)
        return value

    def __repr__(self) -> str:
        return f"<pvm.Ref to {self._blob.size:,} bytes>"

    def __copy__(self) -> "Ref[T]":
        return self

    def __deepcopy__(self, memo: object) -> "Ref[T]":
        return self

    def __reduce__(self) -> NoReturn:
        raise errors.BadType("a reference can only go into the calls of an executor or actor, from "
                             "the process that made it; use its get()", "put")


class MisplacedFuture(errors.BadType):
    """A future lies where no call would wait for its result."""


def _find(name: str) -> object:
    """None for a module that only the workers have imported."""
    module, _, path = name.partition(":")
    with suppress(KeyError, AttributeError):
        return attrgetter(path)(sys.modules[module])
    return None


class Value(Blob):
    """The value of a future, whose bytes are in another blob: a copy that the client has taken, or
    the one in which a worker has left them. It gets a new blob if it is computed again.

    As one of the future's waiters it takes the copy under the future's lock, before anybody can get
    the value and change it."""

    blob: Blob | None = None
    error: Exception | None = None
    variables: Variables = ()
    inner: Sequence[Blob] = ()
    definitions: Definitions = ()
    depth = 0  # the longest chain of calls that has led to it
    inputs: list[Blob] | None = None  # of its recipe, while it is lost
    future: Callable[[], Future[Any] | None] = staticmethod(lambda: None)  # a weak reference
    mentions = 0  # of its future, in the arguments of calls
    _is_awaited = False

    def __init__(self, pack: Pack, key: int | None = None) -> None:
        super().__init__(key)
        self._pack = pack
        self.readers: dict[Any, int] = {}  # the workers that have asked for it, and their results

    def await_result(self, future: Any) -> None:
        self._is_awaited = True
        future._waiters.append(self)

    def take(self, obj: object, earlier: Blob | None = None) -> None:
        """Copies the object into a new blob, unless the `earlier` blob has the same bytes."""
        self._is_awaited = False
        try:
            if type(obj) in ATOMS:
                parts: Parts = pickle.dumps(obj, PROTOCOL),
            else:
                parts, self.variables, self.inner, self.definitions = self._pack(obj)
            self.blob = earlier if earlier and earlier.has(*parts) else Blob().fill(parts)
            self.size = self.blob.size
        except errors.NoMemory as error:
            self.error = error.with_traceback(None)
        except Exception as error:
            self.error = errors.BadType(f"the value of a future cannot be sent: {error}", "submit")

    def adopt(self, blob: Blob, names: Names) -> None:
        """`names` are those of an Offer."""
        if names:
            _, self.variables, self.inner, self.definitions = self._pack([*map(_find, names)])
        self.blob, self.size, self._is_awaited = blob, blob.size, False

    def add_result(self, future: Any) -> None:
        self.add_exception(future)
        self.depth = getattr(future, "depth", 0) + 1
        if self._is_awaited:
            self.take(future._result)
            if self.blob and self.blob.region:
                future._last_copy = weakref.ref(self.blob)

    def add_exception(self, future: Any) -> None:
        future._waiters = [waiter for waiter in future._waiters if waiter is not self]

    add_cancelled = add_exception

    def holder(self) -> Blob | None:
        if self.error is not None:
            raise self.error
        return self.blob

    def is_lost(self) -> bool:
        return self.error is None and _object_server.is_lost(self.blob)


def awaiting_value(future: Any) -> Value | None:
    return next((waiter for waiter in future._waiters if type(waiter) is Value), None)


def value_of(future: Any, pack: Pack, held: Held | None = None) -> Value:
    """The calls that get a finished future share one copy while its result does not change.
    `held` keeps the copy for later calls."""
    with future._condition:
        if not future.done():
            if (value := awaiting_value(future)) is None:
                (value := Value(pack)).await_result(future)
            return value
        if future.cancelled() or future.exception() is not None:
            return Value(pack)
        if type(result := future._result) is Ref and type(result._blob) is Value:
            return result._blob
        value = Value(pack)
        value.depth = getattr(future, "depth", 0) + 1
        value.take(result, getattr(future, "_last_copy", lambda: None)())
        if value.blob and value.blob.region and held is not None:
            future._last_copy, held[future] = weakref.ref(value.blob), value.blob
        return value


def _small_content(blob: Blob) -> bytes:
    holder = blob.blob if type(blob) is Value else blob
    return holder.content if holder else b""


def bytes_of(array: Any) -> memoryview:
    """Copies only an array that is not contiguous."""
    return memoryview(array.ravel("A").view("u1"))


def array_from(array: Any, buffer: object) -> Reduction:
    """The reduction of an array like this one; `buffer` arrives as its bytes_of()."""
    order = "F" if array.flags.fnc else "C"
    return sys.modules["numpy"].ndarray, (array.shape, array.dtype, buffer, 0, None, order)


class Copies:
    """The blobs of large arrays, while the arrays live. An unchanged one keeps its blob."""

    def __init__(self) -> None:
        self._blobs: dict[int, tuple[Blob, object]] = {}  # by the array's id

    def known(self, array: Any) -> Blob | None:
        return entry[0] if (entry := self._blobs.get(id(array))) else None

    def blob_of(self, array: Any) -> Blob:
        key, blobs, data = id(array), self._blobs, bytes_of(array)
        if not (blob := self.known(array)) or not blob.has(data):
            del blob  # the old copy is freed first
            blobs.pop(key, None)
            blob = Blob().fill([data])
            blobs[key] = blob, weakref.ref(array, lambda _: blobs.pop(key, None))
        return blob

    def clear(self) -> None:
        self._blobs.clear()


class ObjectRefs:
    """Serves the pickles of one call or global. With `copies`, large arrays become blobs, which
    arrive as private mappings. Futures are refused, unless it can `pack` their values."""

    large_bytes: float = LARGE_BYTES
    pack: Pack | None = None
    held: Held | None = None

    def __init__(self, copies: Copies | None = None) -> None:
        self.copies = copies
        self.blobs: list[Blob] = []
        self.futures: list[Future[Any]] = []
        self.needs: dict[str, None] = {}  # the globals of the script that the pickles name

    def reduce(self, obj: Any) -> Any:
        """As a pickler's reducer_override()."""
        if type(obj) is Ref:
            self.blobs += obj._blob, *obj._inner
            self.needs.update(obj._needs)
            blob = _small_content(obj._blob) or obj._blob.key
            return _object_cache.load, (blob, obj._is_private, obj._definitions)
        if issubclass(type(obj), Future):
            return self._reduce_future(obj)
        if self.copies and is_array(obj) and obj.nbytes > self.large_bytes:
            return array_from(obj, self.part(self.copies.blob_of(obj)))
        return NotImplemented

    def part(self, blob: Blob, is_private: bool = True) -> Reduced:
        """Arrives as the blob's only part."""
        self.blobs.append(blob)
        return Reduced(_object_cache.load_part, blob.key, is_private)

    def spilled(self, data: bytes) -> bytes | int:
        """A large pickle becomes a blob, and this returns its key."""
        if not self.copies or len(data) <= self.large_bytes:
            return data
        self.blobs.append(Blob().fill([data]))
        return self.blobs[-1].key

    def spilled_pickle(self, data: bytes) -> bytes:
        """A pickle of the same object."""
        key = self.spilled(data)
        return data if key is data else pickle.dumps(Reduced(_object_cache.load, key, True),
                                                     PROTOCOL)

    def _reduce_future(self, future: Future[Any]) -> Reduction:
        if self.pack is None:
            raise MisplacedFuture("no call waits for a future in a global, in initargs or in a "
                                  "value; pass it as an argument, or use its result()", "submit")
        value = value_of(future, self.pack, self.held)
        value.mentions += 1
        if not getattr(future, "keeps", False):  # else the future has only a Ref
            value.future = weakref.ref(future)
        self.blobs.append(value)
        self.futures.append(getattr(future, "_call", future))  # see Handle in _call.py
        return _object_cache.load, (value.key, True)


class JobRefs(ObjectRefs):
    """A job outlives its client, so its pickles must contain everything."""

    def reduce(self, obj: Any) -> Any:
        if type(obj) is Ref or issubclass(type(obj), Future):
            noun, method = ("reference", "get") if type(obj) is Ref else ("future", "result")
            raise errors.BadType(f"a {noun} does not work with job=, whose calls continue after "
                                 f"this process ends; use its {method}()", "submit")
        return super().reduce(obj)


def is_users(obj: Any) -> bool:
    """True for a class or function that goes by a name which the user may define anew."""
    return is_definition(obj) and bool(script_name(obj) or
                                       obj.__module__ in imports.history and is_importable(obj))


class Contents(ObjectRefs):
    """For the pickle in a blob: it has the bytes of every array out of band, so they are mapped.

    When a call gets a Ref, a name in the pickle may mean another class or function. So each such
    call sends the `definitions`, as it would in an argument."""

    def __init__(self) -> None:
        super().__init__()
        self.definitions: list[object] = []

    def reduce(self, obj: Any) -> Any:
        if is_array(obj):
            return array_from(obj, pickle.PickleBuffer(bytes_of(obj)))
        if is_users(obj):
            self.definitions.append(obj)
        return super().reduce(obj)


class PutContents(Contents):
    """Leaves the globals that the definitions need to the calls."""

    def reduce(self, obj: Any) -> Any:
        reduced = super().reduce(obj)
        return (_from_main, (name,)) if (name := script_name(obj)) else reduced


class PartsWithRefs(tuple[Any, ...]):
    """The parts of a call that has references."""

    refs: ObjectRefs

    @classmethod
    def of(cls, parts: Parts, refs: ObjectRefs) -> "PartsWithRefs":
        result = cls(parts)
        result.refs = refs
        return result

    def completed(self) -> "PartsWithRefs":
        """Adds the small values of its futures, and the globals that all values need. These come
        first, so that those which the call brings itself end up as they were at the call."""
        values = [blob for blob in self.refs.blobs if type(blob) is Value]
        if not values:
            return self
        variables = {variable.name: variable for value in values for variable in value.variables}
        small = {value.key: content for value in values if (content := _small_content(value))}
        prefix = prefix_for(tuple(variables.values())) if variables else b""
        return self.of((prefix + prefix_calling(_object_cache.bring, small) + self[0], *self[1:]),
                       self.refs)


def blobs_in(parts: Parts) -> Sequence[Blob]:
    return parts.refs.blobs if type(parts) is PartsWithRefs else ()
