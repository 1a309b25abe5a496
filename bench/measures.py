# SPDX-License-Identifier: BSD-3-Clause
"""Lists the measures and their goals, topic by topic. goals.py explains the fields.

A metric is the name in a line "name value" that a bench program prints, or a message size.
"""
import dataclasses
from typing import Any, Iterator, Optional, Sequence

import folders
import interfaces
import kernels
import long_messages
import many_hosts
import mpi_counts
import mpi_matching
import recorder
import recovery
import same_binary
import software
from faults import FAULTS
from goals import (EVERYONE, FLOOR, FLOOR_LIMIT, KIB, MIB, MPIS, OPEN_MPI, ORIGINAL, OURS, PVMS,
                   Base, Goal, Measure, Topic, size_name)
from network import NETWORK
from pools import POOLS

# The scale: {name: (for figures, for --quick)}. --set changes the numbers.
SCALE: dict[str, tuple[Any, Any]] = {
    "ms": (100, 5), "data_ms": (40, 1), "busy_ms": (200, 5), "asleep_ms": (200, 40),
    "others": (9, 3), "pairs": (32, 4), "queue": (100000, 100), "tasks": (1000, 5),
    "blocked": (201, 5), "idle_hosts": (8, 2), "idle_s": (30, 0.2),
    "spawn": (50, 4), "spawn_many": (1000, 6), "exits": (2000, 2), "hosts_many": (64, 8),
    "large": (64 * MIB, 2 * MIB), "team": (16, 3), "members": (64, 4), "usual": (100, 2),
    "usual_hosts": (6, 1), "ucx": (5000000, 2000), "meet_ms": (1500, 20), "fi_trips": (300, 2),
    "jobs": (2000, 4), "flood": (10000, 8), "forget": (100, 4), "net_ms": (200, 2),
    "thrice": ((1, 2, 3), (1,)), "replays": (3, 0),
    "full": (1, 0), "kills": (8, 4), "dead_afters": ("5,1", "4"), "dead_after": (5, 3),
    "short_lease": (2, 20), "variants": ("", "alone"), "nap_ms": (3000, 10),
    "faults": ("SECONDS=40", "COUNT=1 FAULTS=kill"), "many_tasks": (256, 48),
    "watch_s": (5, 0.1), "kernel_ms": (20, 0), "kernel_steps": (40, 2), "burst_steps": (10, 2),
    "bursts": (7, 1), "each_max": (32, 2),
    "vector_steps": (3, 1), "run_jobs": (4000, 40), "pipe_mb": (200, 2), "line_ms": (3000, 50),
    "hosts_few": (25, 3), "hosts_most": (250, 4),
    "pool_calls": (1000, 10), "pool_mib": (32, 1),
    "folder_files": (2000, 20), "folder_mib": (50, 1), "folder_jobs": (1000, 20),
    "output_steps": (1500, 3), "pause_ms": (5000, 1), "fan_hosts": (16, 2), "fan_mib": (256, 2),
    "transfer_mb": (2000, 2), "read_mb": (500, 2),
    "overlap_ms": (100, 1), "overlap_steps": (5, 1),
    "mpi_starts": (3, 1), "melt_steps": (400, 5), "hpl_order": (1000, 100),
    # Runs of NetPIPE: smallest size, largest size, repeats.
    "mpi_short": (((1, 4 * KIB, 3000),), ((4 * KIB, 4 * KIB, 2),)),
    "mpi_long": (((4 * KIB, 256 * KIB, 240), (256 * KIB, 8 * MIB, 16)), ((MIB, MIB, 2),)),
    "netpipe": (((1, 3072, 2000), (4096, 196608, 100)) * 3 + ((256 * KIB, 8 * MIB, 8),),
                ((4096, 4096, 2),)),
}
FULL = {name: values[0] for name, values in SCALE.items()}
QUICK = {name: values[1] for name, values in SCALE.items()}

US, MS = {"us": "µs"}, {"ms": "ms"}
P50_P99 = {"p50_us": "p50, µs", "p99_us": "p99, µs"}
THREE_SIZES = (8, 64 * KIB, MIB)
ONLY_OURS = (OURS,)


def by_size(sizes: Sequence[int]) -> dict[int, str]:
    return {size: size_name(size) + ", µs" for size in sizes}


def pattern(key: str, title: str, words: str, metrics: dict[str, str],
            who: Sequence[str] = EVERYONE, **more: Any) -> Measure:
    return Measure(key, title, "patterns", words + " ms={ms}", metrics, who, **more)


# ---- NetPIPE ----

NETPIPE_SHOWN = by_size((1, 8, 64, KIB, 4 * KIB, 64 * KIB, MIB, 4 * MIB, 8 * MIB))


def netpipe_goals(key: str, how: str) -> Iterator[Goal]:
    yield Goal(f"{how}, 1 to 64 B", key, range(1, 68), 0.9, MPIS)
    for title, sizes in (("up to 16 KiB", range(68, 16 * KIB + 4)),
                         ("up to 8 MiB", range(16 * KIB + 4, 8 * MIB + 4))):
        yield Goal(f"{how}, {title}", key, sizes, 1, MPIS)
    for size, limit in ((KIB, 1), (4 * KIB, 1), (64 * KIB, 0.6), (MIB, 0.7), (8 * MIB, 0.9)):
        yield Goal(f"{how}, {size_name(size)}", key, size, limit, MPIS)


NETPIPE = Topic("sizes", "NetPIPE, one way", (
    Measure("netpipe", "NetPIPE, bound", "netpipe", "pin=spread", NETPIPE_SHOWN, floor="shared",
            heats="netpipe", feels_distance=True),
    Measure("unbound", "NetPIPE, unbound", "netpipe", "pin=none", NETPIPE_SHOWN, heats="netpipe",
            feels_distance=True),
), (*netpipe_goals("netpipe", "bound"), *netpipe_goals("unbound", "unbound")))


# ---- messages inside a host ----

def large(mode: str, mib: int, title: str, who: Sequence[str] = PVMS, ucx: str = "") -> Measure:
    size = MIB if mib == 1 else "{large}"
    return pattern(f"{mode}{mib}", f"{mib} MiB, {title}", f"ping n=2 size={size} mode={mode}", US,
                   who, floor=f"shared {size}", ucx=ucx, is_extra=mode != "psend",
                   feels_distance=mib == 1)


def stream(key: str, title: str, words: str, **more: Any) -> Measure:
    return pattern(key, "rate of 8 B, " + title, words, {"per_s": "messages/s"}, **more)


MESSAGES = Topic("messages", "Messages inside a host, one way", (
    pattern("psend", "8 B, psend / precv", "ping n=2", P50_P99, floor="line", ucx="tag_lat -s 8",
            heats="thrice", feels_distance=True),
    pattern("pack", "8 B, packed", "ping n=2 mode=xdr", P50_P99, PVMS, floor="line",
            feels_distance=True),
    large("psend", 1, "psend / precv", EVERYONE, f"tag_lat -s {MIB}"),
    large("psend", 64, "psend / precv", EVERYONE),
    *(large(mode, mib, title) for mib in (1, 64)
      for mode, title in (("raw", "packed raw"), ("inplace", "in place"))),
    large("xdr", 1, "pkint in the default encoding"),
    stream("pair", "one pair", "out n=2", ucx="tag_bw -s 8", heats="thrice", feels_distance=True),
    stream("out", "1 to 8", "out n={others}", is_extra=True),
    stream("in", "8 to 1 by task", "in n={others}", is_extra=True),
    stream("any", "8 to 1, wildcard", "any n={others}", is_extra=True),
    pattern("queue", "100,000 in reverse order of tag, each", "queue n=2 count={queue}", US,
            rival_rounds=1, is_extra=True),
    pattern("all", "1,000 tasks all to all", "all n={tasks}",
            {"s": "s", "idle_kib": "Pss of an idle task, KiB", "pair_bytes": "B per active pair"},
            ONLY_OURS, is_extra=True),
), (
    Goal("8 B, pvm_psend / pvm_precv", "psend", "p50_us", 0.8, MPIS),
    Goal("8 B, packed and unpacked", "pack", "p50_us", 3, (FLOOR,)),
    Goal("1 MiB, pvm_psend / pvm_precv", "psend1", "us", 1, MPIS),
    Goal("64 MiB, pvm_psend / pvm_precv", "psend64", "us", 0.9, MPIS),
    *(Goal(f"{mib} MiB, {title}", f"{mode}{mib}", "us", 1.67, (FLOOR,)) for mib in (1, 64)
      for mode, title in (("raw", "packed raw"), ("inplace", "in place"))),
    Goal("8 B messages a second, one pair", "pair", "per_s", 1.2, MPIS, "", at_least=True),
    *(Goal("the same, " + title, key, "per_s", 0.5, Base("pair", "one pair"), "", at_least=True)
      for key, title in (("out", "1 to 8"), ("in", "8 to 1"), ("any", "8 to 1, wildcard"))),
    Goal("one of 100,000 queued messages", "queue", "us", 16, Base("psend", "8 B", "p50_us")),
    Goal("1,000 tasks, all to all", "all", "s", 600, unit="s"),
))


# ---- waiting ----

def busy(key: str, how: str, pin: str) -> Measure:
    return Measure(key, "8 B beside a busy process, " + how, "busy",
                   f"ping n=2 pin={pin} ms={{busy_ms}}",
                   {**P50_P99, "us": "mean, µs", "neighbour": "that process gets, % of a core"})


def busy_goals(key: str, how: str) -> Iterator[Goal]:
    yield Goal(f"8 B beside a busy process, {how}", key, "p50_us", 1.5, MPIS)
    yield Goal("the same, mean", key, "us", None, MPIS)
    yield Goal("the busy process gets, of a core", key, "neighbour", None, MPIS, "%", at_least=True)


WAITING = Topic("waiting", "Waiting, and a shared machine", (
    Measure("getfds", "8 B and pvm_getfds", "patterns", "getfds n=2 mode=xdr ms={data_ms}",
            {"before_us": "p50 before, µs", **P50_P99}, ONLY_OURS, heats="thrice",
            feels_distance=True),
    busy("busy", "unbound", "none"),
    busy("busy_bound", "bound", "spread"),
    pattern("poll", "8 B, both wait in poll()", "ping n=2 mode=poll pin=spread", P50_P99,
            ONLY_OURS, floor="unix 8"),
    Measure("asleep", "8 B, receiver asleep", "patterns", "asleep n=2 pin=spread ms={asleep_ms}",
            P50_P99, PVMS, "wake", heats="thrice"),
    pattern("alone", "one core, 1 pair, per message", "ping n=2 pin=one", US),
    pattern("crowd", "one core, 16 pairs, per message", "ping n={pairs} pin=one", US),
    Measure("idle", "200 blocked tasks, 8 daemons", "idle", "idle n={blocked}",
            {"task_wakeups": "wake-ups of tasks in all", "daemon_wakeups": "per daemon a second",
             "cpu_percent": "% of a core in all"}, ONLY_OURS, rounds=1),
), (
    *busy_goals("busy", "unbound"), *busy_goals("busy_bound", "bound"),
    Goal("8 B after pvm_getfds", "getfds", "p50_us", 1.5, Base("getfds", "before", "before_us")),
    Goal("8 B to a task in its own poll()", "poll", "p50_us", None, (FLOOR,)),
    Goal("8 B to a sleeping task", "asleep", "p50_us", 1.3, (FLOOR,)),
    Goal("8 B, one pair on one core", "alone", "us", None, OPEN_MPI),
    Goal("8 B, 16 pairs on one core", "crowd", "us", 2, Base("alone", "one pair")),
    Goal("wake-ups of 200 blocked tasks in 30 s", "idle", "task_wakeups", 0, unit=""),
    Goal("wake-ups of an idle daemon a second", "idle", "daemon_wakeups", 5, unit=""),
    Goal("these tasks and 8 daemons use, of a core", "idle", "cpu_percent", 1, unit="%"),
))


# ---- collectives ----

# The number of tasks: arguments, peers, limit for barrier and reduction.
GROUPS = {2: ("n=2 pin=spread", MPIS, 0.9), 16: ("n={team}", OPEN_MPI, 1),
          64: ("n={members}", OPEN_MPI, 1)}
SYNCHRONISING = {"meet": "barrier", "sum": "reduction"}
MOVING = {f"{name}{size}": f"{name} of {size_name(size)}"
          for name in ("gather", "scatter", "broadcast") for size in THREE_SIZES}

COLLECTIVES = Topic("collectives", "Collectives (2 tasks are bound to a core each)", (
    *(pattern(f"both{count}", f"{count} tasks", "both " + words,
              {key: title + ", µs" for key, title in SYNCHRONISING.items()},
              heats="thrice" if count == 2 else "", feels_distance=count == 2)
      for count, (words, _, _) in GROUPS.items()),
    *(pattern(f"{key}{count}", f"{title} of {count}", f"{key} {words}", US, is_extra=True)
      for count, (words, _, _) in GROUPS.items() for key, title in SYNCHRONISING.items()),
    *(Measure(f"data{count}", f"{count} tasks", "patterns",
              f"data {GROUPS[count][0]} ms={{data_ms}}",
              {metric: title + ", µs" for metric, title in MOVING.items()}, (OURS, *MPIS),
              heats="thrice" if count == 2 else "", feels_distance=count == 2)
      for count in (2, 16)),
), (
    *(Goal(f"{title}, {count} tasks", f"both{count}", key, limit, peers)
      for key, title in SYNCHRONISING.items() for count, (_, peers, limit) in GROUPS.items()),
    *(Goal(f"{title}, {count} tasks", f"data{count}", metric, 1, OPEN_MPI)
      for count in (2, 16) for metric, title in MOVING.items()),
))


# ---- starting ----

SPAWN = Topic("spawn", "Spawn", (
    Measure("true", "spawn 50 x true", "spawn", "true {spawn} 1",
            {"call_ms": "pvm_spawn, ms", "ms": "until all exits are reported, ms"}),
    Measure("answer", "spawn 50 that answer", "spawn", "answer {spawn}", MS, PVMS,
            "answer {spawn}"),
    Measure("bare", "the same requests to a bare daemon", "bare_daemon", "serve {spawn}", MS,
            ONLY_OURS),
    Measure("answer1000", "spawn 1,000 that answer", "spawn", "answer {spawn_many}", MS, PVMS,
            "answer {spawn_many}"),
    Measure("bare1000", "the same requests to a bare daemon", "bare_daemon", "serve {spawn_many}",
            MS, ONLY_OURS),
    Measure("static1000", "the same, linked statically", "static", "answer {spawn_many}", MS,
            ONLY_OURS),
    Measure("true1000", "spawn 1,000 x true", "spawn", "true {spawn_many} 1", MS, ONLY_OURS,
            "spawn {spawn_many}"),
    Measure("job", "a whole job of 50 tasks", "job", "hello n={spawn}", MS),
    Measure("exits", "2,000 times 50 x true", "spawn", "true {spawn} {exits}",
            {"ms": "each, ms", "lost": "exits lost"}, ONLY_OURS, rounds=1, is_extra=True),
    Measure("hosts4", "add 4 local hosts", "hosts", "4", MS, ONLY_OURS, is_extra=True),
    Measure("hosts64", "add 64 local hosts", "hosts", "{hosts_many}", MS, ONLY_OURS, is_extra=True),
), (
    Goal("50 tasks that answer", "answer", "ms", FLOOR_LIMIT, Base("bare", "bare daemon"), "ms"),
    Goal("1,000 tasks that answer", "answer1000", "ms", FLOOR_LIMIT,
         Base("bare1000", "bare daemon"), "ms"),
    Goal("the same, linked statically", "static1000", "ms", None, unit="ms"),
    Goal("1,000 times /bin/true", "true1000", "ms", FLOOR_LIMIT, (FLOOR,), "ms"),
    Goal("50 times /bin/true; mpirun -n 50", "true", "ms", 1, MPIS, "ms"),
    Goal("daemon, 50 tasks, halt; mpirun -n 50", "job", "ms", 1, OPEN_MPI, "ms"),
    Goal("exits lost of 100,000", "exits", "lost", 0, unit=""),
))


# ---- growth ----

# For each mode of growth.c: {metric: the job at ten times the usual size}.
JOBS = {
    "items": {
        "messages": "1,000,000 messages", "queue": "100,000 queued, taken in reverse",
        "names": "5,000 mailboxes", "entries": "5,000 entries of one mailbox",
        "groups": "5,000 groups", "watches": "10,000 notices of one exit",
        "output": "100,000 lines of output", "trace": "100,000 traced calls"},
    "tasks": {
        "spawn": "spawn of 1,000 tasks", "join": "1,000 tasks join a group",
        "first_barrier": "their first barrier", "barrier": "a later barrier",
        "reduce": "their first 10 reductions", "later_reduce": "reductions 11 to 50",
        "multicast": "multicast to 1,000, with answers", "notices": "notices of 1,000 exits"},
}
GROWTH_LIMIT = 15
# Among 1,000 processes each switch finds cold caches, so the floor itself grows 30 times.
AT_THE_FLOOR = ("barrier", "reduce", "later_reduce")


def tenfold(name: str, kind: str, words: str, metrics: dict[str, str],
            floor: Optional[str] = None) -> Iterator[Measure]:
    """|words| and |floor| end with the usual size; a zero behind it makes ten times that."""
    for key, title, zero in (("usual_", "a tenth of", ""), ("grow_", "growth", "0")):
        yield Measure(key + name, title, kind, words + zero,
                      {metric: job + ", ms" for metric, job in metrics.items()}, ONLY_OURS,
                      floor + zero if floor else "")


GROWTH = Topic("growth", "Growth: ten times the usual size", (
    *tenfold("items", "growth", "items {usual}", JOBS["items"]),
    *tenfold("tasks", "growth", "tasks {usual}", JOBS["tasks"], "tasks {usual}"),
    *tenfold("hosts", "hosts", "{usual_hosts}", {"ms": "60 local hosts added"}),
), [Goal(job, "grow_" + name, metric, FLOOR_LIMIT, (FLOOR,), "ms") if metric in AT_THE_FLOOR else
    Goal(job, "grow_" + name, metric, GROWTH_LIMIT, Base("usual_" + name, "a tenth"), "ms")
    for name, jobs in {**JOBS, "hosts": {"ms": "60 local hosts added"}}.items()
    for metric, job in jobs.items()])


# ---- local hosts and compute nodes ----

def direct(key: str, size: int, metrics: dict[str, str]) -> Measure:
    return Measure(key, f"direct route, {size_name(size)}", "direct",
                   f"ping n=2 size={size} ms={{ms}}", metrics, PVMS, f"tcp {size}", is_extra=True)


def nodes(route: str, title: str, who: Sequence[str] = ONLY_OURS) -> Measure:
    return Measure("nodes_" + route, "between nodes, " + title, "nodes", route,
                   by_size(THREE_SIZES), who, is_extra=True)


LOOPBACK = Topic("loopback", "Hosts and compute nodes on loopback", (
    Measure("across", "NetPIPE through two daemons", "across", "pin=spread", NETPIPE_SHOWN, PVMS,
            is_extra=True, heats="netpipe"),
    direct("direct8", 8, P50_P99), direct("direct1", MIB, US), direct("direct8m", 8 * MIB, US),
    nodes("native", "libfabric by TCP", (OURS, *OPEN_MPI, "fi_pingpong")),
    nodes("daemon", "through the daemon"),
    dataclasses.replace(nodes("proxy", "through proxy and daemon"), key="nodes_relay"),
), (
    Goal("through two daemons, 8 B", "across", 8, 1, (ORIGINAL,)),
    Goal("through two daemons, 1 MiB", "across", MIB, 0.1, (ORIGINAL,)),
    *(Goal("between nodes, " + size_name(size), "nodes_native", size, limit, ("fi_pingpong",))
      for size, limit in zip(THREE_SIZES, (1.3, 1.11, 1.11))),
))


# ---- old programs ----

OLD_WAYS = {"empty_us": ("a poll that finds nothing", "µs"),
            "nrecv_us": ("a job, master polls by nrecv", "µs"),
            "probe_us": ("a job, master polls by probe", "µs"),
            "all_poll_us": ("a job, workers poll too", "µs"),
            "flood_ms": ("10,000 small messages to one", "ms"),
            "forget_us": ("spawn and forget a task", "µs")}
OLD_HOSTS = {1: "one host", 4: "four hosts"}

OLD = Topic("old", "Programs in the style of 1995", [
    Measure(f"old{hosts}", "old ways, " + where, "old", f"{hosts} {{jobs}} {{flood}} {{forget}}",
            {metric: ", ".join(label) for metric, label in OLD_WAYS.items()}, PVMS, is_extra=True)
    for hosts, where in OLD_HOSTS.items()
], [Goal(f"{where}, {title}", f"old{hosts}", metric, 1, (ORIGINAL,), unit)
    for hosts, where in OLD_HOSTS.items() for metric, (title, unit) in OLD_WAYS.items()])

FLOORS = Topic("floors", "Floors", [
    Measure(key, title, "none", "", US, (), words, is_extra=True) for key, title, words in (
        ("copy1", "memcpy 1 MiB, one process", f"copy {MIB}"),
        ("copy64", "memcpy 64 MiB, one process", f"copy {64 * MIB}"),
        ("unix", "UNIX socket, 8 B one way", "unix 8"),
        ("udp", "UDP on loopback, 8 B one way", "udp 8"))
], ())

TOPICS = (NETPIPE, MESSAGES, WAITING, NETWORK, COLLECTIVES, kernels.TIMES, kernels.PACKETS,
          kernels.CORES, *same_binary.TOPICS, same_binary.OVERLAP, interfaces.TOPIC,
          mpi_counts.TOPIC, mpi_matching.TOPIC, SPAWN, GROWTH, many_hosts.TOPIC, FAULTS,
          recovery.TOPIC, POOLS, long_messages.TOPIC, folders.TOPIC, software.TOPIC,
          recorder.TOPIC, LOOPBACK, OLD, FLOORS)
MEASURES = [measure for topic in TOPICS for measure in topic.measures]
GOALS = [goal for topic in TOPICS for goal in topic.goals]
