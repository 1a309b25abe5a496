#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Three hosts in network namespaces, with different MTUs, lost paths, fixed ports and two networks.

With --long the outage lasts 150 s, so that TCP gives its connections up. With --paths only the
lost paths are tried.
"""
import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402
import namespaces  # noqa: E402
from echoes_lib import Echoes, stopped  # noqa: E402
from namespaces import HOSTS, command  # noqa: E402
from stories_lib import figure  # noqa: E402

OUTAGE_S = 150 if "--long" in sys.argv else 1
NAMED = namespaces.address_of("h1", namespaces.SECOND)
BULK = ("%d 300000" % pvmtest.size(5, 20), "take")


@contextlib.contextmanager
def three_hosts(build, network, *options):
    with pvmtest.Machine(build, wrap=network.enter("h0")) as machine:
        machine.env.update(network.environment())
        machine.start("-a600", *options)
        machine.console("\n".join(map(namespaces.add_line, HOSTS[1:])))
        namespaces.expect_hosts(machine, HOSTS)
        yield machine


def set_mtus(network, near, switch, far):
    for host, mtu in (("h0", near), ("h1", far)):
        command(*network.enter(host), "ip", "link", "set", "eth0", "mtu", str(mtu),
                "gso_max_segs", "1")  # else a veth passes segments of any size
        command("ip", "link", "set", "v-" + host, "mtu", str(switch))


@contextlib.contextmanager
def isolated(*hosts):
    """The switch passes nothing between these hosts."""
    def switch(state):
        for host in hosts:
            command("ip", "link", "set", "v-" + host, "type", "bridge_slave", "isolated", state)
    switch("on")
    try:
        yield
    finally:
        switch("off")


def udp_ports(pid):
    """Of all sockets in the network of |pid|. One for IPv4 and one for IPv6 may share a port."""
    return list({int(row.split()[1].split(b":")[1], 16) for table in ("net/udp", "net/udp6")
                 for row in pvmtest.read_proc(pid, table).splitlines()[1:]})


def tcp_segments_sent(pid):
    names, values = [row.split() for row in pvmtest.read_proc(pid, "net/snmp").splitlines()
                     if row.startswith(b"Tcp:")]
    return int(values[names.index(b"OutSegs")])


def sizes(tap, build, network):
    jumbo = (9000, 9000, 9000)
    for words, steps in (("is larger on our side", [(9000, 1500, 1500)]),
                         ("is smaller behind the switch", [(9000, 9000, 1280)]),
                         ("shrinks on our side", [jumbo, (1400, 9000, 9000)]),
                         ("shrinks in the switch", [jumbo, (9000, 1500, 9000)])):
        set_mtus(network, *steps[0])
        with tap.story("messages arrive when the MTU " + words), \
                three_hosts(build, network) as machine:
            pairs = [Echoes(machine, "h1", route) for route in ("daemons", "direct")]
            for mtus in steps:
                set_mtus(network, *mtus)
                print("# %s: %.2f s, direct %.2f s" % (mtus, *(p.do(*BULK) for p in pairs)))
    set_mtus(network, 1500, 1500, 1500)


def ports(tap, build, network):
    with tap.story("a fixed port reaches every daemon, and a second one there says what to do"), \
            three_hosts(build, network, "-P7000") as machine:
        found = [udp_ports(pid) for pid in machine.daemons().values()]
        assert found == [[7000]] * 3, found
        outcome = machine.add("local:1")
        assert "PVM_PORTS" in str(outcome), outcome
    with tap.story("a range holds the daemons, and more direct routes than it has ports"), \
            three_hosts(build, network, "-P7000-7001") as machine:
        machine.add("local:1")
        assert sorted(udp_ports(machine.master.pid)) == [7000, 7001]
        for _ in range(3):
            found = Echoes(machine, "h1", "direct").ports
            assert {7000, 7001} & set(found), found


def paths(tap, machine):
    pair, leaving = Echoes(machine, "h1", "direct"), Echoes(machine, "h1", "direct")
    with isolated("h0", "h1"):
        with tap.story("a direct route goes round a lost path"):
            figure("round_s", pair.do("1 8", "take"))
            pair.do(*BULK)
        with tap.story("so does the end of a task"):
            figure("end_s", leaving.do("end"))
    with tap.story("the route is used again when the path is back"):
        def is_direct():
            before = tcp_segments_sent(pair.near)
            pair.do(*["1 8", "take"] * 50)
            return tcp_segments_sent(pair.near) - before >= 100
        pvmtest.wait_until(is_direct, "messages and acknowledgements go by TCP")
    with tap.story("nothing is lost when tasks and network stand still for %d s" % OUTAGE_S):
        pair.do("100 100")
        with stopped(pair.far), isolated(*HOSTS):
            pair.do("100 100", "10 300000")
            with stopped(pair.near):
                time.sleep(OUTAGE_S)
        print("# all there after %.2f s" % pair.do("100 100", "take", "end"))


def two_networks(tap, build, network):
    """h0 and h1 get a second network, and h1 is named by its address there."""
    def set_cable(state):
        command(*network.enter("h1"), "ip", "link", "set", "fast", state)

    def is_reached_at(address):
        return f"h1 is reached at {address}\n" in machine.console("status").out

    def fast_megabytes(route):
        def count():
            rows = pvmtest.read_proc(machine.master.pid, "net/dev").splitlines()
            return next(int(row.split()[9]) for row in rows if b"fast:" in row)
        pair, before = Echoes(machine, "h1", route), count()
        pair.do("1 1040000", "take", "end")
        return (count() - before) // 1000000

    command(*network.enter("h0"), "ip", "link", "add", "fast", "type", "veth", "peer", "name",
            "fast", "netns", str(network.holders["h1"].pid))
    for host in "h0", "h1":
        address = namespaces.address_of(host, namespaces.SECOND) + "/24"
        command(*network.enter(host), "ip", "addr", "add", address, "dev", "fast")
        command(*network.enter(host), "ip", "link", "set", "fast", "up")
    with pvmtest.Machine(build, wrap=network.enter("h0")) as machine:
        machine.env.update(network.environment())
        machine.start("-a600").console(f'add "h1 ip={NAMED}"')
        with tap.story("daemons and direct routes take the network that the user has named"):
            assert is_reached_at(NAMED)
            found = [fast_megabytes(route) for route in ("daemons", *["direct"] * 4)]
            assert all(found), found
        with tap.story("both take another if that one fails, and the daemons return"):
            set_cable("down")
            pvmtest.wait_until(lambda: is_reached_at(namespaces.address_of("h1")), "the other one")
            assert fast_megabytes("direct") == 0
            set_cable("up")
            pvmtest.wait_until(lambda: is_reached_at(NAMED), "the named one")
    command(*network.enter("h0"), "ip", "link", "del", "fast")


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    if not (build.lib / "libpvm3seal.so").exists():
        pvmtest.skip_all("no direct routes on this platform")
    namespaces.go_inside()
    tap = pvmtest.Tap()
    with contextlib.ExitStack() as stack:
        try:
            network = stack.enter_context(namespaces.Network())
        except (pvmtest.Failure, OSError) as problem:
            pvmtest.skip_all("no network of our own: %s" % problem)
        if "--paths" not in sys.argv:
            sizes(tap, build, network)
            ports(tap, build, network)
            two_networks(tap, build, network)
        paths(tap, stack.enter_context(three_hosts(build, network)))
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
