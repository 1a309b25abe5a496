#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures compute nodes: `crowd` fills the local pool; `batch` runs one program as a Slurm job
under pvm and under srun with Open MPI; `streams` sends data through a task's standard input and
output under both. The last two need root."""
import argparse
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

import page

sys.path.insert(0, str(page.ROOT / "tests" / "lib"))
import mppbed  # type: ignore  # noqa: E402
import pvmtest  # type: ignore  # noqa: E402
import slurmbed  # type: ignore  # noqa: E402

SOURCE = page.ROOT / "bench" / "nodes.c"
TIMEOUT_S = 5  # after which both Slurm and PVM give up a silent node
SCRIPTS = {"pvm": ["#SBATCH -N3 --no-kill", "pvm ./with_pvm farm half"],
           "srun, Open MPI": ["#SBATCH -N3",
                              "srun --mpi=pmix --kill-on-bad-exit ./with_mpi farm half"]}
# A rank of Open MPI sometimes crashes at its start under srun, which spoils the trial.
TRIALS = {"pvm": 1, "srun, Open MPI": 4}


def values(text: str) -> dict[str, float]:
    return {name: float(value) for name, value in re.findall(r"^(\w+) ([\d.]+)$", text, re.M)}


def compile_pvm(build: Any, folder: pathlib.Path) -> pathlib.Path:
    subprocess.run(["cc", "-O2", f"-I{page.ROOT}/include", SOURCE, "-o", folder / "with_pvm",
                    f"-L{build.lib}", "-lgpvm3", "-lpvm3"], check=True)
    return folder / "with_pvm"


def crowd_seconds(build: Any, nodes: int) -> dict[str, float]:
    with pvmtest.Machine(build, mppbed.environment("local", size=nodes, node_tasks=64)) as machine:
        machine.start()
        outcome = machine.run([compile_pvm(build, machine.tmp), "crowd", nodes * 64], 300)
        if outcome.status:
            raise SystemExit(str(outcome))
        begin = time.monotonic()
        machine.run([build.pvm, "halt"], 60)
        machine.master.wait()
        return dict(values(outcome.out), halt=time.monotonic() - begin)


def crowd(build: Any, nodes: int) -> page.Rows:
    seconds = crowd_seconds(build, nodes)
    return [["seconds", *seconds],
            [f"{nodes} nodes, 64 tasks each", *(f"{value:.3f}" for value in seconds.values())]]


def submit(machine: Any, bed: Any, loses_node: bool) -> dict[str, float]:
    """Returns the seconds from sbatch to the first message and to the result. A job that fails is
    submitted again at once, which is sooner than Slurm would requeue it."""
    out, half = machine.tmp / "out", machine.tmp / "half"
    out.write_text("")
    half.unlink(missing_ok=True)
    begin = time.time()
    for _ in range(2):
        job = machine.run(["sbatch", "--parsable", "--no-requeue", "-o", out, "job.sh"]).out.strip()
        if loses_node:
            pvmtest.wait_until(half.exists, "half of the work is done", 60)
            nodes = bed.run(bed.first, "squeue", "-h", "-j", job, "-o", "%N").strip()
            bed.crash(bed.run(bed.first, "scontrol", "show", "hostnames", nodes).split()[-1])
            loses_node = False
        pvmtest.wait_until(lambda: not bed.jobs(), "the job ends", 120, 0.2)
        times = values(out.read_text())
        if "done" in times:
            return {name: at - begin for name, at in times.items()}
    raise pvmtest.Failure(out.read_text())


def batch_trial(build: Any, name: str) -> dict[str, float]:
    tempfile.tempdir = "/var/tmp"  # each node has a /tmp of its own
    with pvmtest.Machine(build, {"PVM_DEAD_AFTER": str(TIMEOUT_S)}) as machine, \
            slurmbed.Cluster("s0", ["n1", "n2", "n3", "n4"], [], shared=[machine.tmp],
                             timeout_s=TIMEOUT_S) as bed:
        machine.wrap = bed.enter(bed.first) + ["env", "-C", str(machine.tmp)]
        machine.env["PATH"] = f"{build.pvm.parent}:{os.environ['PATH']}"
        machine.env["OMPI_MCA_mpi_yield_when_idle"] = "1"  # the nodes share their cores
        compile_pvm(build, machine.tmp)
        subprocess.run(["mpicc.openmpi", "-O2", "-DWITH_MPI", SOURCE, "-o",
                        machine.tmp / "with_mpi"], check=True)
        lines = ["#!/bin/sh", *SCRIPTS[name]]
        (machine.tmp / "job.sh").write_text("\n".join(
            [*lines[:-1], "date '+script %s.%N'", lines[-1], ""]))
        calm, hurt = submit(machine, bed, False), submit(machine, bed, True)
    return {"first": calm["first"] - calm["script"], "whole": calm["done"] - calm["script"],
            "lost": hurt["done"] - calm["done"]}


def batch_seconds(build: Any, name: str) -> dict[str, float]:
    """Returns the figures of the first trial that succeeds. Each trial has a new cluster."""
    reason = slurmbed.reason_not() if shutil.which("mpicc.openmpi") else "Open MPI is not installed"
    if reason:
        raise SystemExit(f"batch: {reason}")
    for _ in range(TRIALS[name]):
        try:
            return batch_trial(build, name)
        except pvmtest.Failure as failure:
            print(f"batch, {name}: {failure}", file=sys.stderr)
    raise SystemExit(f"batch: no trial of {name} succeeded")


def batch(build: Any) -> page.Rows:
    return [["", "first message, s", "whole run, s", "lost with a node, s"],
            *([name, *(f"{value:.2f}" for value in batch_seconds(build, name).values())]
              for name in SCRIPTS)]


def stream_rate(machine: Any, launcher: str, megabytes: int) -> float:
    """MB/s through cat on a compute node, whose output must have the checksum of its input."""
    data = machine.tmp / "data"
    script = f"date +%s.%N; {launcher} cat <{data} | cksum; date +%s.%N; cksum <{data}"
    outcome = machine.run(["salloc", "-Q", "-N2", "sh", "-c", script], 900)
    lines = outcome.out.splitlines()
    if len(lines) != 4 or lines[1] != lines[3]:
        raise SystemExit(str(outcome))
    return megabytes / (float(lines[2]) - float(lines[0]))


def stream_rates(build: Any, megabytes: int) -> list[float]:
    """Returns ours and that of srun."""
    if slurmbed.reason_not():
        raise SystemExit(f"streams: {slurmbed.reason_not()}")
    tempfile.tempdir = "/var/tmp"
    with pvmtest.Machine(build) as machine, \
            slurmbed.Cluster("s0", ["n1", "n2"], [], shared=[machine.tmp]) as bed:
        machine.wrap = bed.enter(bed.first) + ["env", "-C", str(machine.tmp)]
        with open(machine.tmp / "data", "wb") as data:
            for _ in range(megabytes):
                data.write(os.urandom(10**6))
        return [stream_rate(machine, launcher, megabytes)
                for launcher in (f"{build.pvm} -np 1", "srun -N1 -n1")]


def streams(build: Any, megabytes: int) -> page.Rows:
    ours, theirs = stream_rates(build, megabytes)
    return [["", "pvm, MB/s", "srun, MB/s", "ratio", "goal"],
            [f"{megabytes:,} MB through standard input and output", f"{ours:.0f}", f"{theirs:.0f}",
             f"{ours / theirs:.2f}", "≥ 0.5"]]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build")
    parser.add_argument("topic", choices=["crowd", "batch", "streams"])
    parser.add_argument("--nodes", type=int, default=64, help="of the crowd")
    parser.add_argument("--megabytes", type=int, default=1000, help="of the streams")
    options = parser.parse_args()
    pvmtest.end_on_signals()
    build, conditions = pvmtest.Build(options.build), page.conditions()
    rows = (crowd(build, options.nodes) if options.topic == "crowd" else
            batch(build) if options.topic == "batch" else streams(build, options.megabytes))
    print(page.describe(conditions), *page.text_table(rows), sep="\n")


if __name__ == "__main__":
    main()
