# SPDX-License-Identifier: BSD-3-Clause
"""Measures programs that were built for Open MPI, under `pvm mpirun` and under Open MPI itself.

MPICH runs its own build of NetPIPE, mpi_calls.c and mpi_overlap.c. Every program has two ranks. On
one host the launchers place them as they do by default. Two hosts share this computer's cores, so
there each rank is bound to a core of its own.
"""
# mypy: allow-untyped-calls
import contextlib
import copy
import os
import pathlib
import re
import shutil
import statistics
import tempfile
from typing import Any, Callable, Iterator, Optional, Sequence

import network
from contestants import (CORES, HERE, STEP_S, Failed, Lacking, failure_of, missing, need,
                         netpipe_arguments, netpipe_results, run, values)
from goals import (FLOOR, KIB, MIB, MPIS, OPEN_MPI, OURS, Base, Goal, Measure, Scale, Topic,
                   size_name)
import pvmtest  # type: ignore  # contestants has put it on the path
import sshbed  # type: ignore

Figures = dict[Any, float]

HOST, HOSTS = "host", "hosts"
STAGES = {HOST: "MPI on one host", HOSTS: "MPI between hosts"}
GIGABIT, GIGABIT_LINKS = "MPI on links of 1 Gbit/s", network.Links(1000, burst_kib=128)
MPICH = "MPICH"
CIPHER = Base("mpi_cipher_hosts", "cipher")
ONE_THREAD = {"OMP_NUM_THREADS": "1", "OPENBLAS_NUM_THREADS": "1"}
BINDER = f"""#!/bin/sh
[ "${{OMPI_COMM_WORLD_RANK-$PMI_RANK}}" = 0 ] && core={CORES[0]} || core={CORES[-1]}
exec taskset -c $core "$@"
"""
# These spare both MPIs the search for other networks.
ONLY_TCP = ["OMPI_MCA_pml=ob1", "OMPI_MCA_btl=tcp,self", "UCX_TLS=tcp,self", "UCX_NET_DEVICES=eth0"]
STOPWATCH = 'begin=$EPOCHREALTIME; "$@" >&2 && echo "$begin $EPOCHREALTIME"'
# The bed's own choices make a login cheaper than it is.
USUAL_SSH = "KexAlgorithms +curve25519-sha256\nCiphers +aes128-ctr\n"
MELT = """
    lattice fcc 0.8442
    region box block 0 10 0 10 0 10
    create_box 1 box
    create_atoms 1 box
    mass 1 1.0
    velocity all create 3.0 87287 loop geom
    pair_style lj/cut 2.5
    pair_coeff 1 1 1.0 1.0
    fix 1 all nve
    run {melt_steps}
"""
HPCC_INPUT = pathlib.Path("/usr/share/doc/hpcc/examples/_hpccinf.txt")

# NetPIPE's sizes are the powers of two and the numbers halfway between them.
SIZES = sorted(size for power in range(24) for size in (1 << power, 3 << power) if size <= 8 * MIB)
SHORT, LONG = range(1, 4 * KIB + 1), range(4 * KIB + 1, 8 * MIB + 1)
# By the word of mpi_calls.c: the title, and the lengths that a rank seals and opens in a step.
CALLS = {"barrier:0": ("barrier", [0]),
         **{f"{call}:{size}": (f"{call} of {size_name(size)}", [size])
            for call in ("broadcast", "allreduce", "alltoall") for size in (8, 8 * KIB, MIB)},
         **{f"halo:{size}": (f"halo exchange of two strided columns of {size_name(size)}",
                             [size] * 2) for size in (512, 8 * KIB, 128 * KIB)}}

# The same for files, windows and the rarer calls; with the goals on one host and between hosts.
FEATURES: dict[str, tuple[str, float | None, float | None]] = {
    **{f"ping:{size}": (f"a message of {size_name(size)}", 0.8, None)
       for size in (128 * KIB, 2 * MIB)},
    "ssend:8": ("MPI_Ssend of 8 B", 1, 1),
    "burst:8": ("64 short messages in flight", 0.8, 0.8),
    f"reduce_local:{128 * KIB}": ("MPI_Reduce_local of 128 KiB", 0.9, 0.9),
    f"maxloc:{MIB}": ("allreduce of 1 MiB with MPI_MAXLOC", 0.9, None),
    "reduce_scatter:8": ("reduce-scatter of 8 B", 0.9, 0.9),
    "allgather:8": ("allgather of 8 B", 0.9, 0.9),
    "beside:8": ("a message of 8 B while a long receive is posted", 0.9, 1.1),
    # Between hosts the recorder watches rank 1.
    "open:0": ("open and close of a file", None, 1.5),
    "stat:0": ("stat of a missing file", None, 1.5),
    # The first file starts the service thread, which stays.
    f"write:{16 * MIB}": ("MPI-IO, a collective write of 16 MiB", 1.1, None),
    "ping:8": ("a message of 8 B after the first MPI-IO", 0.9, 1.1),
    "read:64": ("MPI-IO, a read of 64 B", 1.1, None),
    "write_pieces:1280000": ("MPI-IO, writing 20,000 interleaved pieces", 0.2, 0.2),
    "read_pieces:1280000": ("MPI-IO, reading them", 1.1, None),
    **{f"{call}:{size}": (f"window, {call.replace('_', ' ')} of {size_name(size)}", 1,
                          1 if size < KIB else None)
       for call in ("put", "get", "accumulate") for size in (8, 128 * KIB)},
    **{f"{call}:8": (f"window, {call.replace('_', ' ')}", 1, 1)
       for call in ("fetch_and_add", "compare_and_swap", "lock", "fence")}}

# By the word of mpi_overlap.c: the title and the goal.
OVERLAPS = {"exchange": ("an exchange of 8 MiB around 100 ms of computing", 0.7),
            "allreduce": ("an allreduce of 8 MiB around the same", None),
            "stencil": ("a stencil of 256³ points that overlaps its halos", 0.85),
            **{call: (f"window, {call.replace('_', ' ')} while the target computes for 20 ms", 0.1)
               for call in ("put", "get", "fetch_and_add")}}


# ---- launching ----

def is_local(measure: Measure) -> bool:
    return measure.stage == STAGES[HOST]


def links_of(measure: Measure) -> network.Links:
    return GIGABIT_LINKS if measure.stage == GIGABIT else network.Links()


@contextlib.contextmanager
def on_one_host(player: Any) -> network.Launch:
    if player.name != OURS:
        # With its default for windows, Open MPI 4.1 crashes in MPI_Compare_and_swap.
        yield player.mpirun(["pin=spread"]), dict(os.environ, OMPI_MCA_osc="sm")
        return
    with pvmtest.Machine(player.build) as machine:
        yield [str(player.build.pvm), "mpirun", "-n", "2"], machine.env


@contextlib.contextmanager
def on_two_hosts(player: Any, links: network.Links) -> network.Launch:
    binder = player.work / "bind"
    binder.write_text(BINDER)
    binder.chmod(0o755)
    with contextlib.ExitStack() as stack:
        net = network.Network(stack, 2, player, links)
        if player.name == OURS:
            pvm, environment = stack.enter_context(network.by_pvm(player, net, player.build.pvm))
            hosts = f"{network.FIRST_NAME},{net.addresses[1]}"
            yield [*pvm, "mpirun", "-H", hosts, str(binder)], environment
        else:
            spinner = copy.copy(player)
            spinner.yielding = ()
            yield stack.enter_context(network.by_mpi(spinner, net, str(binder)))


def mpirun(player: Any, measure: Measure, command: Sequence[str],
           wrapper: Sequence[str] = ()) -> str:
    """Runs |command| in the directory of directory_of(), and returns its output."""
    launcher, environment = player.keep(lambda: on_one_host(player) if is_local(measure) else
                                        on_two_hosts(player, links_of(measure)))
    return str(run([*wrapper, *launcher, *command], cwd=directory_of(player),
                   env={**environment, **ONE_THREAD, "LC_ALL": "C"}))


def directory_of(player: Any) -> pathlib.Path:
    directory: pathlib.Path = player.work / "ranks"
    directory.mkdir(exist_ok=True)
    return directory


def calls_program(player: Any, name: str = "mpi_calls") -> str:
    if player.name != OURS:
        return str(player.program(name))
    return str(player.compile(name, [name + ".c"], compiler="mpicc.openmpi"))


# ---- the measures ----

def play_netpipe(player: Any, measure: Measure, scale: Scale) -> Figures:
    program = "NPopenmpi" if player.name == OURS else player.netpipe
    need(program)
    out, figures = directory_of(player) / "netpipe", {}
    for low, high, repeats in scale["mpi_short" if 1 in measure.metrics else "mpi_long"]:
        out.unlink(missing_ok=True)
        chunk = low, high, repeats if is_local(measure) else max(2, repeats // 8)
        mpirun(player, measure, [program, "-p", "0", *netpipe_arguments(chunk, out)])
        figures.update(netpipe_results(out))
    return {size: us for size, us in figures.items() if int(size) in measure.metrics}


def play_calls(player: Any, measure: Measure, scale: Scale) -> Figures:
    return dict(values(mpirun(player, measure,
                              [calls_program(player), str(scale["data_ms"]), *measure.metrics])))


def play_overlap(player: Any, measure: Measure, scale: Scale) -> Figures:
    words = [str(scale["overlap_ms"]), str(scale["overlap_steps"]), *measure.metrics]
    return dict(values(mpirun(player, measure, [calls_program(player, "mpi_overlap"), *words])))


def found(pattern: str, text: str) -> float:
    match = re.search(pattern, text, re.M)
    if not match:
        raise Failed(f"the output has no line like {pattern}")
    return float(match[1])


def play_lammps(player: Any, measure: Measure, scale: Scale) -> Figures:
    (directory_of(player) / "melt").write_text(MELT.format(**scale))
    text = mpirun(player, measure, ["lmp", "-log", "none", "-in", "melt"])
    return {"s": found(r"^Loop time of (\S+)", text)}


def play_hpcc(player: Any, measure: Measure, scale: Scale) -> Figures:
    lines, out = HPCC_INPUT.read_text().splitlines(), directory_of(player) / "hpccoutf.txt"
    lines[5], lines[10] = f"{scale['hpl_order']} Ns", "1 Ps"
    out.with_name("hpccinf.txt").write_text("\n".join(lines) + "\n")
    out.unlink(missing_ok=True)
    mpirun(player, measure, ["hpcc"])
    if not found(r"^Success=(\d)", text := out.read_text()):
        raise Failed("hpcc reports a wrong result")
    return {"s": found(r"^HPL_time=(\S+)", text)}


def play_cipher(player: Any, _: Measure, scale: Scale) -> Figures:
    program = player.compile("cipher", ["cipher.c"], f"-I{HERE.parent}/src/transport",
                             f"-I{HERE.parent}/src/common", "-ldl")
    us = values(run([program, str(player.build.lib / "libpvm3seal.so"), str(scale["data_ms"] // 10),
                     "0", *map(str, SIZES)]))
    return {**us, **{word: sum(us[str(size)] for size in sizes)
                     for word, (_, sizes) in CALLS.items()}}


def median_ms(timed_run: Callable[[], str], scale: Scale) -> Figures:
    """The first run, which fills the caches, does not count."""
    spans = [timed_run().split() for _ in range(1 + scale["mpi_starts"])]
    return {"ms": statistics.median((float(end) - float(begin)) * 1e3 for begin, end in spans[1:])}


@contextlib.contextmanager
def hosts_with_ssh(build: Any) -> Iterator[tuple[Any, pathlib.Path]]:
    """Yields a machine without a daemon on the host `home`, and a directory that `north` shares."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as shared, \
            pvmtest.Machine(build, name="home") as machine, \
            sshbed.Bed(["home", "north"], machine, shared=[shared], shares_product=True) as bed:
        pvmtest.give(shared)
        configuration = bed.home("home") / ".ssh/config"
        configuration.write_text(USUAL_SSH + configuration.read_text())
        yield machine, pathlib.Path(shared)


def play_start(player: Any, measure: Measure, scale: Scale) -> Figures:
    """No daemon runs beforehand. The floor between hosts is a login by ssh."""
    stopwatch = ["bash", "-c", STOPWATCH, "bash"]
    if is_local(measure):
        return median_ms(lambda: mpirun(player, measure, [calls_program(player)], stopwatch), scale)
    with hosts_with_ssh(player.build) as (machine, shared):
        command = ["ssh", "north", "true"]
        if player.name != FLOOR:
            launcher = ([player.build.pvm, "mpirun"] if player.name == OURS else
                        [player.launcher, *player.arguments])
            command = [*launcher, "-host", "home,north", "-np", "2",
                       shutil.copy(calls_program(player), shared)]

        def timed_run() -> str:
            outcome = machine.run(["env", "-C", shared, *ONLY_TCP, *stopwatch, *command], STEP_S)
            if outcome.status != 0:
                raise failure_of(command[0], outcome.status, outcome.err)
            return str(outcome.out)
        return median_ms(timed_run, scale)


PLAYS = {"netpipe": play_netpipe, "calls": play_calls, "lmp": play_lammps, "hpcc": play_hpcc,
         "cipher": play_cipher, "start": play_start, "overlap": play_overlap}


def absent(build: Any, measure: Measure) -> Optional[str]:
    """Returns the reason why a measure cannot run here, or None."""
    kind = measure.words
    if not (build.lib / "pvm3/mpi").is_dir() or build.is_sanitized():
        return "the MPI library needs 64-bit Linux and a build without sanitizers"
    if not is_local(measure) and not (build.lib / "libpvm3seal.so").exists():
        return "built without direct routes"
    if kind == "hpcc" and not HPCC_INPUT.exists():
        return f"no {HPCC_INPUT}"
    program = {"netpipe": "NPopenmpi", "lmp": "lmp", "hpcc": "hpcc"}.get(kind, "mpicc.openmpi")
    reason: Optional[str] = missing(program)
    if reason or is_local(measure):
        return reason
    reason = sshbed.reason_not() if kind == "start" else network.absent(links_of(measure))
    return reason or None


def play(player: Any, measure: Measure, scale: Scale) -> Figures:
    if reason := absent(player.build, measure):
        raise Lacking(reason)
    return PLAYS[measure.words](player, measure, scale)


# ---- the rows ----

def measures_at(place: str) -> Iterator[Measure]:
    def measure(name: str, title: str, kind: str, metrics: dict[Any, str],
                who: Sequence[str] = (OURS, *MPIS), feels_distance: bool = False) -> Measure:
        return Measure(f"mpi_{name}_{place}", f"{STAGES[place]}, {title}", play, kind, metrics, who,
                       stage=STAGES[place], feels_distance=feels_distance and place == HOST)

    for name, sizes in (("short", SHORT), ("long", LONG)):
        yield measure(name, "NetPIPE", "netpipe",
                      {size: size_name(size) + ", µs" for size in SIZES if size in sizes},
                      feels_distance=sizes is SHORT)
    yield measure("calls", "calls", "calls",
                  {word: title + ", µs" for word, (title, _) in CALLS.items()}, feels_distance=True)
    yield measure("features", "features", "calls",
                  {word: title + ", µs" for word, (title, *_) in FEATURES.items()},
                  feels_distance=True)
    yield measure("lammps", "LAMMPS", "lmp", {"s": "s"}, (OURS, *OPEN_MPI))
    yield measure("hpl", "HPL", "hpcc", {"s": "s"}, (OURS, *OPEN_MPI))
    yield measure("start", "start and end", "start", {"ms": "ms"},
                  (OURS, *MPIS, *[FLOOR] * (place == HOSTS)))
    if place == HOSTS:
        yield measure("cipher", "the cipher alone", "cipher", {MIB: "1 MiB, µs"}, (OURS,))


def goals_at(place: str) -> Iterator[Goal]:
    """Between hosts, Open MPI's time for more than 4 KiB is taken together with the cipher's."""
    def goal(title: str, name: str, metric: Any, limits: tuple[float, float], unit: str = "µs",
             is_long: bool = False) -> Goal:
        return Goal(title, f"mpi_{name}_{place}", metric, limits[place == HOSTS], OPEN_MPI, unit,
                    plus=CIPHER if is_long and place == HOSTS else None)

    yield goal("NetPIPE, up to 4 KiB", "short", SHORT, (0.9, 1.1))
    yield goal("NetPIPE, from there to 8 MiB", "long", LONG, (1.1, 1.1), is_long=True)
    for word, (title, sizes) in CALLS.items():
        yield goal(title, "calls", word, (1, 1.1), is_long=sizes[0] in LONG)
    for word, (title, on_host, between) in FEATURES.items():
        yield Goal(title, f"mpi_features_{place}", word, between if place == HOSTS else on_host,
                   MPIS if title.startswith("window") else OPEN_MPI, "µs")
    yield goal("LAMMPS, 4,000 atoms", "lammps", "s", (1.03, 1.1), "s")
    yield goal("HPL from hpcc", "hpl", "s", (1.03, 1.1), "s")
    yield goal("start and end of a trivial program", "start", "ms", (0.3, 0.5), "ms")


def topic_at(place: str) -> Topic:
    """Each goal is followed by the same row beside MPICH, if that has a build of the program."""
    measures, rows = list(measures_at(place)), []
    for goal in goals_at(place):
        rows.append(goal)
        if any(measure.key == goal.key and MPICH in measure.who for measure in measures):
            rows.append(Goal("  beside MPICH", goal.key, goal.metric, None, (MPICH,), goal.unit))
    return Topic("mpi_" + place, STAGES[place] + ": the same binary under `pvm mpirun`", measures,
                 rows)


TOPICS = topic_at(HOST), topic_at(HOSTS)
OVERLAP = Topic(
    "mpi_overlap", GIGABIT + ": communication while the program computes",
    [Measure("mpi_computing", GIGABIT + ", beside computation", play, "overlap",
             {word: title + ", ms" for word, (title, _) in OVERLAPS.items()}, (OURS, *MPIS),
             stage=GIGABIT)],
    [Goal(title, "mpi_computing", word, limit, MPIS, "ms")
     for word, (title, limit) in OVERLAPS.items()])
