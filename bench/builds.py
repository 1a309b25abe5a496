#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Ping-pong with several builds in turns, such as the Linux one and the generic one. Prints the
median time of one way in microseconds, and its ratio to that of the first build.

    bench/builds.py build build/generic
"""
import argparse
import importlib
import pathlib
import statistics
import subprocess
import sys
import tempfile
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "tests" / "lib"))
pvmtest: Any = importlib.import_module("pvmtest")  # it has no types

DIRECT = {"BENCH_DIRECT": "1", "BENCH_ELSEWHERE": "1"}
ROWS: list[tuple[str, int, dict[str, str]]] = [
    ("8 B in a host", 8, {}), ("1 MiB in a host", 1 << 20, {}),
    ("8 B, direct route", 8, DIRECT), ("1 MiB, direct route", 1 << 20, DIRECT)]


def compile_network(build: Any, program: pathlib.Path) -> None:
    """One program serves all builds, since each machine names its own libraries."""
    subprocess.run(["cc", "-O2", "-D_GNU_SOURCE", "-I", build.include, "-o", program,
                    HERE / "network.c", HERE / "world_pvm.c", "-L", build.lib, "-lgpvm3",
                    "-lpvm3"], check=True)


def measure(build: Any, command: list[object], environment: dict[str, str]) -> float:
    with pvmtest.Machine(build, environment) as machine:
        machine.start()
        if environment:
            machine.add("local")
        outcome = machine.run(command)
        if outcome.status:
            sys.exit(str(outcome))
        return float(outcome.out.split()[1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("builds", nargs="+", type=pvmtest.Build, metavar="BUILD")
    parser.add_argument("--turns", type=int, default=7)
    parser.add_argument("--ms", type=int, default=300, help="of one measurement")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        program = pathlib.Path(folder, "network")
        compile_network(options.builds[0], program)
        for title, size, environment in ROWS:
            command = [program, "ping", 2, size, options.ms, "bound"]
            turns = [[measure(build, command, environment) for build in options.builds]
                     for _ in range(options.turns)]
            medians = [statistics.median(times_us) for times_us in zip(*turns)]
            print(f"{title:20}", *(f"{us:9.2f} ({us / medians[0]:.2f})" for us in medians))


if __name__ == "__main__":
    main()
