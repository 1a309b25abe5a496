# SPDX-License-Identifier: BSD-3-Clause
"""A laptop, and a login host with the real Slurm. Each story ends with the files of a plain loop,
and an empty queue. test_cluster.py has the rules, against a stand-in."""
import concurrent.futures
import signal

import pytest

import pvmtest
import slurmbed
import sshbed
from computers import write
from pvmtest import wait_until

pytestmark = [pytest.mark.full, pytest.mark.root]

RUN = "pvm run --no-local -H cluster.txt"
JOB = "--shell 'sleep %d; echo {} >{}.out'"


class Site:
    """Two nodes of four processors, two GPUs and 512 MiB."""

    def __init__(self, bed, build):
        self.bed, self.build = bed, build
        write(bed.home("login") / ".pvmprofile", f"export SLURM_CONF={sshbed.ETC}/slurm.conf\n")
        self.sh("echo login slurm=2 time=1 >cluster.txt")

    def sh(self, line):
        return self.bed.sh("laptop", f"mkdir -p work; cd work; PATH={self.build.bin}:$PATH "
                                     f"PYTHONPATH={self.build.folder}/python; export PYTHONPATH\n"
                                     f"unset SLURM_CONF; export PVM_ALLOW_ROOT=1; {line}")

    def queue(self, columns):
        return self.bed.run("login", "squeue", "-h", "-t", "PD,R", "-o", columns).splitlines()

    def await_nodes(self, count):
        wait_until(lambda: self.queue("%t") == ["R"] * count, f"{count} allocations run", 120, 0.5)

    def link(self, state):
        self.bed.in_network("switch", "ip", "link", "set", "v-laptop", state)

    def expect_files(self, count):
        assert self.sh(f"cat $(seq -f %g.out {count})") == self.sh(f"seq {count}")
        self.await_nodes(0)


@pytest.fixture
def site(build):
    if reason := slurmbed.reason_not():
        pytest.skip(reason)
    with slurmbed.Cluster("login", ["n1", "n2"], ["laptop"], shared=[]) as bed:
        yield Site(bed, build)


def test_slurm_grants_what_the_jobs_need(site):
    assert "got a node" in site.sh("pvm check cluster.txt")
    assert "Invalid partition" in site.sh("! pvm check login slurm=1 partition=none")
    assert "PartitionTimeLimit" in site.sh("! pvm check login slurm=1 time=61")
    site.sh(f"{RUN} --detach --name big --gpus 1 --needs-memory 200M {JOB % 600} ::: 1 2 3")
    site.await_nodes(2)
    assert sorted(site.queue("%C %m")) == ["1 200M", "2 400M"]
    site.sh("pvm runs big cancel")
    site.await_nodes(0)


def test_a_sweep_uses_idle_processors_beside_its_request(site):
    for name, node, cpus in ("a", "n1", 1), ("b", "n1", 3), ("c", "n2", 4):
        site.bed.run("login", "salloc", "--no-shell", f"-J{name}", f"-w{node}", f"-c{cpus}")
    site.sh(f"{RUN} --detach --name small {JOB % 0} ::: $(seq 24)")
    site.bed.run("login", "scancel", "-na")
    site.sh("timeout 200 pvm runs small wait")
    site.bed.run("login", "scancel", "-uroot")
    site.expect_files(24)


def test_tasks_and_workers_run_on_nodes(site):
    hosts = site.sh("pvm -np 12 -H cluster.txt hostname 2>/dev/null").split()
    assert hosts.count("laptop") == 6 and set(hosts) == {"laptop", "n1", "n2"}
    site.await_nodes(0)
    assert site.sh("""/usr/bin/python3 2>/dev/null -c 'import pvm, socket
with pvm.Executor(hosts="cluster.txt") as pool:
    print(pool.options(host="login").submit(socket.gethostname).result())'""") == "n1\n"
    site.await_nodes(0)


def test_a_detached_run_outlasts_the_queue_the_laptop_and_the_time_limit(site):
    site.bed.run("login", "salloc", "--no-shell", "--exclusive", "-N2", "-Jother")
    assert "in the queue" in site.sh(f"{RUN} --detach --name long {JOB % 20} ::: $(seq 24)")
    site.link("down")
    site.bed.run("login", "scancel", "-nother")
    wait_until(lambda: site.queue("%t") == ["R", "R"], "the allocations run", 120, 0.5)
    first = set(site.queue("%A"))
    wait_until(lambda: set(site.queue("%A")) - first, "they are renewed", 180, 0.5)
    site.link("up")
    site.sh("pvm runs long wait")
    site.expect_files(24)


def test_jobs_go_on_when_a_node_dies(site):
    with concurrent.futures.ThreadPoolExecutor() as threads:
        run = threads.submit(site.sh, f"{RUN} {JOB % 5} ::: $(seq 24)")
        wait_until(lambda: any(pvmtest.words_of(pid)[:1] == ["sleep"]
                               for pid in site.bed.processes("n1")), "a job runs on n1", 60, 0.2)
        site.bed.crash("n1")
        assert "lost" in run.result()
    site.expect_files(24)


def test_nodes_cancel_themselves_when_all_on_the_login_host_is_killed(site):
    site.sh("echo login slurm=2 >cluster.txt")
    site.sh(f"{RUN} --detach --name cut {JOB % 5} ::: $(seq 24)")
    wait_until(lambda: "1.out" in site.sh("ls"), "a job has ended", 60, 0.5)
    users = [pid for pid in site.bed.processes("login")
             if not {"munged", "slurmctld"} & set(pvmtest.words_of(pid)[:1])
             and "slurmscriptd" not in " ".join(pvmtest.words_of(pid))]
    for number in signal.SIGSTOP, signal.SIGKILL:  # none is to see another end
        for pid in users:
            pvmtest.end_pid(pid, number)
    site.await_nodes(0)
    site.sh("pvm runs cut wait")
    site.expect_files(24)
