# SPDX-License-Identifier: BSD-3-Clause
"""The virtual machine as an attacker finds it: on the network between its daemons, as a task that
lies, as a daemon that nobody asked for. Which claim is tested where stands in
docs/dev/guarantees.md. PVM_TEST_SEED repeats the draws of a failed case."""
import contextlib
import hashlib
import hmac
import os
import random
import re
import socket
import struct
import subprocess
import tempfile
import threading
import time

import pytest

import attacker
import injection
import pvmtest
from attacker import frame
from pvmtest import wait_until

pytestmark = [pytest.mark.generic, pytest.mark.faults, pytest.mark.seconds(50)]

HOSTS = 3
STREAM, STREAMS = pvmtest.size(((2, 1 << 20, 500), 1), ((8, 1 << 20, 2000), 3))
GROWTH_MAX_BYTES = 32 << 20
WATCH_S = pvmtest.size(1, 2)  # for something that must not happen
FORMATS = attacker.Formats(pvmtest.Build().source)


@pytest.fixture
def chance():
    seed = pvmtest.setting("SEED", random.getrandbits(31))
    print("seed", seed)
    return random.Random(seed)


class Target:
    """A machine at work; injection.c looks from inside."""

    def __init__(self, machine):
        self.machine = machine
        machine.start().add(f"local:{HOSTS - 1}")
        self.job = injection.Job(machine, 2)
        self.job.wait_until_steady(HOSTS, 0, 60)
        self.remember()

    def remember(self):
        self.hosts, self.pids = injection.table(self.machine), self.machine.daemons()
        self.memory = {pid: pvmtest.own_bytes(pid) for pid in self.pids.values()}
        assert len(self.hosts) == HOSTS

    def expect_unmoved(self):
        """Same hosts, same daemons, the job goes on, no memory was taken."""
        self.job.wait_until_steady(HOSTS, self.job.status()[0], 60)
        pvmtest.eventually(self.machine.daemons, self.pids, "the watchdog of a stranger ends")
        assert injection.table(self.machine) == self.hosts
        for pid, before in self.memory.items():
            assert pvmtest.own_bytes(pid) - before <= GROWTH_MAX_BYTES


@contextlib.contextmanager
def at_work(build, **variables):
    """In the end all that the job sent must have come, once and in order."""
    with pvmtest.Machine(build, {**attacker.NO_OTHER_HOSTS, **variables}) as machine:
        target = Target(machine)
        yield target
        target.expect_unmoved()
        target.job.stop()
        machine.console("halt")
        machine.expect_nothing_left()


@pytest.fixture(scope="class")
def target(build):
    with at_work(build) as target:
        yield target


# ---- the network ----

def replay(middle, chance):
    """Soon and late."""
    early = middle.packets()
    for packet in early + early[::-1]:
        middle.send(*packet)
        pause(chance)
    time.sleep(1.5)  # so that they are late
    for packet in chance.sample(early, len(early) // 2):
        middle.send(*packet)
        pause(chance)


def pause(chance, packets=50):
    if chance.randrange(packets) == 0:
        time.sleep(0.005)


def spoil(middle, chance):
    packets = middle.packets()
    for i in range(4000):
        sender, to, data = chance.choice(packets)
        middle.send(sender, to, attacker.changed(chance, data))
        pause(chance, 20)
        if i % 1000 == 0:
            packets = middle.packets()
    sender, to, data = chance.choice(packets)
    for length in range(len(data)):
        middle.send(sender, to, data[:length])


def misdirect(middle, chance):
    """In the name of another daemon, to another daemon."""
    packets, faces = middle.packets(), range(len(middle.faces))
    for _ in range(3000):
        sender, to, data = chance.choice(packets)
        middle.send(chance.choice(faces), chance.choice(faces), data)
        pause(chance)


def handshakes(middle, chance):
    """Repeated, changed and made up."""
    recorded = middle.packets(attacker.HELLO) + middle.packets(attacker.ANSWER)
    faces = range(len(middle.faces))
    for sender, to, data in recorded * 20:
        middle.send(sender, to, data)
        middle.send(chance.choice(faces), chance.choice(faces), data)
        middle.send(sender, to, attacker.changed(chance, data))
    for _ in range(2000):
        body = struct.pack(">B", chance.choice((1, 2))) + chance.randbytes(
            chance.choice((76, 165, 10, 1000)))
        middle.send(chance.choice(faces), chance.choice(faces), body)
        pause(chance)


class TestFromTheMiddleOfTheNetwork:
    @pytest.fixture(scope="class")
    def middle(self, build):
        if reason := injection.Net.reason_not(build):
            pytest.skip(reason)
        with tempfile.TemporaryDirectory(prefix="pvmt-net-") as folder, \
                attacker.Middle(build, folder) as middle:
            yield middle

    @pytest.fixture(scope="class")
    def target(self, build, middle):
        with at_work(build, **middle.environment()) as target:
            yield target

    @pytest.mark.parametrize("attack", [replay, spoil, misdirect, handshakes])
    def test_packets_change_nothing(self, middle, target, chance, attack):
        wait_until(lambda: len(middle.packets()) > 1000, "there is traffic")
        attack(middle, chance)
        target.expect_unmoved()

    def test_death_notices_and_the_last_words_of_a_daemon_kill_nobody(self, middle, target):
        """All that was sent in a killed daemon's name is repeated to all, also when a new host is
        in its place."""
        machine, face = target.machine, middle.face(target.pids["h0-1"])
        with middle.lock:
            middle.kept.clear()
        pvmtest.end_pid(target.pids["h0-1"])
        wait_until(lambda: len(injection.table(machine)) == HOSTS - 1, "it is out", 60, 0.1)
        last_words = [packet[-1] for packet in middle.packets(sender=face) + middle.strangers]
        assert middle.strangers, "the watchdog said nothing"
        assert "1 successful" in machine.add("local").out
        target.remember()
        for data in last_words * 20:
            for sender in range(len(middle.faces)):
                for to in range(len(middle.faces)):
                    middle.send(sender, to, data)
        time.sleep(1)
        target.expect_unmoved()


# ---- floods ----

def made_up_hello(public_key, chance):
    """A HELLO with the right form and mac, as anybody can make who knows the public key."""
    body = bytearray(struct.pack(">BBBBI", attacker.HELLO, 1, chance.choice((1, 2)), 0,
                                 chance.getrandbits(32)) + chance.randbytes(142))
    key = hashlib.sha256(b"PVM link hello" + public_key).digest()
    return bytes(body) + hmac.new(key, bytes(body), hashlib.sha256).digest()[:16]


def public_keys(machine):
    """Of the master, as every user sees it in the arguments of the others."""
    keys = set()
    for pid in machine.daemons().values():
        keys.update(bytes.fromhex(key) for key in
                    re.findall(r"[0-9a-f]{16}:([0-9a-f]{64}):", " ".join(pvmtest.words_of(pid))))
    return sorted(keys)


class Flood(threading.Thread):
    """Garbage, and handshakes that look right, to all ports, as fast as one thread can."""

    def __init__(self, ports, keys, seed):
        super().__init__(daemon=True)
        self.ports = ports
        self.chance = random.Random(seed)
        self.ended = False
        self.packets = [made_up_hello(key, self.chance) for key in keys for _ in range(50)]
        self.packets += [bytes([self.chance.randrange(5)]) + self.chance.randbytes(n)
                         for n in (20, 76, 165, 1200, 1400) for _ in range(30)]

    def run(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            while not self.ended:
                for packet in self.packets:
                    with contextlib.suppress(OSError):
                        sock.sendto(packet, ("127.0.0.1", self.chance.choice(self.ports)))
                time.sleep(0.002)


def test_work_goes_on_under_a_flood_to_every_port(target, chance):
    flood = Flood(attacker.udp_ports(target.pids.values()), public_keys(target.machine),
                  chance.random())
    flood.start()
    try:
        for _ in range(STREAMS):
            attacker.stream(target.machine, "h0-1", STREAM)
        target.expect_unmoved()
    finally:
        flood.ended = True
        flood.join()


# ---- daemons that nobody asked for ----

class TestJoins:
    @pytest.mark.parametrize("identity", ["made_up", "of_a_host_that_is_in"])
    def test_a_daemon_that_nobody_asked_for_does_not_get_in(self, target, chance, identity):
        """It has a key of its own, and the arguments that any user sees of a real host."""
        machine, seen = target.machine, " ".join(pvmtest.words_of(target.pids["h0-1"]))
        used, master = (re.search(rf" -{option} ?(\S+)", seen)[1] for option in "jm")
        j = f"9:{chance.getrandbits(64):016x}" if identity == "made_up" else used
        stranger = machine.popen([machine.build.pvmd, "-s", "-f", "-nstranger", "-v", "stranger",
                                  "-j", j, "-m", master])
        wait_until(lambda: list(machine.tmp.glob("pvm-*/stranger/*/sock")), "the stranger runs")
        attacker.stream(machine, "h0-1", STREAM)
        time.sleep(WATCH_S)
        assert injection.table(machine) == target.hosts
        stranger.kill()
        stranger.wait()
        target.expect_unmoved()


def ask_by_hand(vm):
    """Starts a master with a host of so=ms, and returns the command that it asks for."""
    vm.master = vm.popen(["pvmd", "-nh0", vm.write("hosts", "$byhand ip=127.0.0.1 so=ms\n")],
                         stdin=subprocess.PIPE, bufsize=0)
    os.set_blocking(vm.master.stderr.fileno(), False)
    said = bytearray()
    wait_until(lambda: said.extend(vm.master.stderr.read() or b"") or b"Type response" in said,
               "the question")
    assert b"*** Manual startup ***" in said and b"127.0.0.1" in said
    return next(line for line in said.decode().splitlines() if " -S " in line)


def test_joins_by_hand_admit_the_host_whose_answer_is_typed_and_no_other(vm):
    def somebody_else(name):
        (vm.tmp / name).mkdir(mode=0o700)
        other = vm.begin(command.replace("byhand", name),
                         env=dict(vm.env, PVM_TMP=str(vm.tmp / name)))
        wait_until(lambda: b"ddpro<" in other.stdout.readline(), "its daemon runs")

    command = ask_by_hand(vm)
    somebody_else("thief")  # quicker, but its answer is never typed, so its key is unknown
    answer = vm.sh(command).out
    assert "ddpro<" in answer
    vm.master.stdin.write(answer.encode())
    wait_until(lambda: "byhand" in vm.host_names(), "the host joins", 60, 0.2)
    somebody_else("late")
    time.sleep(WATCH_S)
    assert sorted(vm.host_names()) == ["byhand", "h0"]
    vm.halt()


def false_host(vm):
    """attack_host.c in the place of a daemon that a person starts. It has all that it was told and
    its own key, which is what decides."""
    if not (vm.build.helpers / "attack_host").exists():
        pytest.skip("attack_host is not built")
    words = re.search(r"-j\s*'?(\d+:[0-9a-f]+).*-m\s*'?([0-9a-f]+:[0-9a-f]+):\S*?(\d+)'?(\s|$)",
                      ask_by_hand(vm))
    host = vm.popen([vm.build.helpers / "attack_host", words[1], f"{words[2]}:{words[3]}"],
                    stdin=subprocess.PIPE, bufsize=0)
    vm.master.stdin.write(host.stdout.readline())
    vm.await_log('"byhand": added')
    return host


def ask_to_come_back(host, limit_s):
    """Returns the answer, or None if none comes within that time."""
    host.stdin.write(b"rejoin\n")
    lines = pvmtest.Lines(host)
    with contextlib.suppress(pvmtest.Failure):
        return wait_until(lambda: re.search("rejoined.*", lines.next(limit_s)), "an answer")[0]


def test_coming_back_is_allowed_to_a_host_that_failed(vm):
    """So the next test sees a refusal, and not a wrong request."""
    vm.env.update(injection.SETTINGS)
    host = false_host(vm)
    pvmtest.eventually(vm.host_names, ["h0"], "the other host goes", step_s=0.2)
    assert ask_to_come_back(host, pvmtest.STEP_LIMIT_S) == "rejoined 0"
    vm.halt()


def test_coming_back_is_not_even_answered_to_a_host_that_was_deleted(vm):
    host = false_host(vm)
    assert "1 successful" in vm.console("delete byhand").out
    assert ask_to_come_back(host, pvmtest.size(2, 5)) is None
    assert vm.host_names() == ["h0"]
    vm.halt()


# ---- a task that lies ----

class Liar(socket.socket):
    """A connection to the daemon, enrolled as a task."""

    def __init__(self, target):
        super().__init__(socket.AF_UNIX)
        self.settimeout(pvmtest.STEP_LIMIT_S)
        self.connect(target.machine.socket)
        name = b"liar"
        self.sendall(frame(1, 0, 0, 0, 0, struct.pack(
            ">HIIIQI", FORMATS.number("TM_ENROL"), FORMATS.version, 0, os.getpid(), 0, len(name))
            + name))
        with self.makefile("rb") as stream:
            body = stream.read(int.from_bytes(stream.read(24)[:4], "big"))
        kind, status, length = struct.unpack(">HiI", body[:10])
        assert (kind, status) == (FORMATS.number("TM_ENROLLED"), 0)
        self.tid = struct.unpack(">I", body[14 + length:18 + length])[0]

    def await_close(self):
        """The daemon closes it, whatever else it says before."""
        with contextlib.suppress(ConnectionError):
            wait_until(lambda: not self.recv(65536), "the daemon closes the connection")


def lie(target, frames):
    """Sends frames(tid) as one task; stops when the daemon has had enough."""
    with Liar(target) as liar, contextlib.suppress(OSError):
        for data in frames(liar.tid):
            liar.sendall(data)


# These are legitimate requests that would end the test.
ORDERS = ("TM_HALT", "TM_ENROL")


def is_order(label, body):
    """So is emptying the mailboxes of a task that is really there, the first of a host, or of those
    that have ended, by a signal that the user may send, too: the name is empty then."""
    return label in ORDERS or (label == "TM_RESETINFO" and
                               (body[6:10] == bytes(4) or
                                any(struct.pack(">I", tid) in body for tid in (0x40001, 0x80001))))


def hostile_bodies(chance):
    for label, name, number in FORMATS.messages:
        for _ in range(pvmtest.size(4, 12)):
            body = FORMATS.hostile(name, number, chance)
            if not is_order(label, body):
                yield body
    for number in (0, 63, 127, 200, 65535):
        yield struct.pack(">H", number) + chance.randbytes(20)


def bad_frames(chance):
    head = struct.pack(">IiIIQ", 0, 1, 0, 0, 8)
    return [lambda tid: frame(2, 3, tid, tid, 1, b"", 0xffffffff),
            lambda tid: frame(1, 0, tid, 0, 0, b"", 5 << 20),
            lambda tid: frame(9, 0, tid, tid, 1, b"xx"),
            lambda tid: frame(2, 255, tid, tid, 1, head),
            lambda tid: frame(2, 3, tid, tid, 1, head[:10]),
            lambda tid: frame(2, 3, tid, 0x40001, (1 << 64) - 1, head + b"x" * 8),
            lambda tid: frame(2, 3, tid, 0xffffffff, 1, head + b"x" * 8),
            lambda tid: frame(3, 3, tid, 0, 1, struct.pack(">I", 0xffffffff) + b"x" * 100),
            lambda tid: frame(3, 3, tid, 0, 1, struct.pack(">I", 5000) + b"\0" * 60000),
            lambda tid: frame(3, 1, tid, 0, 1, struct.pack(">IIQ", 1, 0x40001, 0)),
            lambda tid: frame(4, 3, tid, 0x40001, 1, struct.pack(">IQ", 0x40001, 7) + head),
            lambda tid: frame(5, 0, 0x40000, 0x40001, 0, b""),
            lambda tid: b"".join(frame(2, 1, tid, tid, n, head + b"y" * 60000)
                                 for n in range(1, 200)),
            lambda tid: chance.randbytes(100000)]


class TestLiars:
    def test_malformed_and_absurd_messages_of_every_type_cost_only_the_sender(self, target, chance):
        for body in hostile_bodies(chance):
            lie(target, lambda tid: [frame(1, 0, tid, 0, 0, body)])
        target.expect_unmoved()

    def test_so_do_many_in_one_connection(self, target, chance):
        for _ in range(pvmtest.size(10, 30)):
            bodies = chance.sample(list(hostile_bodies(chance)), 40)
            lie(target, lambda tid: [frame(1, 0, tid, 0, 0, body) for body in bodies])
        target.expect_unmoved()

    def test_nobody_speaks_in_anothers_name(self, target):
        """Data are refused; of a request it counts on which connection it came."""
        rows = map(str.split, target.machine.console("ps -a").out.splitlines())
        others = [int(row[1], 16) for row in rows
                  if len(row) > 2 and re.fullmatch(r"[0-9a-f]{5,8}", row[1])]
        assert others
        ended, body = target.job.status()[4], struct.pack(">HI", FORMATS.number("TM_EXIT"), 1)
        for other in others:
            lie(target, lambda tid: [frame(1, 0, other, 0, 0, body)])
        for kind in 2, 3, 4, 5:
            with Liar(target) as liar:
                liar.sendall(frame(kind, 0 if kind == 5 else 3, others[0], liar.tid, 1, b"x" * 40))
                liar.await_close()
        target.expect_unmoved()
        assert target.job.status()[4] == ended

    def test_impossible_lengths_kinds_and_counts_end_only_the_connection(self, target, chance):
        for bad_frame in bad_frames(chance):
            lie(target, lambda tid: [bad_frame(tid)])
        target.expect_unmoved()

    def test_hundreds_of_connections_that_say_nothing_keep_nobody_out(self, target):
        with contextlib.ExitStack() as held:
            for _ in range(300):
                one = held.enter_context(socket.socket(socket.AF_UNIX))
                one.connect(target.machine.socket)  # with a timeout it would not wait for room
                one.send(b"\0\0\0")
            Liar(target).close()
        target.expect_unmoved()
