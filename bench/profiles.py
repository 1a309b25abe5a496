#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows where the processor time goes in the measures that lie at their floor, or in kernels.

It runs each one under perf, for us and for the floor or Open MPI. Sampling Linux takes root, or
kernel.perf_event_paranoid of at most 1.
"""
# mypy: allow-untyped-calls
import argparse
import collections
import dataclasses
import os
import pathlib
import re
import sys
import tempfile
from typing import Any, Mapping, NamedTuple, Sequence

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import contestants  # noqa: E402
import kernels  # noqa: E402
import measures  # noqa: E402
import page  # noqa: E402
import pvmtest  # type: ignore  # noqa: E402
from goals import FLOOR, OPEN_MPI, OURS  # noqa: E402


class Case(NamedTuple):
    key: str
    metric: str
    scale: Mapping[str, Any]
    window: tuple[float, float] = (0.4, 0.9)  # of the samples; it leaves out start and end
    peer: str = FLOOR


CASES = {
    "direct stream": Case("net_direct", "stream", {"net_ms": 2000}),
    "direct, 8 B": Case("net_direct", "small", {"net_ms": 2000}),
    "1,000 spawns": Case("answer1000", "ms", {}, (0, 1)),
    "reductions and barriers of 1,000": Case("grow_tasks", "later_reduce", {}),
}
USUAL = list(CASES)
CASES.update({measure.key: Case(measure.key, "us", {"kernel_ms": 2000},
                                peer=FLOOR if measure.floor else OPEN_MPI[0])
              for measure in (*kernels.TIMES.measures, *kernels.CORES.measures)
              if "us" in measure.metrics})
PROGRAMS = "floor_tasks,growth,kernels,network,pvmd,spawner,tcp"
OUR_CODE = "our other code"
# A sample "function (file)" counts for the first column that matches.
COLUMNS = {
    "kernel": r"\[kernel|\[vdso",
    "loader": r"/ld-",
    "C library": r"/libc\.",
    "cipher": r"/libg?crypt",
    "our polling": r"^(fast_p?recv|busy_wait|poll_spinning|pairs_have_input|stream_has_in)",
    OUR_CODE: r"/libg?pvm3|/pvmd|/libuv",
    "MPI": r"/libmpi|/libopen-|/mca_|/libevent",
    "program": r"",
}


def play(build: pathlib.Path, title: str, who: str) -> None:
    case = CASES[title]
    measure = next(one for one in measures.MEASURES if one.key == case.key)
    with tempfile.TemporaryDirectory(prefix="pvmbench-") as work:
        player = next(p for p in contestants.make(build, pathlib.Path(work)) if p.name == who)
        with player.keeping:
            player.play(dataclasses.replace(measure, metrics={case.metric: ""}),
                        {**measures.FULL, **case.scale})


def record(build: pathlib.Path, title: str, who: str) -> list[str]:
    with tempfile.TemporaryDirectory(prefix="pvmbench-") as work:
        data = os.path.join(work, "samples")
        contestants.run(["perf", "record", "-q", "-N", "-e", "cpu-clock", "-o", data,
                         sys.executable, __file__, str(build), "--play", title, who],
                        env=dict(os.environ, BENCH_REDUCTIONS="800"))
        lines = contestants.run(["perf", "script", "-i", data, "--comms", PROGRAMS,
                                 "-F", "ip,sym,dso"]).splitlines()
    begin, end = (int(part * len(lines)) for part in CASES[title].window)
    return [line.split(maxsplit=1)[1] for line in lines[begin:end]]


def shares(samples: Sequence[str]) -> list[str]:
    """Returns the percentage of each column, and the largest function of OUR_CODE."""
    columns: dict[str, list[str]] = {name: [] for name in COLUMNS}
    for sample in samples:
        column = next(name for name, pattern in COLUMNS.items() if re.search(pattern, sample))
        columns[column].append(re.split(r"[ .]", sample)[0])
    named = collections.Counter(name for name in columns[OUR_CODE] if name != "[unknown]")
    return [*(f"{100 * len(found) / len(samples):.0f}" for found in columns.values()),
            "".join(f"`{name}` {100 * count / len(samples):.1f}"
                    for name, count in named.most_common(1))]


def main() -> None:
    parser = argparse.ArgumentParser(prog="bench/profiles.py", description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build directory")
    parser.add_argument("kernels", nargs="*", metavar="KERNEL@LAYOUT", help="see bench/kernels.py")
    parser.add_argument("--play", nargs=2, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := set(options.kernels) - set(CASES):
        parser.error(f"no kernel {', '.join(unknown)}; `bench/run --help` lists them")
    pvmtest.end_on_signals()
    if options.play:
        play(options.build, *options.play)
        return
    contestants.need("perf")
    conditions = page.conditions()
    rows = [["% of processor time", *COLUMNS, "largest of our other code"]]
    for title in options.kernels or USUAL:
        rows.append([title, *shares(record(options.build, title, OURS))])
        peer = CASES[title].peer
        rows.append(["  " + peer, *shares(record(options.build, title, peer))])
    print(page.describe(conditions), *page.text_table(rows), sep="\n")


if __name__ == "__main__":
    try:
        main()
    except contestants.Failed as failure:
        sys.exit(f"bench/profiles.py: {failure}; it needs what `make bench` needs, and perf")
