# SPDX-License-Identifier: BSD-3-Clause
"""Blobs without a virtual machine: their travel under drawn events, and their memory."""
import collections
import itertools
import mmap
import os
import random
import resource

import pytest

import pvm
import pvmtest
from pvm._base import _blob, _memory
from pvm._objects._directory import FETCHES_PER_SOURCE, Directory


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
    for seed in range(pvmtest.size(100, 5000)):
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


@pytest.mark.parametrize("size", [0, 1, 64, 70_000, 600_001])
def test_a_blob_has_its_parts_aligned_and_notices_any_change(size):
    part = bytearray(random.randbytes(size))
    blob = _blob.Blob().fill([b"abc", part, b"", b"z"])
    content = _memory.map_file(blob.file.location, False) if blob.file else blob.content
    assert [*map(bytes, _blob.parts_of(content))] == [b"abc", part, b"", b"z"]
    assert len(content) % _blob.ALIGNMENT == 0
    blob = _blob.Blob().fill([part])
    assert blob.has(part) and not blob.has(part + b"\0")
    if size:
        assert not blob.has(part[:-1])
        part[-1] ^= 1
        assert not blob.has(part)


def test_a_location_does_not_lead_to_another_file():
    location = _memory.MemoryFile(1).location
    other = _blob.Blob().fill([bytes(70_000)]).file
    assert other.location.descriptor == location.descriptor
    assert _memory.map_file(location, False) is None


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


def test_more_blobs_than_the_soft_limit_of_descriptors():
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (100, hard))
    try:
        assert [_memory.MemoryFile(1) for _ in range(200)]
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
