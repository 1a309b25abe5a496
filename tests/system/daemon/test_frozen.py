# SPDX-License-Identifier: BSD-3-Clause
"""The exchanges between parts with different protocols (docs/dev/protocol.md, "The number").

The peers here are fakes that write and read the bytes by hand, as any release does. So never adapt
these bytes to a change of the product."""
import contextlib
import os
import re
import signal
import socket
import struct
import threading

import pytest

import pvmtest

pytestmark = pytest.mark.faults

TM_ENROL, TM_ENROLLED, TM_HALT, TM_NOTE = 1, 2, 19, 216
BAD_VERSION = -26
OWN = pvmtest.protocol_version()
OF_4_5 = 9
OWN_WORDS = rf"PVM \d+\.\d+\.\d+\S* \(protocol {OWN}\)"


def text(words):
    return struct.pack(">I", len(words)) + words.encode()


def send(peer, number, fields):
    body = struct.pack(">H", number) + fields
    peer.sendall(struct.pack(">IBBHIIQ", len(body), 1, 0, 0, 0, 0, 0) + body)


def messages(peer):
    """(number, fields) of each message, until the peer closes."""
    with peer.makefile("rb") as stream:
        while head := stream.read(24):
            body = stream.read(int.from_bytes(head[:4], "big"))
            yield int.from_bytes(body[:2], "big"), body[2:]


@contextlib.contextmanager
def enrolling(vm, protocol):
    with socket.socket(socket.AF_UNIX) as peer:
        peer.settimeout(pvmtest.STEP_LIMIT_S)
        peer.connect(vm.socket)
        send(peer, TM_ENROL, struct.pack(">IIIQ", protocol, 0, os.getpid(), 0) + text("fake"))
        yield peer


def read_refusal(fields):
    """Its status, its words and the daemon's protocol."""
    status, length = struct.unpack_from(">iI", fields)
    assert len(fields) == 8 + length + 32
    return status, fields[8:8 + length].decode(), struct.unpack_from(">I", fields, 8 + length)[0]


def test_pvmd_names_its_protocol(vm):
    assert re.fullmatch(rf"pvmd \S+, compatible with PVM 3\.4\.6 \(protocol {OWN}\)\n",
                        vm.sh("pvmd --version").out)


def test_a_daemon_refuses_other_libraries_and_halts_for_any_console(vm):
    vm.start()
    with enrolling(vm, OF_4_5) as peer:
        (first, note), (second, fields) = messages(peer)
    status, words, protocol = read_refusal(fields)
    assert (first, second, status, protocol) == (TM_NOTE, TM_ENROLLED, BAD_VERSION, OWN)
    assert note == text(words), "that library prints a note even without PvmAutoErr"
    assert re.search(rf"before 5\.0\.0.*{OWN_WORDS}; link the program again", words)

    with enrolling(vm, OWN + 1) as peer:
        (number, fields), = messages(peer)
    status, words, protocol = read_refusal(fields)
    assert (number, status, protocol) == (TM_ENROLLED, BAD_VERSION, OWN)
    assert re.fullmatch(OWN_WORDS, words)

    handler = signal.signal(signal.SIGTERM, signal.SIG_IGN)  # a halt ends all tasks
    try:
        with enrolling(vm, protocol) as peer:
            send(peer, TM_HALT, struct.pack(">I", 1))
            vm.wait_for_master()
    finally:
        signal.signal(signal.SIGTERM, handler)
    vm.expect_nothing_left()


def serve(listener, status, words, protocol):
    with contextlib.suppress(OSError):  # the test shuts the listener down
        while True:
            with listener.accept()[0] as peer:
                for number, fields in messages(peer):
                    if number == TM_ENROL and fields[:4] == struct.pack(">I", OWN):
                        send(peer, TM_ENROLLED,
                             struct.pack(">i", status) + text(words) +
                             struct.pack(">IIiII", protocol, 0x40001, 0, 0, 0) + text("fake") +
                             struct.pack(">II", 0x80040000, 0))


@contextlib.contextmanager
def other_daemon(vm, answer):
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(vm.tmp / "sock"))
        listener.listen()
        daemon = threading.Thread(target=serve, args=(listener, *answer))
        daemon.start()
        try:
            yield vm.tmp / "sock"
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            daemon.join()


@pytest.mark.parametrize("answer", [(0, "", OF_4_5), (BAD_VERSION, "PVM 99.0.0", 999)])
def test_python_names_the_remedies_and_starts_no_second_machine(vm, answer):
    with other_daemon(vm, answer) as path:
        vm.env["PVMSOCK"] = str(path)
        said = vm.python("import pvm; pvm.Executor(1)", status=1).err
        del vm.env["PVMSOCK"]
    assert re.search(f"{OWN_WORDS}, and the virtual machine runs .*upgrade.*PVM_VMID", said, re.S)
    assert not vm.daemons()


@pytest.mark.parametrize("answer, wanted", [
    ((0, "", OF_4_5), r"a PVM before 5\.0\.0; set PVM_VMID.*`pvm halt`.*without store=.*wait`"),
    ((BAD_VERSION, "PVM 99.0.0 (protocol 999)", 999),
     r"PVM 99\.0\.0 \(protocol 999\); link the program again")])
def test_the_library_refuses_other_daemons(vm, answer, wanted):
    with other_daemon(vm, answer) as path:
        said = vm.sh(f"PVMSOCK={path} pvm conf", status=1).err
    assert re.search(f"{OWN_WORDS}, and the virtual machine runs {wanted}", said, re.S)


def test_a_master_refuses_the_answer_of_another_daemon(vm):
    vm.env["PVM_RSH"] = str(vm.write("ssh", """
        #!/bin/sh
        case "$*" in *"-G --"* | *" exit 0") exit 1 ;; esac
        echo 'ddpro<4> arch<LINUX64> dsig<1> key<1> oldest<3> newest<14> release<4.5.0> addr<>'
    """))
    vm.start()
    done = vm.sh("pvm add 'me@old ip=127.0.0.1 port=222'", status=1)
    assert re.search(rf"its pvmd is PVM 4\.5\.0 \(protocol 14\).*{OWN_WORDS}; install PVM",
                     done.out + done.err)


def test_a_new_daemon_gives_the_answer_that_any_master_reads(vm):
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 0))
        master = f"1:{'12' * 32}:[::ffff:127.0.0.1]:{silent.getsockname()[1]}"
        line = vm.sh(f"pvmd -s -nnew -j 2:2 -m '{master}' </dev/null").out
        vm.end_all()
    assert re.fullmatch(rf"ddpro<{OWN}> arch<\w+> dsig<\d+> key<[0-9a-f]{{64}}> oldest<{OWN}> "
                        rf"newest<{OWN}> release<\S+> (carry<\d+> )?addr<\S+>\n", line)
