#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures `pvm run` beside GNU parallel and xargs, with --pipe, or with a million jobs."""
import argparse
import contextlib
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator

import page

SLOTS = str(len(os.sched_getaffinity(0)))
ROUNDS, STARTS, MILLION = 3, 9, 1_000_000
WATCHED, LOOK_S = "pvm run, watched", 0.25  # the page of `pvm web` asks at most so often
ONCE = "pvm run, 4 local hosts", "GNU parallel"
PIPE_LINE, PIPE_COPIES = b"x" * 49 + b"\n", 20


def rate(command: list[str], jobs: int) -> float:
    inputs = b"".join(b"%d\n" % number for number in range(jobs))
    start = time.monotonic()
    subprocess.run([*command, "/bin/true"], input=inputs, check=True)
    return jobs / (time.monotonic() - start)


@contextlib.contextmanager
def watching(pvm: str, name: str) -> Iterator[None]:
    """Meanwhile asks the run for its whole report, again and again."""
    over, statuses = threading.Event(), []

    def look() -> None:
        while not over.wait(LOOK_S):
            statuses.append(subprocess.call([pvm, "runs", name, "--json"],
                                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))

    viewer = threading.Thread(target=look)
    viewer.start()
    try:
        yield
    finally:
        over.set()
        viewer.join()
    if len(statuses) > 2 and all(statuses):
        raise SystemExit(f"`pvm runs` never saw {name}")


def first_job_ms(command: list[str]) -> float:
    """Returns the median time from the command until its first job reads the clock."""
    times = []
    for _ in range(STARTS):
        start = time.time()
        times.append(float(subprocess.check_output([*command, "date"], input=b"+%s.%N\n")) - start)
    return statistics.median(times) * 1000


def commands(pvm: str) -> dict[str, list[str]]:
    return {"pvm run": [pvm, "run", "--quiet", "-j", SLOTS],
            WATCHED: [pvm, "run", "--quiet", "-j", SLOTS],
            "xargs -P": ["xargs", "-n1", "-P", SLOTS],
            "pvm run, 4 local hosts": [pvm, "run", "--quiet", "-S", "local:3"],
            "GNU parallel": ["parallel", "-j", SLOTS]}


def compare(pvm: str, jobs: int) -> list[list[str]]:
    contestants = {name: (command, 1 if name in ONCE else ROUNDS)
                   for name, command in commands(pvm).items()}
    if not shutil.which("parallel"):
        del contestants["GNU parallel"]
        print("GNU parallel is left out: it is not installed (Debian: parallel)")
    rates: dict[str, list[float]] = {name: [] for name in contestants}
    for turn in range(ROUNDS):
        for name, (command, rounds) in contestants.items():
            if turn < rounds:
                with watching(pvm, "true") if name == WATCHED else contextlib.nullcontext():
                    rates[name].append(rate(command, jobs))
    medians = {name: statistics.median(values) for name, values in rates.items()}
    return [[f"{jobs:,} × /bin/true", "jobs/s", "pvm run ÷ this", "first job, ms"]] + [
        [name, f"{medians[name]:,.0f}", f"{medians['pvm run'] / medians[name]:.2f}",
         f"{first_job_ms(command):.0f}"] for name, (command, _) in contestants.items()]


def pipe_rate(command: list[str], path: str) -> float:
    """Returns the MB a second that go from `cat` through blocks of 1 MiB into `wc -l`."""
    start = time.monotonic()
    with subprocess.Popen(["cat", *[path] * PIPE_COPIES], stdout=subprocess.PIPE) as source:
        counts = subprocess.check_output([*command, "-j", SLOTS, "--pipe", "wc", "-l"],
                                         stdin=source.stdout)
    seconds = time.monotonic() - start
    if sum(map(int, counts.split())) != PIPE_COPIES * os.path.getsize(path) // len(PIPE_LINE):
        raise SystemExit(f"{command[0]} lost lines")
    return PIPE_COPIES * os.path.getsize(path) / seconds / 1e6


def write_lines(folder: str, megabytes: int) -> str:
    path = pathlib.Path(folder, "lines")
    path.write_bytes(PIPE_LINE * (megabytes * 1_000_000 // PIPE_COPIES // len(PIPE_LINE)))
    return str(path)


def compare_pipes(pvm: str, folder: str, megabytes: int) -> list[list[str]]:
    path = write_lines(folder, megabytes)
    contestants = {"pvm run": [pvm, "run", "--quiet"]}
    if shutil.which("parallel"):
        contestants["GNU parallel"] = ["parallel"]
    rounds = [[pipe_rate(command, path) for command in contestants.values()]
              for _ in range(ROUNDS)]
    medians = [statistics.median(rates) for rates in zip(*rounds)]
    return [[f"{megabytes:,} MB to --pipe wc -l", "MB/s", "pvm run ÷ this"]] + [
        [name, f"{median:,.0f}", f"{medians[0] / median:.2f}"]
        for name, median in zip(contestants, medians)]


def memory_kib(folder: str) -> int:
    """Sums the resident memory of the run's processes and of its daemon."""
    total = 0
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            found = re.match(r"(?s)Name:\tpvm.*VmRSS:\s*(\d+)", (process / "status").read_text())
            if found and folder.encode() in (process / "environ").read_bytes():
                total += int(found[1])
    return total


def million(pvm: str, folder: str) -> list[list[str]]:
    program = folder + "/nothing"
    subprocess.run(["cc", "-O2", "-static", "-nostartfiles", "-xc", "-", "-o", program], check=True,
                   input=b"#include <unistd.h>\nvoid _start(void) { _exit(0); }")
    rows = [["jobs done", "seconds", "jobs/s", "memory of all processes, KiB"]]
    start = time.monotonic()
    with subprocess.Popen(["seq", str(MILLION)], stdout=subprocess.PIPE) as inputs, \
            subprocess.Popen([pvm, "run", "--quiet", "--log", "-", program], stdin=inputs.stdout,
                             stdout=subprocess.PIPE) as run:
        for done, _ in enumerate(run.stdout or ()):
            if done in (10_000, 100_000, 500_000, 990_000, MILLION):
                seconds = time.monotonic() - start
                # The least of three: a job that is just starting shows its worker's memory.
                memory = f"{min(memory_kib(folder) for _ in range(3)):,}" if done < MILLION else ""
                rows.append([f"{done:,}", f"{seconds:.0f}", f"{done / seconds:,.0f}", memory])
    if run.returncode != 0 or done != MILLION:
        raise SystemExit(f"pvm run ended with {run.returncode} after {done} jobs")
    return rows


@contextlib.contextmanager
def private_folder() -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="pvm-jobs-") as folder:
        os.environ.update(HOME=folder, PVM_TMP=folder, PVM_ALLOW_ROOT="1", PVMSOCK="")
        yield folder


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--jobs", type=int, default=10_000, help="how many in the comparison")
    parser.add_argument("--million", action="store_true", help="takes minutes")
    parser.add_argument("--pipe", type=int, nargs="?", const=2000, metavar="MB",
                        help="compare the bytes a second of --pipe")
    arguments = parser.parse_args()
    pvm = str(arguments.build.resolve() / "stage/bin/pvm")
    conditions = page.conditions()
    with private_folder() as folder:
        if arguments.million:
            rows = million(pvm, folder)
        elif arguments.pipe:
            rows = compare_pipes(pvm, folder, arguments.pipe)
        else:
            rows = compare(pvm, arguments.jobs)
    print(page.describe(conditions), *page.text_table(rows), sep="\n")


if __name__ == "__main__":
    main()
