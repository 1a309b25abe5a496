# SPDX-License-Identifier: BSD-3-Clause
"""Regions of memory that one process owns, and that the others of its computer map.

They lie in a few files without a name, which go with the last process that has them open or mapped,
however that ends. They take no room in /dev/shm. Others reach them through /proc.

The pages of a dropped region serve the next one, or are freed a moment later. That must not happen
under a mapping. So a user first takes a lease (src/common/system/memfile.h) and then looks for the
region's stamp, which lies behind its bytes; the owner first erases the stamp and then looks for
leases. On a system without leases each region has a file of its own, which only its owner can map.
"""
import math
import mmap
import os
import resource
import time
import weakref
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any, NamedTuple

from .. import _core, errors
from . import _memory, _process
from ._locks import Lock

CHECKED_BYTES = 16 << 20  # for less, asking for the free memory takes longer than writing
MARGIN_BYTES = 64 << 20  # stay free for the rest of the computer
REGIONS_PER_FILE = 4096  # the kernel searches a file's leases one by one
LANES = min(os.cpu_count() or 1, 16)  # files in use at a time, since each admits one writer
THREADED_BYTES = 128 << 20  # several threads copy more: `bench/run build --only pool_host`
STAMP_BYTES = 16
SPARE_S, LEASED_S = 0.1, 1.0  # between two sweeps
WANTED_S = 1.0  # spare large pages last so long while others of their length serve again


class Location(NamedTuple):
    pid: int
    descriptor: int
    identity: tuple[int, int]
    offset: int
    size: int
    stamp: bytes  # empty if the region has the file to itself
    lacks_pages: bool  # until the region is written


def _identity(status: os.stat_result) -> tuple[int, int]:
    return status.st_dev, status.st_ino


def _shortage(size: int, reason: object) -> errors.NoMemory:
    return errors.NoMemory(f"no room for {math.ceil(size / 2**20):,} MiB of shared data: {reason}; "
                           "drop references that are not needed, or pass smaller parts", "put")


def _leave_room_above(descriptor: int) -> None:
    """Without leases each region takes a descriptor, and the usual limit is only 1,024."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if 0 < soft < 2 * descriptor:
        with suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_NOFILE,
                               (min(2 * soft, hard) if hard > 0 else 2 * soft, hard))


def _write(descriptor: int, offset: int, data: Any) -> int:
    """Returns the offset behind the data."""
    rest = memoryview(data)
    while rest:
        count = os.pwrite(descriptor, rest, offset)
        rest, offset = rest[count:], offset + count
    return offset


def _prepare_pages(descriptor: int, location: Location) -> None:
    if location.lacks_pages and location.size >= _core.LARGE_PAGE_BYTES:
        _core.make_large_pages(descriptor, location.offset, location.size)


class _File:
    def __init__(self) -> None:
        if (descriptor := _core.calls["memory_file"]()) < 0:
            import tempfile
            with tempfile.NamedTemporaryFile(prefix="pvm-data") as file:
                descriptor = os.dup(file.fileno())
        weakref.finalize(self, os.close, descriptor).atexit = False
        _leave_room_above(descriptor)
        self.descriptor, self.identity = descriptor, _identity(os.fstat(descriptor))
        self.end = self.regions = 0
        self.used_bytes = 0  # once all its regions are written

    def unwritten_bytes(self) -> int:
        return max(self.used_bytes - os.fstat(self.descriptor).st_blocks * 512, 0)

    def write(self, offset: int, data: Any) -> int:
        """As _write(). A file admits one writer, so threads copy through a mapping. They do so only
        into pages that exist, since a lack of memory would be a signal there."""
        large, whole = _core.LARGE_PAGE_BYTES, memoryview(data)
        if len(whole) >= THREADED_BYTES and has_leases() and self.unwritten_bytes() < large:
            first, last = -offset % large, len(whole) - (offset + len(whole)) % large
            if _core.copy_to_pages(self.descriptor, offset + first, whole[first:last]):
                _write(self.descriptor, offset, whole[:first])
                return _write(self.descriptor, offset + last, whole[last:])
        return _write(self.descriptor, offset, whole)

    def admits(self, length: int) -> bool:
        limit = resource.getrlimit(resource.RLIMIT_FSIZE)[0]
        return self.regions < REGIONS_PER_FILE and not (
            0 <= limit < self.end + _core.LARGE_PAGE_BYTES + length)


@cache
def has_leases() -> bool:
    try:
        file = _File()
        with open(f"/proc/self/fd/{file.descriptor}", "rb") as again:
            _core.lease(again.fileno(), 0, 1)
            _core.punch(file.descriptor, 0, mmap.PAGESIZE)
            return _core.is_leased(file.descriptor, 0, 1)
    except OSError:
        return False


class _Range(NamedTuple):
    file: _File
    offset: int
    length: int  # whole pages


class _Allocator:
    def __init__(self) -> None:
        self.lock, self._sweeping = Lock(), Lock()
        self._files: weakref.WeakSet[_File] = weakref.WeakSet()
        self._lanes: weakref.WeakValueDictionary[int, _File] = weakref.WeakValueDictionary()
        self._turn = self._unchecked_bytes = 0
        self._dropped: deque[tuple[_Range, int]] = deque()  # with the offsets of their stamps
        self._leased: list[_Range] = []  # dropped, but still mapped
        self._spare: dict[int, deque[tuple[float, _Range]]] = {}  # by length, with their times
        self._reused_at: dict[int, float] = {}  # by length

    def allocate(self, size: int, headroom: int) -> tuple[_Range, bool]:
        """Also tells whether the range is new."""
        length = size + STAMP_BYTES + -(size + STAMP_BYTES) % mmap.PAGESIZE
        with self.lock:
            self._take_dropped()
            if spare := self._spare.get(length):
                if size >= _core.LARGE_PAGE_BYTES:
                    self._reused_at[length] = time.monotonic()
                return spare.pop()[1], False
            self.check_room(size, headroom)
            self._turn = (self._turn + 1) % LANES if size >= _core.LARGE_PAGE_BYTES else 0
            file = self._lanes.get(self._turn)
            if not (file and has_leases() and file.admits(length)):
                self._lanes[self._turn] = file = _File()
                self._files.add(file)
            if size >= _core.LARGE_PAGE_BYTES:
                file.end += -file.end % _core.LARGE_PAGE_BYTES
            file.end, file.regions = file.end + length, file.regions + 1
            file.used_bytes += length
            return _Range(file, file.end - length, length), True

    def check_room(self, size: int, headroom: int) -> None:
        """Needs the lock."""
        self._unchecked_bytes += size
        if self._unchecked_bytes < CHECKED_BYTES:
            return
        if self._free_bytes() < size + headroom + MARGIN_BYTES:
            self._sweep(math.inf)
            if (free := self._free_bytes()) < size + headroom + MARGIN_BYTES:
                raise _shortage(size, f"only {free / 2**20:,.0f} MiB of memory are free")
        self._unchecked_bytes = 0

    def _free_bytes(self) -> float:
        unwritten = sum(file.unwritten_bytes() for file in self._files)
        return max(_memory.free_bytes() - unwritten, 0)

    def drop(self, pages: _Range, stamp_offset: int) -> None:
        """Waits for no lock, since it is a finalizer. A forked child leaves its parent's alone."""
        if self is _allocator:
            self._dropped.append((pages, stamp_offset))
            if self._sweeping.acquire(False):
                _process.start_thread(self._sweep_until_clean)

    def _take_dropped(self) -> None:
        while self._dropped:
            pages, stamp_offset = self._dropped.popleft()
            with suppress(OSError):  # then the pages go with their file
                _write(pages.file.descriptor, stamp_offset, bytes(STAMP_BYTES))
                self._shelve_pages(pages)

    def _shelve_pages(self, pages: _Range) -> None:
        """Pages that another process still maps cannot be spare yet."""
        if _core.is_leased(pages.file.descriptor, pages.offset, pages.length):
            self._leased.append(pages)
        else:
            self._spare.setdefault(pages.length, deque()).append((time.monotonic(), pages))

    def _sweep(self, now: float) -> None:
        leased, self._leased = self._leased, []
        for pages in leased:
            self._shelve_pages(pages)
        self._take_dropped()
        self._reused_at = {length: at for length, at in self._reused_at.items()
                           if now < at + WANTED_S}
        for length, spare in self._spare.items():
            life_s = WANTED_S if length in self._reused_at else SPARE_S
            while spare and now >= spare[0][0] + life_s:
                file, offset, _ = spare.popleft()[1]
                _core.punch(file.descriptor, offset, length)
                file.used_bytes -= length
        self._spare = {length: spare for length, spare in self._spare.items() if spare}

    def _sweep_until_clean(self) -> None:
        pause_s = SPARE_S
        while True:
            time.sleep(pause_s)
            with self.lock:
                self._sweep(time.monotonic())
                is_busy = bool(self._spare)
                pause_s = SPARE_S if is_busy else min(2 * pause_s, LEASED_S)
                if not (is_busy or self._leased):
                    self._sweeping.release()
                    if not (self._dropped and self._sweeping.acquire(False)):
                        return


_allocator = _Allocator()
os.register_at_fork(after_in_child=lambda: globals().update(_allocator=_Allocator()))


def require_room(size: int) -> None:
    """Raises NoMemory unless that many bytes fit."""
    with _allocator.lock:
        _allocator.check_room(size, 0)


class Region:
    """Is written once, by its owner or by write(), and then only read. Raises NoMemory unless
    `size` bytes fit, and `headroom` beside them."""

    def __init__(self, size: int, headroom: int = 0) -> None:
        try:
            pages, is_new = _allocator.allocate(size, headroom)
            self._file, self._end = pages[:2]
            stamp = os.urandom(STAMP_BYTES) if has_leases() else b""
            if stamp:
                weakref.finalize(self, _allocator.drop, pages, pages.offset + size).atexit = False
                _write(pages.file.descriptor, pages.offset + size, stamp)
        except OSError as error:
            raise _shortage(size, error.strerror) from None
        self.size = size
        self.location = Location(os.getpid(), pages.file.descriptor, pages.file.identity,
                                 pages.offset, size, stamp, is_new and bool(stamp))

    def append(self, data: Any) -> None:
        if self._end == self.location.offset:
            _prepare_pages(self._file.descriptor, self.location)
        try:
            self._end = self._file.write(self._end, data)
        except OSError as error:
            raise _shortage(self.size, error.strerror) from None

    def read(self, offset: int, size: int) -> bytes:
        """Empty in a forked child whose parent has dropped the region."""
        _, descriptor, _, start, _, stamp, _ = self.location
        data = os.pread(descriptor, max(min(size, self.size - offset), 0), start + offset)
        return data if os.pread(descriptor, len(stamp), start + self.size) == stamp else b""


def _open(location: Location, flags: int) -> int:
    if not location.stamp and location.pid == os.getpid():
        return os.dup(location.descriptor)
    path = f"/proc/{location.pid}/fd/{location.descriptor}"
    if _identity(os.stat(path)) != location.identity:  # opening a pipe or device has effects
        raise FileNotFoundError(path)
    return os.open(path, flags)


@contextmanager
def _leased(location: Location, flags: int) -> Iterator[int | None]:
    """A descriptor of its file; None if the region is gone or out of reach."""
    descriptor, is_there = -1, False
    _, _, identity, offset, size, stamp, _ = location
    try:
        with suppress(OSError):
            descriptor = _open(location, flags)
            if _identity(os.fstat(descriptor)) == identity:
                if stamp:
                    _core.lease(descriptor, offset, size)
                is_there = os.pread(descriptor, len(stamp), offset + size) == stamp
        yield descriptor if is_there else None
    except OSError as error:
        raise _shortage(size, error.strerror) from None
    finally:
        if descriptor >= 0:
            os.close(descriptor)


def map_region(location: Location, is_private: bool) -> Any:
    """A new mapping: read-only, or one whose changes nobody else sees. None if the region is gone
    or out of reach."""
    with _leased(location, os.O_RDONLY) as descriptor:
        return None if descriptor is None else _core.Mapping(descriptor, location.offset,
                                                             location.size, is_private)


def write(location: Location, pieces: Iterable[Any]) -> bool:
    """Fills the region of another process. False if it is gone or out of reach."""
    with _leased(location, os.O_RDWR) as descriptor:
        if descriptor is None:
            return False
        _prepare_pages(descriptor, location)
        offset = location.offset
        for piece in pieces:
            offset = _write(descriptor, offset, piece)
        return True
