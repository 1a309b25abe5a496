# SPDX-License-Identifier: BSD-3-Clause
"""Tasks that compute in step, and survive the loss of members and hosts: pvm.team(3).

A version is a pickle whose large buffers stay out of band, so a commit reads arrays where they lie:

    MARK | the number of parts | the length of each | the pickle | the buffers

Numbers have 8 bytes and are little-endian.
"""
import gc
import io
import os
import pickle
import struct
import sys
import weakref
from array import array
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, NoReturn, TypeVar

from . import _core, errors, groups, lib

State = TypeVar("State")
Result = TypeVar("Result")

MARK = b"\x93PyTeam1"
PROTOCOL = 5
BUFFERS_MAX = 2048  # a member has 4096 regions
REGION_BYTES_MAX = 1 << 30
FILE_TYPES = io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom, io.BufferedReader


def _parts_of(state: object) -> list[memoryview]:
    buffers: list[memoryview] = []

    def is_in_band(buffer: pickle.PickleBuffer) -> bool:
        view = buffer.raw()
        if view.nbytes <= _core.LARGE_BYTES or len(buffers) == BUFFERS_MAX:
            return True
        buffers.append(view)
        return False

    return [memoryview(pickle.dumps(state, PROTOCOL, buffer_callback=is_in_band)), *buffers]


def _flush(file: Any) -> bool:
    """Returns False if the file takes no more."""
    try:
        file.flush()
    except (AttributeError, ValueError, ConnectionError, BlockingIOError):
        return False
    return True


class _OpenFiles:
    """Python has no list of its files, and a search of all objects is slow. So the search is
    repeated only if the descriptors have changed, or if a known file was closed."""

    def __init__(self) -> None:
        self._descriptors: list[str] | None = None
        self._known: list[weakref.ref[Any]] = []

    def flush(self) -> None:
        try:
            descriptors = os.listdir("/dev/fd")
        except OSError:  # then only the first commit searches
            descriptors = []
        if descriptors != self._descriptors or not all(_flush(file()) for file in self._known):
            self._known = [weakref.ref(item) for item in gc.get_objects()
                           if issubclass(type(item), FILE_TYPES) and _flush(item)]
            self._descriptors = descriptors


class Team(groups.Membership):
    """One member. `rank` and `size` hold at once, and the calls of a Group within run()."""

    def __init__(self, name: str) -> None:
        siblings = lib.siblings()
        super().__init__(name, siblings.index(lib.mytid()), len(siblings))
        self._size = len(siblings)
        self._files = _OpenFiles()

    def run(self, solve: Callable[[State], Result], state: State) -> Result:
        """Calls solve() with a copy of the last version, which is `state` at first, and again after
        each loss. Returns its result once it has returned in all members."""
        first = _parts_of(state)
        try:
            while True:
                with suppress(errors.Revoked):
                    self._recover(first)
                    first = []
                    result = solve(self._state())
                    self._commit(self._stored())
                    return result
        except BaseException:
            # Or the others would wait for this member. Under --restart all would start again.
            if not os.getenv("PVMCHECKPOINT", "").endswith(" restart"):
                with suppress(errors.Error):
                    _core.calls["revoke"](self.name)
            raise
        finally:
            groups.team_contexts.clear()
            with suppress(errors.Error):
                lib.lvgroup(self.name)

    def commit(self, state: object) -> int:
        """Makes the states of all members the next version, and returns its number."""
        return self._commit(_parts_of(state))

    def revoke(self) -> NoReturn:
        """Takes all members back to the last version."""
        _core.calls["revoke"](self.name)
        raise errors.Revoked(f"team {self.name!r}: member {self.rank} has called revoke()",
                             "revoke")

    def _call_with(self, parts: Sequence[memoryview], call: str, *args: object) -> int:
        head = MARK + struct.pack(f"<{1 + len(parts)}Q", len(parts), *map(len, parts))
        regions = [part[start:start + REGION_BYTES_MAX] for part in (memoryview(head), *parts)
                   for start in range(0, len(part), REGION_BYTES_MAX)]
        _core.calls["keep_only"](self.name, regions)
        try:
            return int(_core.calls[call](self.name, *args))
        finally:
            _core.calls["keep_only"](self.name, [])

    def _recover(self, first: Sequence[memoryview]) -> None:
        tids = array("i", [0] * self._size)
        self._call_with(first, "recover", self._size, tids)
        self._count = self._size
        groups.team_contexts = dict.fromkeys(tids, _core.calls["own_context"](lib.getcontext()))

    def _commit(self, parts: Sequence[memoryview]) -> int:
        for stream in sys.stdout, sys.stderr:  # these lines are never printed again
            with suppress(OSError):
                _flush(stream)
        self._files.flush()
        return self._call_with(parts, "commit")

    def _stored(self) -> list[memoryview]:
        """Copies of the parts of the last version."""
        with _core.calls["stored"](self.name) as stored:
            if stored[:len(MARK)] != MARK:
                raise errors.Error(f"team {self.name!r}: its checkpoint was not made by pvm.team; "
                                   "give --checkpoint another directory", "recover",
                                   lib.PvmMismatch)
            count, = struct.unpack_from("<Q", stored, len(MARK))
            parts, start = [], len(MARK) + 8 + 8 * count
            for length in struct.unpack_from(f"<{count}Q", stored, len(MARK) + 8):
                parts.append(memoryview(bytearray(stored[start:start + length])))
                start += length
            return parts

    def _state(self) -> Any:
        data, *buffers = self._stored()
        return pickle.loads(data, buffers=buffers)


def team(name: str) -> Team:
    """The team of the tasks that one `pvm -np` or spawn() has started."""
    return Team(name)
