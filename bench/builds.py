#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Ping-pong, and kernels, with several builds in turns.

Prints the median time of one way or one step in microseconds, and the median ratio to the first
build. A build is a build folder, or the prefix of an installation.

    bench/builds.py build build/generic
    bench/builds.py /usr/local build --only cg@4 transpose@4
"""
# mypy: allow-untyped-calls
import argparse
import contextlib
import functools
import pathlib
import statistics
import sys
import tempfile
from typing import Any, Callable, Sequence

sys.dont_write_bytecode = True
import contestants  # noqa: E402
import kernels  # noqa: E402
import measures  # noqa: E402
import steps  # noqa: E402
import pvmtest  # type: ignore  # noqa: E402
from goals import OURS  # noqa: E402

DIRECT = {"BENCH_DIRECT": "1", "BENCH_ELSEWHERE": "1"}
ROWS: list[tuple[str, int, dict[str, str]]] = [
    ("8 B in a host", 8, {}), ("1 MiB in a host", 1 << 20, {}),
    ("8 B, direct route", 8, DIRECT), ("1 MiB, direct route", 1 << 20, DIRECT)]


def build_at(folder: str) -> Any:
    build = pvmtest.Build(folder)
    if not build.stage.exists():
        build.bin, build.lib = build.folder / "bin", build.folder / "lib"
        build.pvmd, build.pvm = build.bin / "pvmd", build.bin / "pvm"
    if build.missing():
        raise argparse.ArgumentTypeError(f"{folder}: {build.missing()}")
    return build


def ping(size: int, environment: dict[str, str], ms: int, player: Any) -> float:
    with pvmtest.Machine(player.build, environment) as machine:
        machine.start()
        if environment:
            machine.add("local")
        command = [player.program("network", "world_pvm.c"), "ping", 2, size, ms, "bound"]
        return float(player.task(machine, command)["us"])


def compare(title: str, plays: Sequence[Callable[[], float]], count: int) -> None:
    turns = []
    for number in range(count):
        way = -1 if number % 2 else 1
        turns.append([play() for play in plays[::way]][::way])
    cells = [(statistics.median(turn[i] for turn in turns),
              statistics.median(turn[i] / turn[0] for turn in turns)) for i in range(len(plays))]
    print(f"{title:20}", *(f"{us:9.2f} ({ratio:.2f})" for us, ratio in cells), flush=True)


def compare_kernel(key: str, players: Sequence[Any], turns: int) -> None:
    def step(job: steps.Job) -> float:
        return kernels.burst(job, kernel, measures.FULL)["us"]

    kernel, layout = kernels.parts(key)
    with contextlib.ExitStack() as stack:
        jobs = [stack.enter_context(steps.job(player, layout)) for player in players]
        compare(key, [functools.partial(step, job) for job in jobs],
                turns * measures.FULL["bursts"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("builds", nargs="+", type=build_at, metavar="BUILD")
    parser.add_argument("--turns", type=int, default=7)
    parser.add_argument("--ms", type=int, default=200, help="of one ping-pong")
    parser.add_argument("--only", nargs="+", metavar="KERNEL@LAYOUT", help="see bench/kernels.py")
    options = parser.parse_args()
    pvmtest.end_on_signals()
    with tempfile.TemporaryDirectory() as folder:
        players = [contestants.Ours(OURS, pathlib.Path(tempfile.mkdtemp(dir=folder)), build)
                   for build in options.builds]
        for title, size, environment in [] if options.only else ROWS:
            compare(title, [functools.partial(ping, size, environment, options.ms, player)
                            for player in players], options.turns)
        for key in options.only or [kernel + "@host" for kernel in kernels.PROGRAMS]:
            compare_kernel(key, players, options.turns)


if __name__ == "__main__":
    try:
        main()
    except contestants.Failed as failure:
        sys.exit(f"bench/builds.py: {failure}")
