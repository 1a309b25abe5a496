#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compares what the tasks of `pvm PROGRAM` observe with those of srun and mpirun: on one computer,
on ssh hosts and in Slurm jobs. Each pattern of known differences is a row of the table in
docs/mpp.md. Needs root and Slurm. Arguments select stories by function."""
import shutil
import signal
import subprocess
import sys
import tempfile

import launch_lib
import concurrent.futures  # only now: see the path in launch_lib
import slurmbed
from launch_lib import STREAMS, expect_same, observe
from pvmtest import (STEP_LIMIT_S, Machine, Tap, end_on_signals, require_build, skip_all,
                     wait_until)

MPIRUN = "mpirun.mpich"
OF_PVM = (r"variable:PVM.*",)
OF_SRUN = ("nice", "descriptor:0", r"variable:(FI_OFI|SRUN)_.*",
           r"variable:SLURM_(STEP.*|CPU_BIND.*|SRUN_.*|TASK_PID|GTIDS|NODEID|DISTRIBUTION|WHOLE)",
           r"variable:SLURM_(JOB_NAME|PRIO_PROCESS|UMASK)")
OF_MPIRUN = ("descriptor:(0|more)", "SigIgn:", r"variable:(PMI|MPIR?|HYDI|GFORTRAN)_.*")
OF_HOSTS = ("Umask:", "nice", "limit:[037]",
            r"variable:(PATH|http_proxy|SLURM_CONF|SSH_.*|OLDPWD|SHLVL|_)")


def has_mpich():
    """Debian's mpicc comes with the launcher, and the headers in another package."""
    return shutil.which("mpicc.mpich") and subprocess.run(
        ["mpicc.mpich", "-E", "-"], input=b"#include <mpi.h>", capture_output=True).returncode == 0


def one_computer(site, bed):
    """on one computer tasks observe what they do under mpirun"""
    site.start()
    for streams in STREAMS:
        expect_same(observe(site, [site.build.pvm, "-np", 2], streams),
                    observe(site, [MPIRUN, "-np", 2], streams), *OF_PVM, *OF_MPIRUN)
    assert interrupted(site, [site.build.pvm, "-np", 2]) == interrupted(site, [MPIRUN, "-np", 2])
    (site.tmp / "ranks.c").write_text("#include <mpi.h>\nint main(void) { MPI_Init(0, 0); }\n")
    assert site.run(["mpicc.mpich", "ranks.c", "-o", site.tmp / "ranks"]).status == 0
    assert "is an MPI program" in site.run([site.build.pvm, "-np", 2, "./ranks"]).err


def ssh_hosts(site, bed):
    """on ssh hosts too, and they keep their own variables unless a program exports them"""
    site.start()
    assert "1 successful" in site.add("w1").out
    for streams in STREAMS:
        ours = observe(site, [site.build.pvm, "-np", 2], streams)
        expect_same(ours, observe(site, [MPIRUN, "-hosts", "s0,w1", "-np", 2], streams), *OF_PVM,
                    *OF_MPIRUN, *OF_HOSTS)
        assert [facts.get("variable:http_proxy") for facts in ours] == ["=fresh|", None]
        assert {(facts["Umask:"], facts["limit:7"]) for facts in ours} == {("0027", "777")}
    assert interrupted(site, [site.build.pvm, "-np", 2]) == [[signal.SIGINT]] * 2
    for mode, shown in (("plain", [":9"]), ("display", [":9", ":9"])):
        outcome = site.run(["env", "DISPLAY=:9", site.build.pvm, "-np", 1,
                            site.build.helpers / "launched", "master", mode, "/bin/sh", "-c",
                            "echo $DISPLAY"])
        assert outcome.out.split() == shown, outcome
    outcome = site.run(["sh", "-c", "mkdir /tmp/here; cd /tmp/here; $0 -np 2 pwd", site.build.pvm])
    assert outcome.err.count("no directory /tmp/here") == 1, outcome


def allocation(site, bed):
    """in a Slurm job tasks observe what they do under srun"""
    job = site.run(["salloc", "-N2", "-n2", "--no-shell"]).err.split("allocation ")[1].split()[0]
    site.env.update(SLURM_JOB_ID=job, SLURM_JOB_NODELIST="n[1-2]", SLURM_TASKS_PER_NODE="1(x2)",
                    SLURM_NNODES="2")
    site.start()
    srun = ["srun", "--overlap", "-N2", "-n2"]
    for streams in STREAMS:
        expect_same(observe(site, [site.build.pvm], streams), observe(site, srun, streams), *OF_PVM,
                    *OF_SRUN)
    assert interrupted(site, [site.build.pvm]) == [[signal.SIGINT]] * 2


def interrupted(site, launcher):
    """The signals of each task after one Ctrl-C."""
    folder = launch_lib.new_folder(site)
    process, keyboard = launch_lib.at_terminal(
        site, launch_lib.script(site, folder, launcher, "wait"))
    with keyboard:
        launch_lib.await_waiting(folder, 2)
        keyboard.write(b"\x03")
        wait_until(lambda: all(launch_lib.signals(folder)), "the tasks have a signal")
        found = launch_lib.signals(folder)
        wait_until(lambda: keyboard.write(b"\x03") and process.poll() is not None, "it ends",
                   step_s=0.5)
    return found


def ended_job(site, bed, launcher, nodes, end):
    """The signals of each task, and the output, of a batch job that the command |end| ends."""
    folder = launch_lib.new_folder(site)
    (folder / "job").write_text('#!/bin/sh\nexec "$@"\n')
    job = site.run(["sbatch", "--parsable", "-N", nodes, "-n2", "-o", folder / "out",
                    folder / "job", *launch_lib.script(site, folder, [launcher], "wait")]).out
    launch_lib.await_waiting(folder, 2)
    bed.run(bed.first, *end.format(int(job)).split())
    wait_until(lambda: job.strip() not in bed.run(bed.first, "squeue", "-ho", "%A").split(),
               "it ends", 3 * STEP_LIMIT_S, 0.3)
    return launch_lib.signals(folder), (folder / "out").read_text()


def job_ends(site, bed):
    """scancel and the time limit give each task SIGTERM as under srun, and its output is shown"""
    def both(nodes, end):
        """The two jobs run side by side, because they mostly wait for Slurm."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda launcher: ended_job(site, bed, launcher, nodes, end),
                                 (site.build.pvm, "srun")))

    for nodes in (2, 1):
        for got, out in both(nodes, "scancel {}"):
            assert got == [[signal.SIGTERM]] * 2 and out.count("got 15") == 2, (got, out)
    for got, out in both(2, "scontrol update job={} TimeLimit=0:01"):  # Slurm itself may send two
        assert list(map(set, got)) == [{signal.SIGTERM}] * 2, (got, out)
        assert out.count("sent by slurmstepd") == sum(map(len, got)), (got, out)


def run(build, bed, function):
    with Machine(build, {"STALE": "1"}, name=bed.first) as site:
        site.wrap = bed.enter(bed.first) + ["env", "-C", str(site.tmp)]
        try:
            function(site, bed)
        finally:
            bed.run(bed.first, "scancel", "-u", slurmbed.sshbed.USER)
            site.run([build.pvm, "halt"])


def main():
    build, tap = require_build(), Tap()
    end_on_signals()
    if slurmbed.reason_not():
        skip_all(slurmbed.reason_not())
    with tempfile.TemporaryDirectory(prefix="pvml-") as folder:
        slurmbed.pvmtest.give(folder)
        tempfile.tempdir = folder  # seen on all hosts
        with slurmbed.Cluster("s0", ["n1", "n2"], ["w1"], shared=[folder]) as bed:
            for function in (one_computer, ssh_hosts, allocation, job_ends):
                if sys.argv[1:] and function.__name__ not in sys.argv:
                    continue
                if function in (one_computer, ssh_hosts) and not has_mpich():
                    tap.skip(function.__doc__, "MPICH is not installed (libmpich-dev)")
                    continue
                with tap.story(function.__doc__):
                    run(build, bed, function)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
