# SPDX-License-Identifier: BSD-3-Clause
"""Functions for workers. They are not in the tests, so that workers need not import pytest."""
import itertools
import os
import random
import time
import zlib

import pvm


def hold(name, until="never"):
    """Notes its pid in the file `name`, and runs until the file `until` is there."""
    with open(name, "a") as file:
        print(os.getpid(), file=file)
    while not os.path.exists(until):
        time.sleep(0.01)
    return name


def held(x, name="go"):
    while not os.path.exists(name):
        time.sleep(0.01)
    return x


def fussy(x):
    if x == 700:
        raise ValueError("no \x1b[2J\udcff model")
    return x


def text_of(name):
    with open(name) as file:
        return file.read()


def runs(name):
    return [int(word) for word in text_of(name).split()] if os.path.exists(name) else []


def host_after(seconds):
    time.sleep(seconds)
    return pvm.me().host


def fit(x, f=None, fatal=17, mib=0):
    if x == fatal:
        hold("fatal", ".")
        memory = b"x" * (mib << 20)  # noqa: F841
        os.kill(os.getpid(), 9)
    return x


_buffer, _numbers = [0], itertools.count()


def bump(tally):
    tally[0] += 1
    return tally[0]


class Tally:
    def __init__(self, count):
        self.count = count

    def bump(self, _):
        return bump(self.count)

    def has(self, count, _=None):
        return count is self.count


def in_buffer(value):
    _buffer[0] = value
    return _buffer


def number(seconds):
    time.sleep(seconds)
    return next(_numbers)


def relay(name, slow, last, item):
    """The slow item lasts until the last one has run, and the file NAME.go is there."""
    if item == last:
        hold(name + ".last", ".")
    if item == slow:
        hold(name, name + ".last")
        hold(name, name + ".go")
    return item


def inode_of(array):
    """Of the shared data that the array lies in; 0 if it is an ordinary one."""
    for line in text_of("/proc/self/maps").splitlines():
        start, end = (int(word, 16) for word in line.split()[0].split("-"))
        if start <= array.ctypes.data < end and "pvm-data" in line:
            return int(line.split()[4])
    return 0


def set_computer(name):
    from pvm._base import _memory
    _memory.computer = lambda: name


def close_proc():
    """Lets this process open no file of another, as where there is no /proc."""
    from pvm._base import _regions
    _regions.has_leases = lambda: False
    _regions._open = lambda place, _: os.dup(place.descriptor if place.pid == os.getpid() else -1)


class Diary:
    def __init__(self, entries, more=None):
        self.entries = entries + [more] * bool(more)

    def add(self, entry):
        self.entries.append(entry)
        return self.entries

    def run(self, function, *args):
        return function(*args)


def block(name, *earlier, until="."):
    """A large value that counts the blocks behind it. Notes its run in the file `name`."""
    hold(name, until)
    return bytearray([1 + sum(each[0] for each in earlier)]) * 300_000


def drawn_block(name, seed=None, size=300_000):
    """Is repeatable only with a seed."""
    hold(name, ".")
    return bytearray(random.Random(seed).randbytes(size))


def stamped_block(name):
    """Differs in one byte each time."""
    hold(name, ".")
    return bytearray(299_998) + bytes([len(runs(name)), 0])


def part(name, whole, *_):
    hold(name, ".")
    return bytearray(whole[:300_000])


def set_buffer(value):
    _buffer[0] = value[0]


def note(name, value):
    with open("order", "a") as file:
        print(name, file=file)
    return value if isinstance(value, int) else value[0]


def noted_block(name, *earlier):
    return bytearray([note(name, 1)]) * 300_000


def where(*values):
    return pvm.me().host


def probe(arguments, fails_first=False, seconds=0):
    """The effects of the features of test_pairs.py, as a call sees them."""
    if fails_first and pvm.attempt() == 1:
        raise KeyError
    time.sleep(seconds)
    values = [each.run(abs, -1).result() if isinstance(each, pvm.Actor) else each
              for each in arguments["nested"]]
    return dict(values=values, attempt=pvm.attempt(), host=pvm.me().host, pid=os.getpid(),
                cpus=os.getenv("OMP_NUM_THREADS"), is_initialized=_buffer == ["initialized"])


def mix(label, size, pause_s, *inputs):
    """`size` bytes that depend on each byte of the inputs, which may lie in lists."""
    time.sleep(pause_s)
    for each in inputs:
        label = zlib.crc32(b"".join(each) if isinstance(each, list) else each, label)
    return bytearray(label.to_bytes(4, "big")) * (size // 4)


class Mixer:
    state = b""

    def pure(self, *args):
        return mix(*args)

    def add(self, *args):
        self.state = mix(*args, self.state)
        return self.state


def mix_by(mixer, *args):
    value = mixer.pure(*args)
    return value.result() if isinstance(value, pvm.Future) else value


def fail_once(number):
    note(number, 0)
    if text_of("order").split().count(str(number)) == 1:
        raise KeyError(number)


def open_rows():
    global rows
    rows = open("rows", "a")


def add_row(text):
    """Nothing flushes it before the worker's end."""
    print(text, file=rows)
    return os.getpid()


def tidy(name):
    try:
        hold(name, ".")
        time.sleep(3600)
    finally:
        add_row("finally")


def deaf(name):
    while True:
        try:
            hold(name)
        except KeyboardInterrupt:
            name = "ignored"
