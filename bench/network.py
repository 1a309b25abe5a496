# SPDX-License-Identifier: BSD-3-Clause
"""Measures traffic between hosts, beside bare TCP and Open MPI over the same network.

Each host is a network namespace with a veth of MTU 1500 on one bridge. They lie in a user
namespace, so root is not needed, and no packet can leave them. A veth passes a segmented send on
whole, for TCP and UDP alike, as a network card with offloads does. All hosts stay in this
program's session; one_session.c says why.
"""
# mypy: allow-untyped-calls
import contextlib
import functools
import os
import pathlib
import shlex
import subprocess
from typing import Any, Iterator, NamedTuple, Optional

from contestants import HERE, Failed, Lacking, run, values
from faults import ROUNDS, play_script
from goals import FLOOR, FLOOR_LIMIT, MIB, OPEN_MPI, OURS, Base, Goal, Measure, Scale, Topic
import pvmtest  # type: ignore  # contestants has put it on the path

UNSHARE = ["unshare", "--user", "--map-root-user", "--net"]
ENVIRONMENT = dict(os.environ, PATH=os.environ.get("PATH", os.defpath) + ":/usr/sbin:/sbin")
QUEUE_MS, LINE_MBIT = 100, 1000
ROUTER = "10.79.0.254"
FIRST_NAME = "h0"  # of our master; the other hosts go by their addresses
# By metric: the pattern of network.c and the size of a message.
PATTERNS = {"stream": ("stream", MIB), "large": ("ping", MIB), "small": ("ping", 8),
            "mcast": ("mcast", MIB)}
UNSEALED = {"PVM_SEAL": "off-forced"}


class Links(NamedTuple):
    """With a rate each veth is limited both ways. With a delay line.c replaces the bridge, and for
    many hosts a router does, because a bridge copies each question of ARP to all."""
    mbit: int = 0
    trip_ms: int = 0
    is_routed: bool = False
    burst_kib: int = 8  # a longer send is cut into packets, which costs processor time


@functools.cache
def absent(links: Links = Links()) -> Optional[str]:
    """Returns the reason why this machine cannot have the network, or None."""
    probes = {"ip link add type veth && ip link add type bridge":
              "no user namespaces with veth, or no ip; --only loopback needs neither"}
    if links.mbit:
        probes["tc " + limit_rate("lo", links)] = "no tc, or a kernel without tbf"
    if links.trip_ms:
        probes["ip tuntap add mode tun"] = "no access to /dev/net/tun"
    for probe, reason in probes.items():
        try:
            run([*UNSHARE, "sh", "-c", probe], env=ENVIRONMENT)
        except (Failed, OSError):
            return reason
    return None


def limit_rate(device: str, links: Links) -> str:
    return (f"qdisc add dev {device} root tbf rate {links.mbit}mbit burst {links.burst_kib}k "
            f"latency {QUEUE_MS}ms")


def enter(pid: int) -> list[str]:
    return ["nsenter", "-t", str(pid), "--user", "--net", "--preserve-credentials"]


class Network:
    """Each namespace is held by a process that ends when |stack| closes its standard input.
    |player| compiles the delay line."""

    def __init__(self, stack: contextlib.ExitStack, count: int, player: Any,
                 links: Links = Links()) -> None:
        self.stack = stack
        self.addresses = [f"10.79.0.{1 + i}" for i in range(count)]
        self.switch = self.hold(UNSHARE, "ip link add br0 up type bridge")
        self.pids = [self.hold([*enter(self.switch), "unshare", "--net"], "ip link set lo up")
                     for _ in range(count)]
        if links.trip_ms:
            self.join_by_line(player.compile("line", ["line.c"]), links)
        elif links.is_routed:
            self.join_by_router()
        else:
            self.join_by_bridge(links)
        for pid, address in zip(self.pids, self.addresses):
            self.shell(pid, "ip link set eth0 up mtu 1500 txqueuelen 10000",
                       f"ip address add {address}/{32 if links.is_routed else 24} dev eth0",
                       *[f"ip route add default via {ROUTER} dev eth0 onlink"] * links.is_routed)

    def join_by_bridge(self, links: Links) -> None:
        for i, pid in enumerate(self.pids):
            self.shell(self.switch,
                       f"ip link add v{i} up master br0 type veth peer name eth0 netns {pid}")
            if links.mbit:
                self.shell(self.switch, "tc " + limit_rate(f"v{i}", links))
                self.shell(pid, "tc " + limit_rate("eth0", links))

    def join_by_router(self) -> None:
        """Each host has only this neighbour: all namespaces share a table of 1,024 by default."""
        lines = ["echo 1 >/proc/sys/net/ipv4/ip_forward", f"ip address add {ROUTER}/32 dev br0"]
        for i, (pid, address) in enumerate(zip(self.pids, self.addresses)):
            lines += [f"ip link add v{i} up type veth peer name eth0 netns {pid}",
                      f"ip route add {address} dev v{i}"]
        self.shell(self.switch, *lines)

    def join_by_line(self, program: str, links: Links) -> None:
        hosts = " ".join(f"/proc/{pid}/ns/net {address}"
                         for pid, address in zip(self.pids, self.addresses))
        line = self.hold(enter(self.switch), f"exec {shlex.quote(program)} {links.trip_ms} "
                         f"{links.mbit or LINE_MBIT} {QUEUE_MS} {hosts}")
        with contextlib.suppress(PermissionError):  # without root, busy hosts make it late
            os.sched_setscheduler(line, os.SCHED_FIFO, os.sched_param(1))

    @staticmethod
    def shell(pid: int, *lines: str) -> None:
        run([*enter(pid), "sh", "-ec", "\n".join(lines)], env=ENVIRONMENT)

    def hold(self, command: list[str], setup: str) -> int:
        holder = self.stack.enter_context(subprocess.Popen(
            [*command, "sh", "-ec", setup + "\necho; exec cat"], env=ENVIRONMENT,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        if not holder.stdout or not holder.stdout.readline():
            raise Failed("cannot set up a network namespace")
        return holder.pid

    def remote_shell(self, folder: pathlib.Path) -> str:
        """Writes a replacement for ssh. Each host gets its own name and temporary folder."""
        cases = " ".join(f"{address}) pid={pid};;"
                         for address, pid in zip(self.addresses, self.pids))
        path = folder / "enter"
        path.write_text(f"""#!/bin/sh
            while [ "${{1#-}}" != "$1" ]; do shift; done
            case $1 in {cases} *) exit 255;; esac
            shift
            export PVM_TMP="{folder}/$pid" TMPDIR="{folder}/$pid"
            mkdir -p -m 700 "$PVM_TMP"
            exec nsenter -t $pid --net unshare --uts sh -c "hostname h$pid; $*"\n""")
        path.chmod(0o755)
        return str(path)


def one_session(player: Any) -> dict[str, str]:
    return {"LD_PRELOAD": player.compile("session.so", ["one_session.c"], "-shared", "-fPIC")}


def keep_in_session(player: Any, machine: Any) -> None:
    machine.makes_sessions = False
    machine.env.update(one_session(player))


# Each of the next three yields the command of rank 0 and its environment. The hosts before |first|
# get no task.
Launch = Iterator[tuple[list[str], dict[str, str]]]


@contextlib.contextmanager
def by_pvm(player: Any, network: Network, program: str, first: int = 0,
           settings: Optional[dict[str, str]] = None) -> Launch:
    name = FIRST_NAME
    if player.name != OURS:  # the original looks its name up, and needs to find its group server
        name, settings = network.addresses[0], {"PVM_ROOT": "/usr/lib/pvm3", "PVM_PATH": "/usr/bin"}
    with pvmtest.Machine(player.build, settings, name, wrap=enter(network.pids[0])) as machine:
        machine.env["PVM_RSH"] = network.remote_shell(machine.tmp)
        machine.env["PVM_CARRY"] = "0"  # that shell bypasses the network
        keep_in_session(player, machine)
        machine.start()
        added = machine.add(*network.addresses[1:])
        if f"{len(network.pids) - 1} successful" not in added.out:
            raise Failed(f"cannot add the hosts: {added}")
        folder = machine.tmp / str(network.pids[first]) if first else machine.tmp
        yield [*enter(network.pids[first]), program], dict(machine.env, PVM_TMP=str(folder))


@contextlib.contextmanager
def by_mpi(player: Any, network: Network, program: str, first: int = 0, each: int = 1,
           is_dealt: bool = False) -> Launch:
    """MPICH uses TCP also inside a host, since its UCX would find that all share their memory."""
    shell, addresses = network.remote_shell(player.work), network.addresses[first:]
    places = [",".join(f"{address}:{each}" for address in addresses), "-np",
              str(each * len(addresses)), program]
    if player.name not in OPEN_MPI:
        yield ([*enter(network.pids[0]), player.launcher, "-launcher", "rsh", "-launcher-exec",
                shell, "-localhost", network.addresses[0], *["-ppn", "1"] * is_dealt, "-hosts",
                *places],
               {**ENVIRONMENT, "UCX_TLS": "tcp,self", "UCX_NET_DEVICES": "eth0"})
        return
    settings = {"plm_rsh_agent": shell, "plm_rsh_no_tree_spawn": "1",
                "pml": "ob1", "btl": "tcp,self" + ",vader" * (each > 1), "rtc": "^hwloc",
                "osc": "sm,pt2pt"}
    yield ([*enter(network.pids[0]), player.launcher, *player.arguments, *player.yielding,
            "--bind-to", "none", *["--map-by", "node"] * is_dealt, "-H", *places],
           {**ENVIRONMENT, "TMPDIR": str(player.work), **one_session(player),
            **{"OMPI_MCA_" + name: value for name, value in settings.items()}})


@contextlib.contextmanager
def by_tcp(player: Any, network: Network, name: str, *sources: str) -> Launch:
    program = player.compile(name, [*sources, "world_tcp.c"], f"-I{HERE.parent}/src/transport",
                             f"-I{HERE.parent}/src/common", "-ldl")
    hosts = " ".join(f"{pid} {address}" for pid, address in zip(network.pids, network.addresses))
    yield [*enter(network.pids[0]), program], dict(ENVIRONMENT, BENCH_HOSTS=hosts)


def with_cipher(player: Any) -> dict[str, str]:
    """Returns the environment in which by_tcp() seals as we do."""
    module = player.build.lib / "libpvm3seal.so"
    if not module.exists():
        raise Lacking("built without direct routes")
    return {"BENCH_CIPHER": str(module)}


def launch(player: Any, network: Network, route: str) -> contextlib.AbstractContextManager[Any]:
    if player.name == FLOOR or route == "cipher":
        return by_tcp(player, network, "tcp", "network.c")
    if player.name == OURS:
        return by_pvm(player, network, player.program("network", "world_pvm.c"),
                      settings=UNSEALED if route == "plain" else None)
    return by_mpi(player, network, player.program("network", "world_mpi.c"))


def play(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    route, hosts = measure.command(scale)
    if absent():
        raise Lacking(absent())
    if route.endswith(".py"):
        return play_script(player, measure, scale)
    more = {"daemons": {"BENCH_DAEMONS": "1"}, "direct": {"BENCH_DIRECT": "1"},
            "plain": {"BENCH_DIRECT": "1"}}.get(route, {})
    if route == "cipher":
        more = with_cipher(player)
    binding = "bound" if route in ("direct", "plain", "cipher") else "unbound"
    figures = {}
    with contextlib.ExitStack() as stack:
        network = Network(stack, int(hosts), player)
        command, environment = stack.enter_context(launch(player, network, route))
        for metric in measure.metrics:
            pattern, size = PATTERNS[metric]
            words = [pattern, hosts, str(size), str(scale["net_ms"]), binding]
            us = values(run([*command, *words],
                            env={**environment, "BENCH_ELSEWHERE": "1", **more}))["us"]
            figures[metric] = size / us if metric == "stream" else us
    return figures


PAIR = {"stream": "stream of 1 MiB, MB/s", "large": "1 MiB one way, µs", "small": "8 B one way, µs"}
CIPHER = Base("net_cipher", "TCP with the same cipher")

NETWORK = Topic("network", "Between hosts: network namespaces, MTU 1500", (
    Measure("net_daemons", "two hosts, daemons", play, "daemons 2", PAIR, (OURS,)),
    Measure("net_direct", "two hosts, direct route", play, "direct 2", PAIR, (OURS, FLOOR)),
    Measure("net_plain", "the same without the cipher", play, "plain 2", PAIR, (OURS, FLOOR),
            is_extra=True),
    Measure("net_cipher", "two hosts, bare TCP and the cipher", play, "cipher 2", PAIR, (OURS,)),
    Measure("net_mcast", "1 MiB to 8 hosts, with answers", play, "default {others}",
            {"mcast": "µs"}, (OURS, *OPEN_MPI, FLOOR)),
    Measure("net_lost", "a direct route loses its path", play, "hosts/test_networks.py lost_path",
            {"round_s": "there and back, s", "end_s": "notice of an end, s"}, (OURS,),
            rounds=ROUNDS),
    Measure("net_sleeper", "300 direct sends to a task that sleeps", play,
            "messages/test_direct.py sleeper", {"sleeper_ms": "ms"}, (OURS,), rounds=ROUNDS),
), (
    Goal("stream through the daemons", "net_daemons", "stream", 0.4, CIPHER, "MB/s", True),
    Goal("direct stream", "net_direct", "stream", 1 / FLOOR_LIMIT, CIPHER, "MB/s", True),
    Goal("the same; plain TCP", "net_direct", "stream", None, (FLOOR,), "MB/s", True),
    Goal("direct, 8 B", "net_direct", "small", FLOOR_LIMIT, CIPHER),
    Goal("the same; plain TCP that polls", "net_direct", "small", None, (FLOOR,)),
    Goal("multicast of 1 MiB to 8 hosts", "net_mcast", "mcast", 1.5, OPEN_MPI),
    Goal("a direct route goes round a lost path", "net_lost", "round_s", 5, unit="s"),
    Goal("so does the end of a task", "net_lost", "end_s", 5, unit="s"),
    Goal("300 direct sends to a task that sleeps (loopback)", "net_sleeper", "sleeper_ms", 900,
         unit="ms"),
))
