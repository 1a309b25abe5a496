# SPDX-License-Identifier: BSD-3-Clause
"""Messages. send(), recv(), send_array() and recv_into() are in the extension, for speed."""
import builtins
import os
from array import array
from collections.abc import Iterable
from typing import Any, NamedTuple, NoReturn

from . import _core, ends, errors, lib, typed
from ._base import _arrays, _session
from .task import Task


class Message(_core.Received):
    """A received message: `source`, `tag`, `nbytes`, and `obj` if Python sent an object.

    Read a message that was packed by type in the order of packing, by int(), array() and so on.

    >>> import pvm
    >>> pvm.send(pvm.me(), {"answer": 42}, tag=3)
    >>> m = pvm.recv()
    >>> m.source == pvm.me(), m.tag, m.obj
    (True, 3, {'answer': 42})
    """

    __slots__ = ("_event",)

    def __repr__(self) -> builtins.str:
        return f"<Message from {self.source}, tag {self.tag}, {self.nbytes} bytes>"

    @property
    def source(self) -> Task:
        return Task(self._source & 0x7fffffff)

    @property
    def event(self) -> ends.Event | None:
        """The content of a notice that watch() or watch_hosts() asked for; else None."""
        if not self._mid or not ends.is_daemon(self._source):
            return None
        if not hasattr(self, "_event"):
            numbers = self.into(array("i", [0] * (self.nbytes // 4)))
            self._event = ends.event_of(numbers, lib.getminfo(self._mid).ctx, self.tag)
        return self._event

    def _refuse_obj(self) -> NoReturn:
        if self.event:
            raise errors.BadType(f"a notice ({self.event.kind}): read it by m.event", "obj")
        raise errors.BadType(f"packed by type, {self.nbytes} bytes: read it by m.int(), m.array(), "
                             "m.str()", "obj")

    def _buffer(self) -> builtins.int:
        if not self._mid:
            raise errors.BadType("a Python object: read it by m.obj", "unpack")
        return self._mid

    def _unpack(self, like: memoryview, target: _arrays.Array) -> _arrays.Array:
        kind = _arrays.type_of(like)
        with _session.reading(self._buffer()):
            _core.calls["upk" + kind.name](target, like.nbytes // kind.size, 1)
        return target

    def _items_like(self, items: _arrays.Array) -> _arrays.Array:
        return self._unpack(memoryview(items), bytearray(memoryview(items).nbytes))

    def into(self, items: _arrays.Array) -> _arrays.Array:
        """Fills the array with the next items of its type, and returns it."""
        return self._unpack(memoryview(items), items)

    def int(self) -> builtins.int:
        return int(self.into(array("i", [0]))[0])

    def float(self) -> builtins.float:
        """The next C double."""
        return float(self.into(array("d", [0]))[0])

    def str(self, length: builtins.int | None = None) -> builtins.str:
        """The next string. Fortran packs a STRING without its length, so give that."""
        if length is not None:
            return os.fsdecode(bytes(self.into(bytearray(length))))
        with _session.reading(self._buffer()):
            return lib.upkstr()

    def array(self, count: builtins.int, dtype: Any = "f8") -> _arrays.Array:
        """The next `count` items, as a numpy array; without numpy as an array.array."""
        if count > self.nbytes:
            raise errors.NoData(f"a message of {self.nbytes} bytes has no {count} items", "unpack")
        return self.into(_arrays.empty(count, dtype))


class Envelope(NamedTuple):
    source: Task
    tag: int
    nbytes: int  # of a large object only the first piece


def try_recv(source: int | None = None, tag: int | None = None) -> Message | None:
    """Receives a message if one has come."""
    try:
        return _core.recv(source, tag, 0)
    except TimeoutError:
        return None


def probe(source: int | None = None, tag: int | None = None) -> Envelope | None:
    """Describes the message that recv() would return at once, and leaves it there."""
    with _session.in_context(_session.EMPTY_CONTEXT):
        try_recv()  # pvm_probe() searches only the messages that a receive has passed over
    mid = lib.probe(-1 if source is None else source, -1 if tag is None else tag)
    if not mid:
        return None
    nbytes, found_tag, tid = lib.bufinfo(mid)
    return Envelope(Task(tid & 0x7fffffff), found_tag, nbytes)


def multicast(tasks: Iterable[int], obj: object, tag: int = 0) -> None:
    """Sends one copy to each task. As in C, the caller gets none."""
    tids = array("i", set(tasks) - {lib.mytid()})
    if tids and isinstance(obj, typed.Packed):
        with typed.buffer_of(obj):
            lib.mcast(tids, len(tids), tag)
    elif tids:
        _core.multicast_parts(tids, tag, _core.dumps(obj))


_core.register(Message=Message)
