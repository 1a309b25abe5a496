# SPDX-License-Identifier: BSD-3-Clause
"""Blobs without a virtual machine: their travel under drawn events, and their memory."""
import collections
import itertools
import mmap
import os
import random
import threading
import time

import pytest

import pvm
import pvmtest
from pvm import _core
from pvm._base import _blob, _memory, _regions
from pvm._objects._directory import FETCHES_PER_SOURCE, Directory

pytestmark = pytest.mark.newer


class World:
    """The effects of a directory, and the caches that answer them."""

    def __init__(self, seed, has_faults):
        self.draw, self.has_faults = random.Random(seed), has_faults
        self.directory = Directory(self)
        self.numbers = itertools.count(1)
        self.caches, self.starting, self.fetches, self.asking = {}, [], [], {}
        self.copies, self.travels, self.dropped = set(), collections.Counter(), set()

    def fetch(self, cache, key, source):
        assert (cache, key) not in self.copies and (source is None or (source, key) in self.copies)
        self.fetches.append((cache, key, source))
        self.travels[cache, key] += 1
        assert sum(fetch[1:] == (key, source) for fetch in self.fetches) <= FETCHES_PER_SOURCE
        has_idle_holder = any(held == key and (held, holder) not in [f[1:] for f in self.fetches]
                              for holder, held in self.copies)
        assert source or not has_idle_holder

    def answer(self, worker, outcome):
        place, key = self.asking.pop(worker)
        assert outcome == (self.caches[place], key) in self.copies if (
            type(outcome) is tuple) else self.has_faults

    def drop(self, cache, key):
        self.copies.remove((cache, key))

    def want(self):
        place, key, worker = self.draw.choice("abcdef"), self.draw.randrange(3), next(self.numbers)
        if key not in self.dropped:
            self.asking[worker] = place, key
            if self.directory.want(place, key, worker):
                self.starting.append(place)

    def start(self):
        if self.starting:
            place = self.starting.pop(self.draw.randrange(len(self.starting)))
            self.caches[place] = place, next(self.numbers)
            self.directory.cache_ready(place, self.caches[place])

    def finish(self):
        if self.fetches:
            cache, key, source = self.fetches.pop(self.draw.randrange(len(self.fetches)))
            if source and (source, key) not in self.copies:
                self.directory.not_fetched(cache[0], key, None)
            elif self.has_faults and self.draw.random() < 0.1:
                self.directory.not_fetched(cache[0], key, MemoryError())
            else:
                self.copies.add((cache, key))
                self.directory.fetched(cache[0], key, (cache, key))

    def fail(self):
        if self.draw.random() < 0.1:
            self.dropped.add(key := self.draw.randrange(3))
            self.directory.drop(key)
        elif cache := self.caches.pop(self.draw.choice("abcdef"), None):
            self.copies = {copy for copy in self.copies if copy[0] != cache}
            self.fetches = [fetch for fetch in self.fetches if fetch[0] != cache]
            self.directory.cache_ended(cache[0])


@pytest.mark.parametrize("has_faults", [False, True])
def test_each_want_is_answered_and_a_blob_travels_once(has_faults):
    for seed in range(pvmtest.size(100, 1500, 5000)):
        world = World(seed, has_faults)
        steps = [world.want] * 3 + [world.start, world.finish] * 2 + [world.fail] * has_faults
        for _ in range(80):
            world.draw.choice(steps)()
        while world.starting or world.fetches:
            world.start()
            world.finish()
        assert not world.asking, seed
        assert not any(key in world.dropped for _, key in world.copies), seed
        assert has_faults or set(world.travels.values()) == {1}, seed


@pytest.mark.parametrize("size", [0, 1, 64, 70_000, 600_001, 4_200_001])
def test_a_blob_has_its_parts_aligned_and_notices_any_change(size):
    part = bytearray(random.randbytes(size))
    blob = _blob.Blob().fill([b"abc", part, b"", b"z"])
    content = _regions.map_region(blob.region.location, False) if blob.region else blob.content
    assert [*map(bytes, _blob.parts_of(content))] == [b"abc", part, b"", b"z"]
    assert len(bytes(content)) % _blob.ALIGNMENT == 0
    blob = _blob.Blob().fill([part])
    assert blob.has(part) and not blob.has(part + b"\0")
    if size:
        assert not blob.has(part[:-1])
        part[-1] ^= 1
        assert not blob.has(part)


def region_of(data):
    region = _regions.Region(len(data))
    region.append(data)
    return region


def shared_bytes():
    return sum(file.st_blocks * 512 for name, file in pvmtest.open_files(os.getpid())
               if "pvm-data" in name)


def test_a_mapping_outlives_its_region_whose_pages_then_serve_again():
    other, size, before = region_of(b"x" * 70_000), 700_000, shared_bytes()
    location = (region := region_of(b"a" * size)).location
    private, shared = (memoryview(_regions.map_region(location, kind)) for kind in (True, False))
    private[0] = 0
    del region
    later = region_of(b"b" * size)
    assert _regions.map_region(location, False) is None and not _regions.write(location, [b"c"])
    assert shared.readonly and shared == b"a" * size and private == b"\0" + b"a" * (size - 1)
    location = later.location
    del later
    assert _regions.write((again := _regions.Region(size)).location, [b"c" * 5, b"d"])
    assert again.read(4, 2) == b"cd" and _regions.map_region(location, False) is None
    del private, shared, again
    pvmtest.wait_until(lambda: shared_bytes() <= before, "the pages are freed")
    assert other.read(0, 1 << 20) == b"x" * 70_000


def test_the_sweeper_cannot_begin_while_the_interpreter_ends(monkeypatch):
    def start_late(function, args):
        threading.Timer(0.05, lambda: (begun.append(True), function(*args))).start()

    monkeypatch.setattr(_regions, "_allocator", _regions._Allocator())
    region, begun = region_of(b"a" * 70_000), []
    monkeypatch.setattr("_thread.start_new_thread", start_late)
    del region
    assert begun or not _regions.has_leases()


def test_spare_large_pages_last_longer_while_their_length_is_wanted(monkeypatch):
    def is_kept(size, uses, after_s):
        allocator = _regions._Allocator()  # it has no thread that sweeps
        for _ in range(uses):
            allocator._shelve_pages(allocator.allocate(size, 0)[0])
        allocator._sweep(time.monotonic() + after_s)
        return not allocator.allocate(size, 0)[1]

    monkeypatch.setattr(_regions, "WANTED_S", 1e6)
    large = _core.LARGE_PAGE_BYTES
    assert is_kept(large, 2, 1) and not is_kept(large, 2, 2e6)
    assert not is_kept(large, 1, 1) and not is_kept(large - 1, 2, 1)


@pytest.mark.parametrize("count", pvmtest.size([33], [1, 32, 33, 128, 131]))
def test_a_long_range_is_prepared_whole_and_alone(count):
    file, large = _regions._File(), _core.LARGE_PAGE_BYTES
    end = (count + 1) * large
    for offset in 0, end:
        os.pwrite(file.descriptor, b"x", offset)
    _core.make_large_pages(file.descriptor, large, count * large + 100)
    assert all(os.lseek(file.descriptor, at, os.SEEK_DATA) == at for at in range(0, end, large))
    assert os.pread(file.descriptor, 1, 0) + os.pread(file.descriptor, 2, end) == b"xx"


@pytest.mark.parametrize("mib", pvmtest.size([7], [7, 131]))
def test_a_region_that_threads_copy_has_each_byte_in_its_place(monkeypatch, mib):
    monkeypatch.setattr(_regions, "THREADED_BYTES", 3 * _core.LARGE_PAGE_BYTES)
    monkeypatch.setattr(_regions._File, "unwritten_bytes", lambda _: 0)
    pieces = b"head", random.Random(0).randbytes((1 << 20) + 1) * mib, b"tail"
    region = _regions.Region(sum(map(len, pieces)))
    for piece in pieces:
        region.append(piece)
    is_equal = region.read(0, region.size) == b"".join(pieces)
    assert is_equal


def test_a_forked_child_leaves_the_regions_of_its_parent_alone():
    region = region_of(b"a" * 70_000)
    if not (child := os.fork()):
        del region
        region_of(b"b" * 70_000)
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0 and region.read(0, 70_000) == b"a" * 70_000


def test_without_leases_each_region_has_a_file(monkeypatch):
    monkeypatch.setattr(_regions, "has_leases", lambda: False)
    monkeypatch.setattr(_regions, "_allocator", _regions._Allocator())
    one, two = region_of(b"a" * 70_000), region_of(b"b" * 70_000)
    assert one.location.identity != two.location.identity
    mapping, location = _regions.map_region(one.location, False), one.location
    del one
    assert bytes(mapping) == b"a" * 70_000 and _regions.map_region(location, False) is None


def test_free_memory_is_the_least_of_the_computer_and_the_groups(box):
    box.write("proc/meminfo", "MemAvailable: 900 kB\nSwapFree: 100 kB\n")
    box.write("proc/self/cgroup", "0::/job/step\n")
    assert _memory.free_bytes(box.tmp) == 1000 * 1024
    for group, limit in ("job", 5000), ("job/step", "max"):
        box.write(f"sys/fs/cgroup/{group}/memory.max", f"{limit}\n")
        box.write(f"sys/fs/cgroup/{group}/memory.current", "3000\n")
        box.write(f"sys/fs/cgroup/{group}/memory.stat", "active_file 20\ninactive_file 1\n")
    assert _memory.free_bytes(box.tmp) == 2021


def test_too_much_is_refused_before_it_is_written():
    size = 2 * os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE") + int(_memory.free_bytes())
    with pytest.raises(MemoryError, match="no room for .* only .* MiB of memory are free") as info:
        _blob.Blob().fill([mmap.mmap(-1, size, mmap.MAP_PRIVATE, mmap.PROT_READ)])
    assert isinstance(info.value, pvm.Error)


def test_regions_and_mappings_take_no_descriptor_each():
    before = len(os.listdir("/proc/self/fd"))
    regions = [region_of(bytes([number])) for number in range(200)]
    mappings = [_regions.map_region(region.location, True) for region in regions]
    assert len(os.listdir("/proc/self/fd")) <= before + 2
    assert b"".join(mappings) == bytes(range(200))
