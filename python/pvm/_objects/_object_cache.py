# SPDX-License-Identifier: BSD-3-Clause
"""Holds the large objects of a host, which it fetches once or its workers make, and shares them.

An object cache is a task of its own, so that the copies outlive workers. It ends with the client.
Where no such task can serve, as on a compute node, it is a thread of a worker. _object_server.py is
the other side.

A worker sends WANT_DATA to its client. The client's object server sends FETCH to the cache of the
worker's place, which copies the blob from a source by READ and PIECE, and answers FETCHED. Only
then does the worker get DATA, with the location to map. If a source or the cache ends meanwhile,
DATA is None and the worker asks again.
"""
import os
import pickle
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from .. import _core, errors, lib
from .._api import _protocol as p
from .._api._pickling import Definitions, Names, Parts, load_with
from .._api._protocol import Address
from .._base import _folder, _launch, _memory, _process, _regions, _session
from .._base._blob import laid_out, parts_of, size_of
from .._base._regions import Location, Region
from ._directory import Outcome

PIECE_BYTES = 1 << 20
PIECES_AHEAD = 8
KNOWN_LOCATIONS = 256
ATTEMPTS = 3  # with the cache of the place, and as many with one of the worker's own
TID_NODE = 0x20000

_locations: dict[int, Location] = {}
_brought: dict[int, bytes] = {}  # small blobs that have come with the call, until it loads them


class _Loading(threading.local):
    read: Callable[[int], Any] | None = None  # in the client: gives the bytes of a blob


_loading = _Loading()


class Want(NamedTuple):
    key: int
    question: Any
    place: str
    can_spawn: bool  # whether a task that is spawned on the worker's host would be in its place


class Offer(NamedTuple):
    """A worker has a large result, which could stay in its place."""

    number: int  # of the call
    size: int  # as a blob
    names: Names  # the definitions of the user that its pickle names: "module:name"
    place: str  # empty if it cannot stay
    can_spawn: bool


class Verdict(NamedTuple):
    must_send: bool = False
    wants_fingerprint: bool = False
    is_repeat: bool = False  # the call has made this value before
    room: Location | None = None  # for the result to stay in


def own_place() -> str:
    """No process opens the memory of one outside its user namespace."""
    return f"{lib.tidtohost(lib.mytid()):x} {_memory.computer()}{_folder.mounted_copy()}"


def _can_spawn_here() -> bool:
    return not (lib.mytid() & TID_NODE or _folder.mounted_copy())


def send_piece(channel: p.Channel, reader: int, request: tuple[int, int, int],
               find: Callable[[int], Region | None]) -> None:
    """Answers a READ."""
    key, offset, context = request
    piece = region.read(offset, PIECE_BYTES) if (region := find(key)) else b""
    _core.send_parts(channel.enrolment, context, reader, p.PIECE, (piece,))


def copy(key: int, size: int, source: Address) -> Region | None:
    """None if the source has ended, or lacks the blob."""
    region, channel = Region(size), p.Channel()
    ahead = PIECES_AHEAD * PIECE_BYTES
    try:
        for offset in range(-ahead, size, PIECE_BYTES):
            if offset + ahead < size:
                channel.send_to(source, p.READ, (key, offset + ahead, channel.context))
            if offset >= 0:
                piece, = channel.receive(source[0], p.PIECE, limit=1)[0]._parts
                if len(piece) != min(PIECE_BYTES, size - offset):
                    return None
                region.append(piece)
        lib.freecontext(channel.context)  # after a failure, pieces may still come there
        return region
    except (errors.TaskEnded, errors.HostLost):
        return None


class ObjectCache:
    def __init__(self, place: str, object_server: Address) -> None:
        self._place, self._object_server = place, object_server
        self._channel = p.Channel()
        self._regions: dict[int, Region] = {}

    def _tell_server(self, tag: int, *content: object) -> None:
        self._channel.send_to(self._object_server, tag, (self._place, *content))

    def _add_region(self, make: Callable[[], Region | None], key: int) -> None:
        outcome: Outcome = None
        try:
            if region := make():
                self._regions[key], outcome = region, region.location
        except Exception as error:
            outcome = error.with_traceback(None)
        with suppress(errors.NoDaemon):
            self._tell_server(p.FETCHED, key, outcome)

    def serve(self) -> None:
        with suppress(errors.NoDaemon):
            self._channel.watch(self._object_server[0])
            self._tell_server(p.KEEPING, self._channel.context)
            while True:
                for message in self._channel.receive(timeout=_process.SLEEP_S):
                    if message.tag == p.READ:
                        send_piece(self._channel, message._source, message.obj, self._regions.get)
                    elif message.tag == p.FETCH:
                        _process.start_thread(self._add_region, partial(copy, *message.obj),
                                              message.obj[0])
                    elif message.tag == p.RESERVE:
                        self._add_region(partial(Region, *message.obj[1:]), message.obj[0])
                    elif message.tag == p.DROP:
                        self._regions.pop(message.obj, None)
                    elif message.tag in (p.GO, p.TASK_END):
                        return


def main(version: str, place: str, context: str) -> None:
    _launch.require_version(version)
    ObjectCache(place, (lib.parent(), int(context))).serve()
    os._exit(0)


# ---- in a worker ----

def _ask_client(tag: int, request: Want | Offer) -> Any:
    channel = _session.to_parent
    if channel is None or not channel.tell(tag, request):
        raise errors.Error("only a worker of the client can read its shared data", "put")
    while True:
        answer = channel.expect(p.DATA)
        if isinstance(answer, Exception):
            action = "fetched shared data" if tag == p.WANT_DATA else "had a result to keep"
            answer.add_note(f"while {_session.host_name(channel.tid)} {action}")
            raise answer
        if type(answer) is not int:
            return answer
        _process.start_thread(ObjectCache(request.place, (channel.parent, answer)).serve)


def offer(number: int, value: object, parts: Parts, names: Names) -> bool:
    """Leaves the result of a call in this place if the client wants that. True if it must be sent,
    instead or as well."""
    request = Offer(number, size_of(parts), names, own_place(), _can_spawn_here())
    verdict: Verdict = _ask_client(p.OFFER, request)
    if verdict.wants_fingerprint and (channel := _session.to_parent):
        from ._fingerprint import fingerprint_of
        channel.tell(p.FINGERPRINT, number, fingerprint_of(value, parts, verdict.is_repeat))
    with suppress(errors.NoMemory):
        if verdict.room is None or _regions.write(verdict.room, laid_out(parts)):
            return verdict.must_send
    return bool(_ask_client(p.OFFER, request._replace(place="")).must_send)


def _content(key: int, is_private: bool, question: Any) -> Any:
    if _loading.read:
        return _loading.read(key)
    if key in _locations and (mapping := _regions.map_region(_locations[key], is_private)):
        return mapping
    if len(_locations) >= KNOWN_LOCATIONS:
        _locations.clear()
    place, tid = own_place(), lib.mytid()
    for want in ([Want(key, question, place, _can_spawn_here())] * ATTEMPTS +
                 [Want(key, question, f"{place} {tid:x}", False)] * ATTEMPTS):
        # After an interrupt, the next question would get this one's answer.
        answer = _core.uninterrupted(partial(_ask_client, p.WANT_DATA), want)
        if isinstance(answer, bytes):
            return bytearray(answer) if is_private else answer
        if answer and (mapping := _regions.map_region(answer, is_private)):
            _locations[key] = answer
            return mapping
    raise errors.Error("shared data cannot be mapped on this host; see `ulimit -n`", "put")


def ask(key: int, question: Any) -> bytes:
    """The result of Blob.answer() for the question."""
    return bytes(_content(key, False, question))


def load_part(key: int, is_private: bool) -> memoryview:
    """The only part of a blob."""
    return parts_of(_content(key, is_private, None))[0]


def bring(data: bytes) -> None:
    _brought.clear()
    _brought.update(pickle.loads(data))


def load_in_client(read: Callable[[int], Any], key: int, definitions: Definitions) -> Any:
    """`read` gives the bytes of a blob."""
    outer, _loading.read = _loading.read, read
    try:
        return load(key, True, definitions)
    finally:
        _loading.read = outer


def load(blob: int | bytes, is_private: bool, definitions: Definitions = ()) -> Any:
    """The object whose pickle is in a blob, which is given by its key or its content."""
    is_private |= bool(_loading.read)
    if isinstance(blob, int) and not _loading.read:
        blob = _brought.pop(blob, blob)
    if isinstance(blob, int):
        content = _content(blob, is_private, None)
    else:
        content = bytearray(blob) if is_private else blob
    return load_with(definitions, parts_of(content))
