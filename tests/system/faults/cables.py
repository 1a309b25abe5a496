# SPDX-License-Identifier: BSD-3-Clause
"""Faults of the network between five hosts of lib/netbed.py."""
import netbed
from netbed import command

HOSTS = [f"h{number}" for number in range(5)]
NOWHERE = "02:00:00:00:00:99"


def socket_of(machine, host):
    """Of a host that has a PVM_TMP of its own."""
    return str(machine.tmp / host / f"pvm-{netbed.UID}" / machine.vmid / host / "sock")


class Cables:
    """Each fault lasts until heal()."""

    def __init__(self, network):
        self.network = network
        self.undo = []
        self.cuts = set()

    def pull(self, host):
        self.network.cable(host, "down")
        self.undo.append(lambda: self.network.cable(host, "up"))

    def cut(self, speaker, listener):
        """Sends the packets from |speaker| to |listener| to a MAC address that does not exist."""
        if (speaker, listener) not in self.cuts:  # two faults may cut the same path
            self.cuts.add((speaker, listener))
            entry = netbed.address_of(listener) + " dev eth0"
            self.network.ip(speaker, f"neigh replace {entry} lladdr {NOWHERE} nud permanent")
            self.undo.append(lambda: self.network.ip(speaker, f"neigh del {entry}"))

    def silence(self, host):
        for other in set(HOSTS) - {host}:
            self.cut(host, other)

    def deafen(self, host):
        for other in set(HOSTS) - {host}:
            self.cut(other, host)

    def loss(self, host, share=0.1):
        """A classic BPF program drops a packet if a random number is below a limit."""
        program = "4,32 0 0 4294963256,53 1 0 %d,6 0 0 2,6 0 0 0" % (share * 2 ** 32)
        self.add_qdisc(netbed.SWITCH, "v-" + host, "clsact")
        for way in "ingress", "egress":
            command(*self.network.enter(netbed.SWITCH), "tc", "filter", "add", "dev", "v-" + host,
                    way, "bpf", "da", "bytecode", program)

    def slow(self, host):
        """The host's packets pile up, so that a fault finds messages under way."""
        self.add_qdisc(host, "eth0", "root", "tbf", "rate", "1mbit", "burst", "20k", "limit", "50k")

    def add_qdisc(self, host, device, place, *words):
        qdisc = *self.network.enter(host), "tc", "qdisc"
        command(*qdisc, "add", "dev", device, place, *words)
        self.undo.append(lambda: command(*qdisc, "del", "dev", device, place))

    def heal(self):
        while self.undo:
            self.undo.pop()()
        self.cuts.clear()
