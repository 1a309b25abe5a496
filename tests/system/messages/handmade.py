# SPDX-License-Identifier: BSD-3-Clause
"""Tasks and their shared memory, made without the library."""
import fcntl
import functools
import mmap
import os
import socket
import struct

import pvmtest

VERSION = pvmtest.protocol_version()
TM_ENROL, TM_ENROLLED, TM_EXIT, TM_DONE, TM_CONFIG, TM_HOSTS = 1, 2, 3, 4, 5, 6
TM_ATTACH, TM_PEER, TM_GONE, TM_WAKE = 26, 27, 28, 29
CONTROL, DATA = 1, 2
TIMED = 4

AREA, SLOT, PAGE = 1 << 20, 128, mmap.PAGESIZE
RING, BACK, BODY = 4096, 8192, 16384  # where things are in a segment made here
RING_SLOTS = 8
BYTES, PIECES, LIST, RELEASE, MOVE = 1, 2, 3, 4, 5
EXTRA, MCAST = 1, 2
F_ADD_SEALS, SEALS = 1033, 1 | 2 | 4
IS_LINUX = pvmtest.Build().is_linux()


def memory(size, seals=SEALS):
    fd = os.memfd_create("by-hand", os.MFD_CLOEXEC | os.MFD_ALLOW_SEALING)
    os.ftruncate(fd, size)
    if seals:
        fcntl.fcntl(fd, F_ADD_SEALS, seals)
    if seals and not IS_LINUX:
        os.fchmod(fd, 0o600)  # the mark of a generic build
    return fd


def text(value):
    return struct.pack(">I", len(value)) + value


class Segment:
    """A handmade share/segment.h: three descriptors and their memory."""

    def __init__(self, size=AREA, magic=0x53564d50):
        self.segment, self.inbox_fd = memory(size), memory(PAGE)
        if IS_LINUX:
            self.doorbell = rung = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        else:
            self.doorbell, rung = (end.detach() for end in socket.socketpair())
        self.bytes = mmap.mmap(self.segment, size)
        self.inbox = mmap.mmap(self.inbox_fd, PAGE)
        self.bytes[0:16] = struct.pack("=IIQ", magic, 1, size)
        self.fds = [self.segment, self.inbox_fd, rung]
        self.position = 0

    # struct shm_slot of shm/layout.h
    def publish(self, kind, count=0, payload=b"", flags=EXTRA, other_tid=0, sequence=1, handle=0,
                pieces=0):
        at = RING + self.position % RING_SLOTS * SLOT
        body = struct.pack("=BBHiIQQII", kind, flags, count, 7, 0, sequence, 1, 0, handle)
        rest = body + payload.ljust(72, b"\0") + struct.pack("=IIII", 0, other_tid, pieces, 0)
        self.bytes[at + 4:at + SLOT] = rest
        self.bytes[at:at + 4] = struct.pack("=I", self.position & 0xffffffff | 0x80000000)
        self.position += 1

    def close(self):
        self.bytes.close()
        self.inbox.close()
        for fd in {*self.fds, self.doorbell}:
            os.close(fd)


class Task:
    """A process that speaks the protocol of tasks (docs/dev/protocol.md) by hand."""

    def __init__(self, machine, signature=None):
        """Its data signature is by default the daemon's."""
        signature = signature_of(machine) if signature is None else signature
        self.segment = None
        self.peers = {}
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(60)
        self.socket.connect(machine.socket)
        self.buffer, self.came = b"", []
        self.control(TM_ENROL, struct.pack(">IIIQ", VERSION, signature, os.getpid(), 0) +
                     text(b"by-hand"))
        body = self.expect(TM_ENROLLED)
        status, length = struct.unpack(">iI", body[:8])
        assert status == 0, body
        at = 8 + length
        _, self.tid, _, sinks = struct.unpack(">IIiI", body[at:at + 16])
        at += 16 + 12 * sinks
        self.known, length = struct.unpack(">II", body[at:at + 8])
        self.daemon, self.index = struct.unpack(">II", body[at + 8 + length:])

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.socket.close()
        for fd in sum(self.peers.values(), self.came):
            os.close(fd)
        if self.segment:
            self.segment.close()

    def frame(self, kind, body, fds=(), flags=0, to=0, sequence=0):
        head = struct.pack(">IBBHIIQ", len(body), kind, flags, 0, getattr(self, "tid", 0), to,
                           sequence)
        socket.send_fds(self.socket, [head + body], list(fds))

    def control(self, number, body, fds=()):
        self.frame(CONTROL, struct.pack(">H", number) + body, fds)

    def read(self, count):
        while len(self.buffer) < count:
            data, fds, _, _ = socket.recv_fds(self.socket, 65536, 3)
            self.came += fds
            if not data:
                raise ConnectionError("the daemon closed the connection")
            self.buffer += data
        data, self.buffer = self.buffer[:count], self.buffer[count:]
        return data

    def receive(self):
        """The next frame: (kind, flags, source, sequence, body)."""
        length, kind, flags, _, source, _, sequence = struct.unpack(">IBBHIIQ", self.read(24))
        if flags & TIMED:
            self.read(8)
        return kind, flags & ~TIMED, source, sequence, self.read(length)

    def expect(self, number):
        kind, _, _, _, body = self.receive()
        got = struct.unpack(">H", body[:2])[0] if kind == CONTROL else None
        assert got == number, f"a frame of kind {kind}"
        return body[2:]

    def attach(self, tid, fds=None, said=None, ring=RING, slots=RING_SLOTS, back=BACK):
        fds = list(fds or ())
        said = len(fds) if said is None else said
        self.control(TM_ATTACH, struct.pack(">IQIQI", tid, ring, slots, back, said), fds)

    def peer(self):
        """TM_PEER: (tid, status, index); its descriptors go to self.peers."""
        tid, status, index, _, _, _, fds = struct.unpack(">IiIQIQI", self.expect(TM_PEER))
        if fds:
            assert len(self.came) >= fds
            self.peers[tid], self.came = self.came[:fds], self.came[fds:]
        return tid, status, index

    def share(self, tid=None, **side):
        """Attaches with a right segment, by default to the daemon."""
        self.segment = Segment()
        self.attach(tid or self.daemon, self.segment.fds, **side)
        return self

    def join(self):
        """Sets its bit in the daemon's inbox and rings, as a task does when it has mapped it."""
        with mmap.mmap(self.peers[self.daemon][1], PAGE) as inbox:
            at = 64 + self.index // 64 * 8
            word = struct.unpack("=Q", inbox[at:at + 8])[0] | 1 << self.index % 64
            inbox[at:at + 8] = struct.pack("=Q", word)
            inbox[0:8] = struct.pack("=Q", 1 << self.index // 64)
        os.write(self.peers[self.daemon][2], struct.pack("=Q", 1))

    def is_served(self):
        self.control(TM_CONFIG, struct.pack(">I", 5))
        body = self.expect(TM_HOSTS)
        return struct.unpack(">Ii", body[:8]) == (5, 0)

    def is_cut(self):
        try:
            while True:
                self.receive()
        except ConnectionError:
            return True


@functools.cache
def signature_of(machine):
    with Task(machine, signature=0) as task:
        return task.known


def shares_memory(machine):
    """Whether this daemon shares memory with tasks of its own data signature."""
    with Task(machine) as task:
        return task.index != 0
