# SPDX-License-Identifier: BSD-3-Clause
"""Chooses the figures that the manual shows to users, and writes all of them from one run.

    bench/run build --page          # measures and prints them, among many more
    bench/run build --write-docs    # the same, and writes them to docs/performance.md and README.md
    bench/run build --only mpi_host mpi_hosts --write-docs    # the tables of MPI programs

A row is a Goal without a limit. No other code writes figures, so each table has one commit.
Some rows need Ray or Dask, in the Python that pools.py uses.
"""
import dataclasses
import pathlib
from typing import Any, Callable, Iterator, Mapping, Optional, Sequence, Union

import goals
import kernels
import measures
import outside
import page
import plot
import pools
import report
import same_binary
from goals import FLOOR, KIB, MIB, MPIS, OPEN_MPI, Base, Goal, Samples
from report import Results, number

ROUNDS = 3
LOAD_MAX = 1
COMMAND = "bench/run build --write-docs"
MPI_TOPICS = [topic.key for topic in same_binary.TOPICS]
MPI_COMMAND = f"bench/run build --only {' '.join(MPI_TOPICS)} --write-docs"
# In the place of measures.FULL, so that the run takes minutes.
SCALE = {"vector_steps": 2, "replays": 2, "net_ms": 150, "variants": "alone",
         "netpipe": ((1, 3072, 2000), (4096, 192 * KIB, 100), (256 * KIB, 8 * MIB, 8))}
PEER_NAMES = {FLOOR: "plain TCP"}
# The unit of a row that shows only its ratio, because another row has the figure.
MULTIPLE = "×"
CROWDED = "†"
CROWDED_NOTE = (f"{CROWDED} The tasks or hosts outnumber the cores, so this time says little about "
                "a cluster. MPI may suffer more, because it polls while it waits.")
COUNT_UNITS = ("packets", "B")
# The tasks or hosts of each measure that has more than two and is no kernel.
TASKS = {"both16": 16, "job": 50, "full_pool": 4096, "grow_hosts": 60, "batch": 3}


def row(title: str, key: str, metric: str, against: Union[Base, Sequence[str]] = (),
        unit: str = "µs") -> Goal:
    return Goal(title, key, metric, None, against, unit, at_least=unit.endswith("/s"))


def beside(title: str, key: str, metric: str, peer: str, peer_metric: str, unit: str) -> Goal:
    """For a measure of outside.py."""
    return row(title, key, metric, Base(key, peer, peer_metric), unit)


def in_python(title: str, figure: str, peer: str, unit: str) -> Goal:
    return beside(title, "python", "pvm " + figure, peer, f"{peer} {figure}", unit)


def in_batch(title: str, figure: str) -> Goal:
    ours, peer = (f"{who} {figure}" for who in ("pvm", "srun, Open MPI"))
    return beside(title, "batch", ours, "srun with Open MPI", peer, "s")


SMALL = row("8 B from one process to another, in shared memory", "psend", "p50_us", MPIS)
JOBS = [beside("empty jobs with `pvm run`", "short_jobs", "ours", "GNU parallel", "parallel",
               "jobs/s"),
        beside("their rate, relative to xargs", "short_jobs", "ours", "xargs", "xargs", MULTIPLE)]
CALLS = in_python("empty calls in a Python pool", "rate", "ProcessPool", "calls/s")
FUTURES = [row("5,000 empty Python calls, sent one by one", "pool_host", "submits", pools.PEERS,
               "s"),
           row("32 arrays of 32 MiB, added in a tree", "pool_host", "tree", pools.PEERS, "s")]
SOLVERS = [row("a step of conjugate gradients on 8 hosts, with the calls of PVM 3.4 alone",
               "oldcg@8", "us", OPEN_MPI),
           row("the same, with the hosts 1 ms apart", "oldcg@8far", "us", OPEN_MPI),
           row("the same, 1 ms apart, with `pvm_allreduce`", "cg@8far", "us", OPEN_MPI)]
TEAM = row("a step of conjugate gradients, for a team on 4 hosts with 16 tasks each", "cg@4x16",
           "us", OPEN_MPI)
TEAM_COUNTS = [
    row("a sum of 24 B, for 4 hosts with 16 tasks each", "sum24@4x16counted", "all_packets", MPIS,
        "packets"),
    row("their alltoall of 8 B", "alltoall@4x16counted", "all_packets", MPIS, "packets"),
    row("their broadcast of 256 KiB, on the busiest link", "broadcast@4x16counted", "bytes", MPIS,
        "B")]
LONG_SUM = row("a sum of 1 MiB on 4 hosts with fast links, which only PVM encrypts", "vector@4",
               "us", OPEN_MPI)
START = row("starting and ending a program of 50 processes", "job", "ms", OPEN_MPI, "ms")
HOSTS = row("adding 60 hosts, all on this computer", "grow_hosts", "ms", unit="ms")
DIRECT = [row("8 B on a direct route", "net_direct", "small", (FLOOR,)),
          row("a stream on a direct route", "net_direct", "stream", (FLOOR,), "MB/s")]

Table = Mapping[str, Sequence[Goal]]  # by heading

SURVEY: Table = {
    "Many jobs": (
        *JOBS,
        beside("their rate while `pvm runs` watches", "short_jobs", "watched", "unwatched", "ours",
               MULTIPLE),
        beside("lines through `--pipe wc -l`", "short_jobs", "pipe", "GNU parallel",
               "parallel pipe", "MB/s")),
    "Python": (
        CALLS,
        in_python("one call and its result", "one", "ProcessPool", "µs"),
        in_python("a call that returns its array of 100 MB", "array", "ProcessPool", "ms"),
        in_python("an array of 1 MB there and back", "array 1 MB", "mpi4py", "µs"),
        *FUTURES,
        row("a chain of 1,000 futures", "pool_host", "chain", pools.PEERS, "s"),
        row("2,000 calls of an actor", "pool_host", "actor", pools.PEERS, "s")),
    "One computer": (
        SMALL,
        row("the same with 1 MiB", "psend1", "us", MPIS),
        row("a barrier of 16 tasks", "both16", "meet", OPEN_MPI),
        row("a step of conjugate gradients, 4 tasks, with the calls of PVM 3.4 alone", "oldcg@host",
            "us", OPEN_MPI),
        row("the same with `pvm_allreduce`", "cg@host", "us", OPEN_MPI)),
    "Between hosts": (
        *DIRECT,
        beside("a stream with a round trip of 20 ms", "long_lines", "ours default20", "plain TCP",
               "peer default20", "MB/s"),
        beside("the same where only ssh passes", "long_lines", "ours ssh20", "`ssh cat`",
               "peer ssh20", "MB/s"),
        row("a barrier of 8 hosts", "barrier@8", "us", OPEN_MPI),
        row("a sum of 1 MiB with `pvm_allreduce`, for 8 hosts at 100 Mbit/s", "vector@8slow", "us",
            OPEN_MPI),
        LONG_SUM, *SOLVERS,
        row("the same, at the busiest host", "cg@8far", "packets", OPEN_MPI, "packets")),
    "Hosts with many cores": (
        row("8 B between two members of a team, in a host", "ping@1x2", "us", MPIS),
        TEAM, *TEAM_COUNTS),
    "Starting": (
        START,
        row("4,096 tasks on 64 compute nodes, all on this computer", "full_pool", "spawn",
            unit="s"),
        row("adding a host that only ssh reaches", "long_lines", "add", unit="s"),
        HOSTS),
    "Under Slurm": (
        beside("200 MB through standard input and output", "streams", "ours", "srun", "srun",
               "MB/s"),
        in_batch("a batch job, until the first message", "first"),
        in_batch("the whole job", "whole"), in_batch("lost with a node", "lost")),
}
# The manual shows a few rows of the survey. Keep the worst losses among them.
PERFORMANCE: Table = {"Many jobs": (JOBS[0],), "Python": (CALLS,), "One computer": (SMALL,),
                      "Between hosts": (*DIRECT, LONG_SUM, SOLVERS[0]), "Starting": (START,)}
# README shows at most five rows, rounded to two digits. Each title must make sense on its own.
HEADLINES: Table = {"": (JOBS[0], CALLS)}
MPI_PLACES = dict(zip(("one host", "two hosts"), same_binary.TOPICS))
MPI_TITLES = {
    "one host": ("allreduce of 8 B", "LAMMPS, 4,000 atoms", "start and end of a trivial program"),
    "two hosts": ("broadcast of 1 MiB", "allreduce of 1 MiB", "LAMMPS, 4,000 atoms")}
MPI_HEADLINES = (("allreduce of 8 B", "one host"), ("allreduce of 1 MiB", "two hosts"),
                 ("start and end of a trivial program", "one host"))
# By file and section.
TABLES: dict[tuple[str, str], Table] = {
    ("docs/performance.md", "figures"): PERFORMANCE,
    ("README.md", "figures"): HEADLINES,
}
SIZES = row("NetPIPE", "netpipe", "4096", MPIS)
PROGRAMS: Table = {
    kernels.LAYOUTS[place].title: [
        row(kernels.KERNELS[kernel].title, f"{kernel}@{place}", "us", OPEN_MPI)
        for kernel in ("oldcg", "cg", "oldsum", "halo", "halobarrier", "oldtranspose", "farm")]
    for place in ("host", "8", "8slow", "8far")}

ROWS = [SIZES, *(goal for table in (SURVEY, PROGRAMS) for rows in table.values()
                 for goal in rows)]
# The floors are for goals. Here they run only as the peer of a row.
MEASURES = [dataclasses.replace(measure, floor="")
            for measure in (*measures.MEASURES, *outside.MEASURES)
            if any(measure.key in goal.keys() for goal in ROWS)]


# ---- the text ----

def result_of(goal: Goal, samples: Samples) -> Optional[goals.Result]:
    """Returns None if a figure of the row is missing."""
    result = goals.judge(goal, samples)
    return result if result and result.judged is not None else None


def rounded(value: float, unit: str) -> str:
    """Formats a figure with two significant digits."""
    return number(float(f"{value:.2g}"), unit)


def cells(goal: Goal, samples: Samples, show: Callable[[float, str], str] = number) -> list[str]:
    """The better of two figures is bold, if it was the better one in each of several rounds."""
    result = result_of(goal, samples)
    if not result:
        return [goal.title, "not measured", "", "", ""]
    ours = show(result.ours, goal.unit)
    if not result.other:
        return [goal.title, ours, "", "", ""]
    figure, name = result.other
    ratio, other = result.ours / figure, show(figure, goal.unit)
    if goal.unit == MULTIPLE:
        return [goal.title, f"{report.ratio(ratio)} {MULTIPLE}", name, report.ratio(ratio),
                report.spread(result)]
    if result.spread and not result.spread[0] <= 1 <= result.spread[1]:
        is_ours = (ratio > 1) == goal.at_least
        ours, other = (f"**{ours}**", other) if is_ours else (ours, f"**{other}**")
    return [goal.title, ours, f"{other}, {PEER_NAMES.get(name, name)}",
            report.ratio(ratio), report.spread(result)]


def is_crowded(goal: Goal, cores: int) -> bool:
    """Tells whether the row times more tasks than there are cores."""
    if goal.unit in COUNT_UNITS:
        return False
    if "@" in goal.key:
        _, layout = kernels.parts(goal.key)
        return layout.hosts * layout.each > cores
    return TASKS.get(goal.key, 2) > cores


def rows_of(table: Table, results: Results) -> Iterator[list[str]]:
    """Only the table with headings has the ratios."""
    columns = 3 if "" in table else 5
    show: Callable[[float, str], str] = number
    if table is HEADLINES:
        show = rounded
    yield ["", "PVM", "compared with", "ratio", "spread"][:columns]
    for heading, rows in table.items():
        yield from [[heading]] if heading else []
        for goal in rows:
            title, *figures = cells(goal, results["samples"], show)[:columns]
            if is_crowded(goal, results["machine"]["cores"]):
                title += " " + CROWDED
            yield [title, *figures]


def crowded_note(lines: Sequence[str]) -> list[str]:
    return ["", CROWDED_NOTE] if any(CROWDED in line for line in lines) else []


def text(results: Results) -> str:
    lines = [page.describe(results)]
    for table in (SURVEY, PROGRAMS):
        lines += ["", *page.text_table([[cell.replace("**", "") for cell in one]
                                        for one in rows_of(table, results)])]
    lines += crowded_note(lines)
    return "\n".join([*lines, *("- " + note for note in results["notes"])])


def plots(results: Results) -> dict[str, tuple[str, str]]:
    """Returns the description and the SVG of each file in docs."""
    ratios = {heading: {goal.title: (result.judged, result.spread) for goal in rows
                        if (result := result_of(goal, results["samples"]))}
              for heading, rows in PROGRAMS.items()}
    title = "Whole programs: time of a step with PVM, divided by that with Open MPI"
    return {"performance.svg": ("NetPIPE: time against size", report.sizes_plot(results)),
            "performance-programs.svg": (title, plot.draw_ratios(title, ratios))}


# ---- the same MPI binary ----

def mpi_goal(title: str, place: str) -> Goal:
    return next(goal for goal in MPI_PLACES[place].goals if goal.title == title and goal.limit)


def mpi_row(goal: Goal, samples: Samples, has_cipher: bool) -> list[str]:
    """The ratio is to Open MPI alone."""
    judged = result_of(goal, samples)
    if not judged:
        raise SystemExit(f"--write-docs: figures of {goal.key} are missing; see above")
    metric = judged.metric
    result = goals.judge_metric(dataclasses.replace(goal, plus=None), metric, samples)
    others = [samples[goal.key][metric].get(same_binary.MPICH, ())]
    if has_cipher:
        others.append(goals.series_of(same_binary.CIPHER, metric, samples))
    peer = result.other[0] if result.other else 0
    return [goal.title, number(result.ours, goal.unit), number(peer, goal.unit),
            report.ratio(result.ours / peer), report.spread(result),
            *(number(goals.median(series), goal.unit) if series else "" for series in others)]


def mpi_tables(samples: Samples) -> Iterator[str]:
    for place, titles in MPI_TITLES.items():
        rows = [mpi_goal(title, place) for title in titles]
        extra = ["cipher"] if any(goal.plus for goal in rows) else []
        yield ""
        yield from page.markdown_table([
            [place, "PVM", "Open MPI", "ratio", "spread", "MPICH", *extra],
            *(mpi_row(goal, samples, bool(extra)) for goal in rows)])


def mpi_headlines(samples: Samples) -> Iterator[list[str]]:
    yield ["the same MPI binary", "PVM", "compared with"]
    for title, place in MPI_HEADLINES:
        goal = mpi_goal(title, place)
        yield cells(dataclasses.replace(goal, title=f"{title} on {place}", plus=None), samples,
                    rounded)[:3]


# ---- writing ----

def check_conditions(conditions: Mapping[str, Any]) -> None:
    """Exits unless a run under page.conditions() may be published."""
    load, commit = conditions["machine"]["load"], conditions["commit"]
    if load > LOAD_MAX:
        raise SystemExit(f"--write-docs: the load is {load}, and figures need at most {LOAD_MAX}; "
                         "stop other work and wait a minute or two")
    if commit == "unknown" or commit.endswith("-dirty"):
        raise SystemExit(f"--write-docs: the source ({commit}) is no commit; commit it and build")


def write(results: Results, root: pathlib.Path = page.ROOT) -> None:
    """Writes all files or none."""
    check_conditions(results)
    samples = results["samples"]
    if not results.get("is_page") or results["quick"] or not results["is_whole"]:
        raise SystemExit(f"--write-docs: this is no whole run of `{COMMAND}`")
    if lacking := sorted({goal.key for goal in ROWS if not result_of(goal, samples)}):
        raise SystemExit(f"--write-docs: figures of {', '.join(lacking)} are missing; see above")
    pictures = plots(results)
    texts = {"docs/" + name: svg for name, (_, svg) in pictures.items()}
    for (name, section), table in TABLES.items():
        lines = page.markdown_table(list(rows_of(table, results)))
        lines += crowded_note(lines)
        if name != "README.md":  # it refers to the page
            lines[:0] = [f"`{COMMAND}`: {page.describe(results)}.", ""]
        if table is PERFORMANCE:
            lines += [f"\n![{title}]({file})" for file, (title, _) in pictures.items()]
        before = texts.get(name) or (root / name).read_text(encoding="utf-8")
        texts[name] = page.with_section(before, section, lines)
    for name, content in texts.items():
        (root / name).write_text(content, encoding="utf-8")


def write_mpi(results: Results, root: pathlib.Path = page.ROOT) -> None:
    """Writes the tables of MPI programs, and leaves all other figures as they are."""
    check_conditions(results)
    if results["quick"] or not results["is_whole"]:
        raise SystemExit(f"--write-docs: this is no whole run of `{MPI_COMMAND}`")
    sections = {
        "docs/performance.md": [
            f"`{MPI_COMMAND}`: {page.describe(results)}; {results['rounds']} rounds.",
            *mpi_tables(results["samples"])],
        "README.md": page.markdown_table(list(mpi_headlines(results["samples"])))}
    for name, lines in sections.items():
        before = (root / name).read_text(encoding="utf-8")
        (root / name).write_text(page.with_section(before, "mpi", lines), encoding="utf-8")
