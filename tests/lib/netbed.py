# SPDX-License-Identifier: BSD-3-Clause
"""Hosts with addresses of their own, on one computer and without root: each is a network namespace,
with the cable v-HOST to the bridge br0 in the namespace SWITCH. Daemons start there by PVM_RSH.

    with Network() as network, Machine(build, network) as machine:
        machine.start().console(add_line("h1"))
        command(*network.enter("h1"), "tc", "qdisc", "add", "dev", "eth0", ...)
        command(*network.enter(SWITCH), "tc", "qdisc", "add", "dev", "v-h1", ...)

The test's own process stays outside. Within, its user has the uid UID, which is 0.
"""
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile

import pvmtest
from sshbed import command

HOSTS = ["h0", "h1", "h2"]
SWITCH = "switch"
UID = 0
FIRST, SECOND = "10.79.0", "10.80.0"  # the bridge, and a network that a test may add
FOLDER = "PVM_TEST_NAMESPACE_TMP"  # above each host's PVM_TMP; by default that of the master
REMOTE_SHELL = """#!/bin/sh
for word; do
    shift
    case $word in -n | -x | -T) ;; *) set -- "$@" "$word"; esac
done
case $1 in
{cases}
*) echo "no such host in the test: $1" >&2; exit 255
esac
shift
[ "$1" != -l ] || shift 2
export PVM_TMP="${{{folder}:-$PVM_TMP}}/$host"
mkdir -p -m 700 "$PVM_TMP"
exec nsenter -t $pid -n -- sh -c "$*"
"""


def address_of(host, net=FIRST):
    return f"{net}.{10 + int(host[1:])}"


def add_line(host):
    return f'add "{host} ip={address_of(host)}"'


def expect_hosts(machine, hosts):
    pvmtest.eventually(lambda: sorted(machine.host_names()), sorted(hosts), "the hosts", step_s=0.2)


@functools.cache
def unshare_words():
    """How to get a network namespace here, or None."""
    for words in ["unshare", "--net"], ["unshare", "-Ur", "--net"]:
        if not subprocess.call([*words, "true"], stderr=subprocess.DEVNULL):
            return words


def reason_not():
    """Why there can be no Network here, or None."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    for tool in "unshare", "nsenter", "ip":
        if not shutil.which(tool):
            return tool + " is not installed"
    if not unshare_words():
        return "the kernel allows no namespaces here"
    try:
        command(*unshare_words(), "sh", "-c", "ip link add type bridge && ip link add type veth")
    except pvmtest.Failure as problem:
        return f"no network of our own: {problem}"


class Network:
    """A context manager. Each namespace is held by a process that ends with us."""

    def __init__(self, hosts=HOSTS):
        self.hosts, self.holders = hosts, {}

    def __enter__(self):
        self.hold(SWITCH, *unshare_words())
        self.ip(SWITCH, "link set lo up", "link add br0 up type bridge forward_delay 0 stp_state 0")
        cases = []
        for host in self.hosts:
            pid = self.hold(host, *self.enter(SWITCH), "unshare", "--net")
            self.ip(SWITCH, f"link add v-{host} type veth peer name eth0 netns {pid}",
                    f"link set v-{host} master br0 up")
            self.ip(host, f"address add {address_of(host)}/24 dev eth0", "link set eth0 up",
                    "link set lo up")
            cases.append(f"{host} | {address_of(host)} | {address_of(host, SECOND)}) "
                         f"host={host} pid={pid} ;;")
        self.rsh = pathlib.Path(tempfile.mkdtemp(prefix="pvm-net-"), "rsh")
        self.rsh.write_text(REMOTE_SHELL.format(cases="\n".join(cases), folder=FOLDER))
        self.rsh.chmod(0o755)
        return self

    def __exit__(self, *unused):
        for holder in self.holders.values():
            holder.communicate()
        shutil.rmtree(self.rsh.parent)

    def hold(self, name, *words):
        holder = self.holders[name] = subprocess.Popen(
            [*words, "sh", "-c", "echo ready; exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout.readline() == b"ready\n"
        return holder.pid

    def enter(self, host):
        """The words before a command that is to run there."""
        user = ["-U", "--preserve-credentials"] if "-Ur" in unshare_words() else []
        return ["nsenter", "-t", str(self.holders[host].pid), *user, "-n", "--"]

    def ip(self, host, *lines):
        command(*self.enter(host), "ip", "-batch", "-", text="\n".join(lines) + "\n")

    def cable(self, host, state):
        self.ip(SWITCH, f"link set v-{host} {state}")

    def environment(self):
        """With this a daemon starts hosts in these namespaces. That shell needs no cable, so it
        must carry no traffic."""
        return {"PVM_RSH": str(self.rsh), "PVM_CARRY": "0"}


class NetworkedMachine(pvmtest.Machine):
    """Its commands run on the first host of |network|."""

    def __init__(self, build, network, environment=None):
        super().__init__(build, {**network.environment(), **(environment or {})},
                         wrap=network.enter(network.hosts[0]))

    def host_folder(self, host):
        return self.tmp / f"pvm-{UID}" / self.vmid / host
