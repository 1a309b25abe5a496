# SPDX-License-Identifier: BSD-3-Clause
"""Promise 6: what an outsider sends, repeats or changes has no effect, and there is nothing to
connect to and nothing to read."""
import random
import socket

import pytest

import pvmrelay
import pvmtest
from attacker import sockets, stream, udp_ports
from pvmrelay import FAR

pytestmark = pytest.mark.generic

STREAM = pvmtest.size((16, 1 << 20, 4000), (64, 1 << 20, 20000))
GARBAGE_PACKETS = 20000
# A stream takes what flows may take; garbage must add nothing to speak of.
GROWTH_ALLOWED_BYTES = (24 + 8) << 20


@pytest.mark.faults
def test_changed_and_repeated_packets_change_nothing_for_those_who_talk(vm):
    def has_enough():
        stream(vm, FAR, STREAM)
        counts = relay.counts()
        return counts["spoilt"] > 20 and counts["copied"] > 20

    with pvmrelay.Relay(vm.build) as relay:
        vm.start(relay.prepare(vm))
        pvmtest.wait_until(relay.connect, "the far daemon answers")
        pvmtest.wait_until(lambda: FAR in vm.host_names(), "the far host is in", step_s=0.2)
        relay.tell("spoil 20")
        relay.tell("copy 50")
        pvmtest.wait_until(has_enough, "enough such packets to mean anything")
        relay.tell("spoil 0")
        relay.tell("copy 0")
        assert sorted(vm.host_names()) == [FAR, "h0"]
        vm.halt()
        vm.expect_nothing_left()


def send_garbage(ports, seed):
    """Random bytes, and bytes that begin like packets, to each port."""
    chance = random.Random(seed)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for i in range(GARBAGE_PACKETS):
            length = chance.choice((0, 1, 20, 33, 64, 96, 200, 1200, 1400))
            first = bytes([chance.randrange(8) if i % 2 else chance.randrange(256)])
            packet = (first + chance.randbytes(length))[:length]
            sender.sendto(packet, ("127.0.0.1", ports[i % len(ports)]))


@pytest.mark.faults
def test_garbage_does_nothing_and_costs_no_memory(vm):
    vm.start().add("local")
    pids, seed = list(vm.daemons().values()), pvmtest.setting("SEED", random.getrandbits(32))
    print("seed", seed)
    with pvmtest.Peaks(pids) as peaks:
        send_garbage(udp_ports(pids), seed)
        stream(vm, "h0-1", STREAM)
        assert vm.host_names() == ["h0", "h0-1"]
    assert max(map(peaks.grown, pids)) < GROWTH_ALLOWED_BYTES


def test_each_daemon_has_one_udp_socket_and_no_other_way_in(vm):
    vm.start().add("local:2")
    pids, listening = vm.processes(), "0A"
    assert not [words for words in sockets(["tcp", "tcp6"], pids) if words[3] == listening]
    assert not [words for words in sockets(["unix"], pids) if words[-1].startswith("@")]
    # The kernel's list may skip a socket if another program closes one while it is read.
    ports = pvmtest.wait_until(lambda: len(found := udp_ports(pids)) >= 3 and found,
                               "the UDP sockets of all daemons are listed")
    assert len(ports) == 3
    private = [*vm.tmp.glob("pvm-*/**"), vm.host_folder("h0") / "log"]  # ** gives the directories
    assert not [path for path in private if path.stat().st_mode & 0o077]
