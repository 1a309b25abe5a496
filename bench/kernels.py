# SPDX-License-Identifier: BSD-3-Clause
"""Measures the whole programs of kernels.c beside Open MPI: times, and packets between hosts.

    bench/run build --only kernels packets --rounds 1     # both tables
    bench/run build --only cg@8 --rounds 1                # one kernel on one layout, in seconds
    bench/run build --only 'halo@*' '*@host' --rounds 3   # a kernel everywhere, and a whole layout
    perf record -g bench/run build --only sum@4 --rounds 1 --with ours --set kernel_ms=3000
    perf report --comms kernels,pvmd

A measure is KERNEL@LAYOUT, from KERNELS and LAYOUTS below. It needs pvmd, pvm and the libraries.
"""
# mypy: allow-untyped-calls
import contextlib
import dataclasses
import os
from typing import Any, Callable, Iterator, NamedTuple, Optional

import network
from contestants import Lacking, run, values
from goals import FLOOR, OPEN_MPI, OURS, Goal, Measure, Scale, Topic
from network import Links, Network
import pvmtest  # type: ignore  # contestants has put it on the path

# Only the calls pvm_allreduce and pvm_alltoall are not in PVM 3.4. MPI makes the same calls.
KERNELS = {"oldcg": "conjugate gradients by reduce and bcast",
           "cg": "conjugate gradients by allreduce",
           "oldsum": "sum of 8 B by reduce and bcast", "sum": "sum of 8 B by allreduce",
           "oldvector": "sum of 1 MiB by reduce and bcast", "vector": "sum of 1 MiB by allreduce",
           "oldtranspose": "transpose by sends", "transpose": "transpose by alltoall",
           "barrier": "barrier", "halo": "halo exchange",
           "halobarrier": "halo exchange, then barrier", "farm": "master and workers"}

FLOORED = set(KERNELS) - {"farm"}  # team_tcp.c can run these
# On fast links the cipher sets the time of these, so their goal is a ratio to the floor.
LARGE, LARGE_LIMIT = {"oldvector", "vector", "oldtranspose", "transpose"}, 1.1
# In the floor two tasks may both send before they receive, so a socket must hold a long message.
WIDE_SOCKETS = "echo 4096 4194304 4194304 >/proc/sys/net/ipv4/tcp_wmem"
HALO_LIMIT = 1.2


class Layout(NamedTuple):
    title: str
    tasks: int
    hosts: int  # with more hosts than tasks, the master has none
    limit: float  # of our time over Open MPI's
    links: Links = Links()
    has_sessions: bool = False  # on one host: rank 0 and the daemon each have their own
    settings: Optional[dict[str, str]] = None  # of our daemons and tasks, on several hosts


SLOW, FAR, LONG = Links(mbit=100), Links(trip_ms=2), Links(trip_ms=100)
LAYOUTS = {"host": Layout("4 tasks on one host", 4, 1, 1),
           **{f"{hosts}{key}": Layout(f"{hosts} hosts{title}", hosts, hosts, limit, links)
              for key, title, limit, links in (("", "", 1.3, Links()),
                                               ("slow", " at 100 Mbit/s", 1.05, SLOW),
                                               ("far", ", 1 ms apart", 1.05, FAR))
              for hosts in (4, 8)}}
OTHER_LAYOUTS = {"apart": Layout("2 hosts and a master", 2, 3, 1.3),
                 "long": Layout("2 hosts and a master, round trip of 100 ms", 2, 3, 1.05, LONG),
                 "sessions": Layout("4 tasks in two sessions", 4, 1, 1, has_sessions=True),
                 "4plain": Layout("4 hosts, without the cipher", 4, 4, 1.3,
                                  settings=network.UNSEALED),
                 "2x2": Layout("2 hosts with 2 tasks each", 4, 2, 1.3),
                 "2x2unordered": Layout("the same with PVM_HOST_ORDER=off", 4, 2, 1.3,
                                        settings={"PVM_HOST_ORDER": "off"})}


@contextlib.contextmanager
def one_host(player: Any, layout: Layout) -> network.Launch:
    program = program_of(player)
    if player.name != OURS:
        yield [*player.mpirun([f"n={layout.tasks}"]), program], dict(os.environ)
        return
    with pvmtest.Machine(player.build) as machine:
        if not layout.has_sessions:
            network.keep_in_session(player, machine)
        machine.start()
        yield [program], machine.env


def program_of(player: Any) -> str:
    return str(player.program("kernels", "team_pvm.c" if player.name == OURS else "team_mpi.c"))


def launch(player: Any, net: Network, first: int,
           settings: Optional[dict[str, str]] = None) -> contextlib.AbstractContextManager[Any]:
    if player.name == FLOOR:
        for pid in net.pids:
            run([*network.enter(pid), "sh", "-c", WIDE_SOCKETS])
        return network.by_tcp(player, net, "kernels", "kernels.c", "team_tcp.c")
    if player.name == OURS:
        return network.by_pvm(player, net, program_of(player), first, settings)
    return network.by_mpi(player, net, program_of(player), first)


Runner = Callable[[str, int, int], dict[str, float]]


@contextlib.contextmanager
def runner(player: Any, layout: Layout, more: Optional[dict[str, str]] = None) -> Iterator[Runner]:
    """Sets up the hosts, and yields a function as figures(). Its programs get |more| variables."""
    with contextlib.ExitStack() as stack:
        watched = []
        if layout.hosts == 1:
            command, environment = stack.enter_context(one_host(player, layout))
        else:
            net = Network(stack, layout.hosts, player, layout.links)
            command, environment = stack.enter_context(
                launch(player, net, max(layout.hosts - layout.tasks, 0), layout.settings))
            watched = [str(net.pids[0])]
        environment.update(network.with_cipher(player) if player.name == FLOOR else more or {})

        def run_kernel(kernel: str, ms: int, steps: int) -> dict[str, float]:
            words = [kernel, str(layout.tasks), str(ms), str(steps), *watched]
            found: dict[str, float] = values(run([*command, *words], env=environment))
            if layout.links.trip_ms:
                found["trips"] = found["us"] / 1000 / layout.links.trip_ms
            return found if watched else {"us": found["us"]}

        yield run_kernel


def figures(player: Any, kernel: str, layout: Layout, ms: int, steps: int) -> dict[str, float]:
    """Runs a kernel for about |ms| and at least |steps|. kernels.c explains the figures."""
    with runner(player, layout) as run_kernel:
        return run_kernel(kernel, ms, steps)


def parts(key: str) -> tuple[str, Layout]:
    kernel, place = key.split("@")
    return kernel, {**LAYOUTS, **OTHER_LAYOUTS}[place]


def absent(measure: Measure) -> Optional[str]:
    """Returns the reason why this machine cannot have the measure's hosts, or None."""
    _, layout = parts(measure.key)
    return network.absent(layout.links) if layout.hosts > 1 else None


def is_large(kernel: str, layout: Layout) -> bool:
    return kernel in LARGE and layout.hosts > 1 and layout.links == Links()


def play(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    if absent(measure):
        raise Lacking(absent(measure))
    kernel, layout = parts(measure.key)
    steps = scale["vector_steps" if kernel.endswith("vector") else
                  "long_steps" if layout.links == LONG else "kernel_steps"]
    if kernel == "oldvector" and layout.links == FAR:
        steps *= 5  # in the first steps the daemons still measure their links
    return figures(player, kernel, layout, scale["kernel_ms"], steps)


def has_floor(kernel: str, layout: Layout) -> bool:
    """Between hosts without a delay the processors may be the limit, and they pay the cipher."""
    return kernel in FLOORED and layout.hosts > 1 and not layout.links.trip_ms


def measure_of(kernel: str, place: str, layout: Layout, metrics: dict[str, str]) -> Measure:
    return Measure(f"{kernel}@{place}", f"{layout.title}: {KERNELS[kernel]}", play, "", metrics,
                   (OURS, *OPEN_MPI), floor="tcp" if has_floor(kernel, layout) else "", rounds=5)


def time_measures() -> Iterator[Measure]:
    for place, layout in LAYOUTS.items():
        counts = {"packets": "packets", "bytes": "B"} if layout.hosts > 1 else {}
        for kernel in KERNELS:
            yield measure_of(kernel, place, layout, {"us": "µs", **counts})
    yield measure_of("cg", "sessions", OTHER_LAYOUTS["sessions"], {"us": "µs"})
    for place, names, who in (("4plain", ("vector", "oldvector"), (OURS, *OPEN_MPI)),
                              *((place, ("oldcg", "oldtranspose", "halo", "farm"), (OURS,))
                                for place in ("2x2", "2x2unordered"))):
        for kernel in names:
            yield dataclasses.replace(measure_of(kernel, place, OTHER_LAYOUTS[place], {"us": "µs"}),
                                      who=who, floor="", is_extra=True)


def time_goals(kernel: str, place: str, layout: Layout) -> list[Goal]:
    title, key = f"{layout.title}: {KERNELS[kernel]}", f"{kernel}@{place}"
    if is_large(kernel, layout):
        return [Goal(title, key, "us", LARGE_LIMIT, (FLOOR,)),
                Goal("the same", key, "us", None, OPEN_MPI)]
    limit = min(layout.limit, HALO_LIMIT) if kernel == "halo" else layout.limit
    return [Goal(title, key, "us", limit, OPEN_MPI)]


TIMES = Topic("kernels", "Whole programs: the time of a step", list(time_measures()), [
    *(goal for place, layout in LAYOUTS.items() for kernel in KERNELS
      for goal in time_goals(kernel, place, layout)),
    Goal("4 tasks in two sessions: conjugate gradients", "cg@sessions", "us", None, OPEN_MPI)])

PACKETS = Topic("packets", "Whole programs: a step at the busiest of 8 hosts", (
    measure_of("barrier", "apart", OTHER_LAYOUTS["apart"], {"watched": "packets of the master"}),
    measure_of("barrier", "long", OTHER_LAYOUTS["long"], {"trips": "round trips"}),
), (
    *(Goal(KERNELS[kernel], kernel + "@8", "packets", limit, OPEN_MPI, "packets")
      for kernel, limit in (("barrier", 1), ("halobarrier", None), ("oldsum", None), ("sum", 1),
                            ("oldcg", None), ("cg", 1))),
    *(Goal(KERNELS[kernel], kernel + "@8", "bytes", 1.05, OPEN_MPI, "B")
      for kernel in ("vector", "oldtranspose", "transpose")),
    Goal(KERNELS["oldvector"] + ", at 100 Mbit/s", "oldvector@8slow", "bytes", 0.75, OPEN_MPI, "B"),
    Goal("barrier of 2 hosts, at a master without a member", "barrier@apart", "watched", 0.01,
         unit="packets"),
    Goal("barrier of 2 hosts, 100 ms there and back", "barrier@long", "trips", 1,
         unit="round trips"),
    Goal("the same", "barrier@long", "trips", None, OPEN_MPI, "round trips"),
))
