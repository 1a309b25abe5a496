# SPDX-License-Identifier: BSD-3-Clause
"""Three hosts in network namespaces, with different MTUs, lost paths, fixed ports and two networks.

With PVM_TEST_OUTAGE_S=150 TCP gives its connections up during the outage. The benchmark takes the
figures of `-k lost_path`.
"""
import contextlib
import time

import pytest

import netbed
import pvmtest
from echoes import Echoes, stopped
from netbed import HOSTS, SECOND, SWITCH, address_of

pytestmark = [pytest.mark.generic, pytest.mark.seconds(30)]

BULK = ("%d 300000" % pvmtest.size(5, 20), "take")
JUMBO = (9000, 9000, 9000)


@pytest.fixture
def machine(build, network):
    if not (build.lib / "libpvm3seal.so").exists():
        pytest.skip("no direct routes on this platform")
    with netbed.NetworkedMachine(build, network) as machine:
        yield machine


def start(machine, *options):
    machine.start("-a600", *options).console("\n".join(map(netbed.add_line, HOSTS[1:])))
    netbed.expect_hosts(machine, HOSTS)


def set_mtus(network, near, switch, far):
    for host, mtu in (("h0", near), ("h1", far)):
        # Without gso_max_segs a veth passes segments of any size.
        network.ip(host, f"link set eth0 mtu {mtu} gso_max_segs 1")
        network.ip(SWITCH, f"link set v-{host} mtu {switch}")


@contextlib.contextmanager
def isolated(network, *hosts):
    """The switch passes nothing between these hosts."""
    network.ip(SWITCH, *(f"link set v-{host} type bridge_slave isolated on" for host in hosts))
    yield
    network.ip(SWITCH, *(f"link set v-{host} type bridge_slave isolated off" for host in hosts))


def udp_ports(pid):
    """Of all sockets in the network of |pid|. One for IPv4 and one for IPv6 may share a port."""
    return {int(row.split()[1].split(b":")[1], 16) for table in ("net/udp", "net/udp6")
            for row in pvmtest.read_proc(pid, table).splitlines()[1:]}


def tcp_segments_sent(pid):
    names, values = [row.split() for row in pvmtest.read_proc(pid, "net/snmp").splitlines()
                     if row.startswith(b"Tcp:")]
    return int(values[names.index(b"OutSegs")])


@pytest.mark.parametrize("steps", [
    pytest.param([(9000, 1500, 1500)], id="is larger on our side"),
    pytest.param([(9000, 9000, 1280)], id="is smaller behind the switch"),
    pytest.param([JUMBO, (1400, 9000, 9000)], id="shrinks on our side"),
    pytest.param([JUMBO, (9000, 1500, 9000)], id="shrinks in the switch")])
def test_messages_arrive_when_the_mtu(machine, network, steps):
    set_mtus(network, *steps[0])
    start(machine)
    pairs = [Echoes(machine, "h1", route) for route in ("daemons", "direct")]
    for mtus in steps:
        set_mtus(network, *mtus)
        for pair in pairs:
            pair.do(*BULK)


def test_a_fixed_port_reaches_every_daemon_and_a_second_one_there_says_what_to_do(machine):
    start(machine, "-P7000")
    assert [udp_ports(pid) for pid in machine.daemons().values()] == [{7000}] * 3
    assert "PVM_PORTS" in str(machine.add("local:1"))


def test_a_range_holds_the_daemons_and_more_direct_routes_than_it_has_ports(machine):
    start(machine, "-P7000-7001")
    machine.add("local:1")
    assert udp_ports(machine.master.pid) == {7000, 7001}
    for _ in range(3):
        assert {7000, 7001} & set(Echoes(machine, "h1", "direct").ports)


def test_a_direct_route_goes_round_a_lost_path_and_outlasts_an_outage(machine, network):
    def is_direct():
        before = tcp_segments_sent(pair.near)
        pair.do(*["1 8", "take"] * 50)
        return tcp_segments_sent(pair.near) - before >= 100

    start(machine)
    pair, leaving = Echoes(machine, "h1", "direct"), Echoes(machine, "h1", "direct")
    with isolated(network, "h0", "h1"):
        pvmtest.figure("round_s", pair.do("1 8", "take"))
        pair.do(*BULK)
        pvmtest.figure("end_s", leaving.do("end"))
    pvmtest.wait_until(is_direct, "messages and acknowledgements go by TCP again")
    pair.do("100 100")
    with stopped(pair.far), isolated(network, *HOSTS):
        pair.do("100 100", "10 300000")
        with stopped(pair.near):
            time.sleep(pvmtest.setting("OUTAGE_S", 1))
    pair.do("100 100", "take", "end")


def test_daemons_and_routes_take_the_named_network_and_another_while_it_fails(machine, network):
    def is_reached_at(address):
        return f"h1 is reached at {address}\n" in machine.console("status").out

    def connections_taken():
        rows = map(bytes.split, pvmtest.read_proc(machine.master.pid, "net/snmp").splitlines())
        return int(dict(zip(*(row for row in rows if row[0] == b"Tcp:")))[b"PassiveOpens"])

    def fast_megabytes(route):
        def count():
            rows = pvmtest.read_proc(machine.master.pid, "net/dev").splitlines()
            return next(int(row.split()[9]) for row in rows if b"fast:" in row)
        pair, before = Echoes(machine, "h1", route), count()
        pair.do("1 1040000", "take", "end")
        return (count() - before) // 1000000

    network.ip("h0", f"link add fast type veth peer name fast netns {network.holders['h1'].pid}")
    for host in "h0", "h1":
        network.ip(host, f"address add {address_of(host, SECOND)}/24 dev fast", "link set fast up")
    named = address_of("h1", SECOND)
    machine.start("-a600").console(f'add "h1 ip={named}"')
    assert is_reached_at(named)
    assert 0 not in [fast_megabytes(route) for route in ("daemons", *["direct"] * 4)]
    if machine.build.is_linux():  # a busy task is no failure of its address
        before = connections_taken()
        assert fast_megabytes("busy") and connections_taken() == before + 2
    network.ip("h1", "link set fast down")
    pvmtest.wait_until(lambda: is_reached_at(address_of("h1")), "the other one")
    assert fast_megabytes("direct") == 0
    network.ip("h1", "link set fast up")
    pvmtest.wait_until(lambda: is_reached_at(named), "the named one")
