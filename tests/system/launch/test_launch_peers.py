# SPDX-License-Identifier: BSD-3-Clause
"""Compares what the tasks of `pvm PROGRAM` observe with those of srun and mpirun: on one computer,
on ssh hosts and in Slurm jobs. Each pattern of known differences is a row of the table in
pvm-mpp(7). Needs root and Slurm."""
import concurrent.futures
import signal
import subprocess
import tempfile
from unittest import mock

import pytest

import probing
import slurmbed
from probing import STREAMS, expect_same, observe
from pvmtest import STEP_LIMIT_S, Machine, give, wait_until

pytestmark = [pytest.mark.full, pytest.mark.root, pytest.mark.generic, pytest.mark.seconds(280)]

MPIRUN = "mpirun.mpich"
OF_PVM = (r"variable:PVM.*", "variable:ASAN_OPTIONS")
OF_SRUN = ("nice", "descriptor:0", r"variable:(FI_OFI|SRUN)_.*",
           r"variable:SLURM_(STEP.*|CPU_BIND.*|SRUN_.*|TASK_PID|GTIDS|NODEID|DISTRIBUTION|WHOLE)",
           r"variable:SLURM_(JOB_NAME|PRIO_PROCESS|UMASK)")
OF_MPIRUN = ("descriptor:(0|more)", "SigIgn:", r"variable:(PMI|MPIR?|HYDI|GFORTRAN)_.*")
OF_HOSTS = ("Umask:", "nice", "limit:[037]",
            r"variable:(PATH|http_proxy|SLURM_CONF|SSH_.*|OLDPWD|SHLVL|_)")


@pytest.fixture(scope="module")
def bed():
    if slurmbed.reason_not():
        pytest.skip(slurmbed.reason_not())
    with tempfile.TemporaryDirectory(prefix="pvml-") as folder:
        give(folder)
        with (mock.patch("tempfile.tempdir", folder),  # seen on all hosts
              slurmbed.Cluster("s0", ["n1", "n2"], ["w1"], shared=[folder]) as cluster):
            yield cluster


@pytest.fixture
def site(build, bed):
    with Machine(build, {"STALE": "1"}, name=bed.first) as machine:
        machine.wrap = bed.enter(bed.first) + ["env", "-C", str(machine.tmp)]
        yield machine
        bed.run(bed.first, "scancel", "-u", slurmbed.sshbed.USER)
        machine.run([build.pvm, "halt"])


@pytest.fixture
def mpich():
    """Debian's mpicc comes with the launcher, and the headers in another package."""
    if subprocess.run("echo '#include <mpi.h>' | mpicc.mpich -E -", shell=True,
                      capture_output=True).returncode:
        pytest.skip("MPICH is not installed (libmpich-dev)")


def test_on_one_computer_tasks_observe_what_they_do_under_mpirun(mpich, site):
    site.start()
    for streams in STREAMS:
        expect_same(observe(site, [site.build.pvm, "-np", 2], streams),
                    observe(site, [MPIRUN, "-np", 2], streams), *OF_PVM, *OF_MPIRUN)
    assert interrupted(site, [site.build.pvm, "-np", 2]) == interrupted(site, [MPIRUN, "-np", 2])
    (site.tmp / "ranks.c").write_text("#include <mpi.h>\nint main(void) { MPI_Init(0, 0); }\n")
    assert site.run(["mpicc.mpich", "ranks.c", "-o", site.tmp / "ranks"]).status == 0
    assert "is an MPI program" in site.run([site.build.pvm, "-np", 2, "./ranks"]).err


def test_on_ssh_hosts_too(mpich, bed, site):
    """They keep their own variables, unless a program exports them. This one has no `module`, whose
    variables field/test_site_software.py expects."""
    subprocess.run(["nsenter", "-m", "-t", str(bed.first_pid("w1")),
                    "mount", "-t", "tmpfs", "none", "/etc/profile.d"], check=True)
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
        assert outcome.out.split() == shown
    outcome = site.run(["sh", "-c", "mkdir /tmp/here; cd /tmp/here; $0 -np 2 pwd", site.build.pvm])
    in_copy, = set(outcome.out.split()) - {"/tmp/here"}
    assert "/pvm-work/copies/" in in_copy and not outcome.err


def test_in_a_slurm_job_tasks_observe_what_they_do_under_srun(site):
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
    folder = probing.new_folder(site)
    process, keyboard = probing.at_terminal(
        site, probing.script(site, folder, launcher, "wait"))
    with keyboard:
        probing.await_waiting(folder, 2)
        keyboard.write(b"\x03")
        wait_until(lambda: all(probing.signals(folder)), "the tasks have a signal")
        found = probing.signals(folder)
        wait_until(lambda: keyboard.write(b"\x03") and process.poll() is not None, "it ends",
                   step_s=0.5)
    return found


def ended_job(site, bed, launcher, nodes, end):
    """The signals of each task, and the output, of a batch job that the command |end| ends."""
    folder = probing.new_folder(site)
    (folder / "job").write_text('#!/bin/sh\nexec "$@"\n')
    job = site.run(["sbatch", "--parsable", "-N", nodes, "-n2", "-o", folder / "out",
                    folder / "job", *probing.script(site, folder, [launcher], "wait")]).out
    probing.await_waiting(folder, 2)
    bed.run(bed.first, *end.format(int(job)).split())
    wait_until(lambda: job.strip() not in bed.run(bed.first, "squeue", "-ho", "%A").split(),
               "it ends", 3 * STEP_LIMIT_S, 0.3)
    return probing.signals(folder), (folder / "out").read_text()


def test_scancel_and_the_time_limit_give_sigterm_as_under_srun(site, bed):
    def both(nodes, end):
        """The two jobs run side by side, because they mostly wait for Slurm."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda launcher: ended_job(site, bed, launcher, nodes, end),
                                 (site.build.pvm, "srun")))

    for nodes in (2, 1):
        for got, out in both(nodes, "scancel {}"):
            assert got == [[signal.SIGTERM]] * 2 and out.count("got 15") == 2
    for got, out in both(2, "scontrol update job={} TimeLimit=0:01"):  # Slurm itself may send two
        assert list(map(set, got)) == [{signal.SIGTERM}] * 2
        assert out.count("sent by slurmstepd") == sum(map(len, got))
