# SPDX-License-Identifier: BSD-3-Clause
"""Blobs: bytes that a client holds under a key, and that its workers ask for (_object_cache.py).

A blob is a series of parts, each aligned for any type of array:

    number of parts (8 bytes) | length of each part (8 each) | the parts

It lives as long as the client refers to it: by a Ref, or by the pickle of a call that is not done.
"""
import itertools
import struct
import weakref
from collections.abc import Iterator, Sequence
from typing import Any

from ._memory import MemoryFile

ALIGNMENT = 64
SMALL_BYTES = 64 << 10  # up to here a copy in a message is cheaper than a mapping
COMPARED_BYTES = 256 << 10

by_key: "weakref.WeakValueDictionary[int, Blob]" = weakref.WeakValueDictionary()


def _laid_out(parts: Sequence[Any]) -> Iterator[Any]:
    for part in struct.pack(f"<{len(parts) + 1}Q", len(parts), *map(len, parts)), *parts:
        yield part
        yield bytes(-len(part) % ALIGNMENT)


def parts_of(content: Any) -> tuple[memoryview, ...]:
    view = memoryview(content)
    count, = struct.unpack_from("<Q", view)
    parts, start = [], 0
    for length in 8 * (count + 1), *struct.unpack_from(f"<{count}Q", view, 8):
        parts.append(view[start:start + length])
        start += length + -length % ALIGNMENT
    return tuple(parts[1:])


class Blob:
    """Once it is filled it never changes. A small one has `content`, a large one a `file`."""

    _keys = itertools.count()

    def __init__(self) -> None:
        self.key = next(self._keys)
        self.content = b""
        self.file: MemoryFile | None = None
        by_key[self.key] = self

    def fill(self, parts: Sequence[Any]) -> "Blob":
        """Copies the parts, which are flat buffers of bytes."""
        pieces = list(_laid_out(parts))
        size = sum(map(len, pieces))
        if size <= SMALL_BYTES:
            self.content = b"".join(pieces)
        else:
            file = MemoryFile(size)
            for piece in pieces:
                file.append(piece)
            self.file = file
        return self

    def has(self, part: Any) -> bool:
        """Whether this is its only part."""
        view, file = memoryview(part), self.file
        if file is None:
            return self.content == b"".join(_laid_out([view]))
        return file.read(0, 16) == struct.pack("<2Q", 1, len(view)) and all(
            file.read(ALIGNMENT + at, COMPARED_BYTES).startswith(view[at:at + COMPARED_BYTES])
            for at in range(0, len(view), COMPARED_BYTES))

    def answer(self, question: Any) -> bytes | MemoryFile:
        """The data for a worker. A subclass may make them late, or according to the question."""
        return self.file or self.content
