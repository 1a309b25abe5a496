# SPDX-License-Identifier: BSD-3-Clause
"""Makes a running daemon look like one of another protocol, to all that connect from now on.

    other_protocol.py SOCKET REAL_NUMBER NUMBER accepts|refuses

It takes the socket's place, and rewrites the number in the two messages of an enrolment. A daemon
of 4.5.0 accepts a library with another number, and later ones refuse it."""
import contextlib
import os
import signal
import socket
import struct
import sys
import threading

HEADER_BYTES, TYPE_BYTES = 24, 2
ENROLLED = 2


def read_frame(source):
    header = source.recv(HEADER_BYTES, socket.MSG_WAITALL)
    return bytearray(header + source.recv(struct.unpack_from(">I", header)[0], socket.MSG_WAITALL))


def pass_rest(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def serve(task, path, number, accepts, real_number):
    body = HEADER_BYTES + TYPE_BYTES
    with task, socket.socket(socket.AF_UNIX) as daemon, contextlib.suppress(OSError, struct.error):
        daemon.connect(path)
        frame = read_frame(task)
        is_welcome = accepts or struct.unpack_from(">I", frame, body)[0] == number
        struct.pack_into(">I", frame, body, real_number if is_welcome else 1)
        daemon.sendall(frame)
        while int.from_bytes((frame := read_frame(daemon))[HEADER_BYTES:body], "big") != ENROLLED:
            task.sendall(frame)
        error_bytes, = struct.unpack_from(">I", frame, body + 4)
        struct.pack_into(">I", frame, body + 8 + error_bytes, number)
        task.sendall(frame)
        threading.Thread(target=pass_rest, args=(task, daemon), daemon=True).start()
        pass_rest(daemon, task)


def main(path, real_number, number, manner):
    signal.signal(signal.SIGTERM, signal.SIG_IGN)  # the daemon takes us for its task
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path + ".new")
    listener.listen()
    os.link(path, path + ".real")
    os.rename(path + ".new", path)
    print("ready", flush=True)
    while True:
        words = listener.accept()[0], path + ".real", int(number), manner == "accepts"
        threading.Thread(target=serve, args=(*words, int(real_number)), daemon=True).start()


if __name__ == "__main__":
    main(*sys.argv[1:])
