#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Everyday use of a Slurm cluster, against the fake one of tests/lib/fakeslurm.py: jobs, the queue,
refusals and full nodes. nodes_slurm.py uses the real one. Arguments select stories by function."""
import os
import pathlib
import re
import signal
import sys
import time

# In place of this folder, whose token.py hides the standard module.
sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent / "lib")
from fakeslurm import OTHERS, job, printed, pvm, run_stories  # noqa: E402
from mppbed import Leader  # noqa: E402
from pvmtest import read_proc, wait_until  # noqa: E402

WHERE = "echo $SLURMD_NODENAME"
STORIES = []


def story(function):
    STORIES.append(function)
    return function


def lead(site, *options):
    site.start(*options)
    site.leader = Leader(site)
    return site.leader


@story
def two_jobs(site):
    """two jobs on one computer have a virtual machine each, which ends with its job"""
    first, second = job(site, "11", "c1,c2"), job(site, "12", "c3")
    assert printed(site, 2, WHERE, env=first) == ["c1", "c2"]
    assert printed(site, 2, WHERE, env=second) == ["c3", "c3"]
    site.cancel("11")
    wait_until(lambda: pvm(site, "conf", env=first).status, "the first machine ends", 60, 0.5)
    assert printed(site, 1, WHERE, env=second) == ["c3"]
    # Libraries that know no jobs look where a program outside of the job does.
    assert re.search(r"Time left: 5\d min \d+ s in Slurm job 12", pvm(site, "status").out)
    site.cancel("12")
    site.expect_nothing_left()


@story
def needs_time(site):
    """pvm run --needs-time uses only nodes that last, and gives the numbers if there is none"""
    env = job(site, "11", "c1,c2")
    outcome = pvm(site, "run", "--needs-time", "50m", "echo", ":::", "a", env=env)
    assert (outcome.status, outcome.out, outcome.err) == (0, "a\n", ""), outcome
    assert len(site.trace("squeue")) == 1
    outcome = pvm(site, "run", "--needs-time", "2h", "echo", ":::", "a", env=env)
    assert outcome.status == 255 and not outcome.out and "no host can run" in outcome.err, outcome
    assert re.search(r"c2 gets no jobs: its Slurm job 11 ends in (1 h|5\d min).*, and "
                     r"--needs-time is 2 h", outcome.err), outcome


@story
def time_runs_out(site):
    """a node whose time runs out takes no further job, unless its limit was raised"""
    site.occupy("c1", job="11")
    env = dict(site.env, SLURM_JOB_ID="11", SQUEUE_STATES="PD", SLURM_CLUSTERS="far")
    outcome = pvm(site, "run", "-j1", "--needs-time", "59m59s", "--shell",
                  "sleep 1.1; echo {} | tee left.11", ":::", "1:00:00", "30:00", "never", env=env)
    assert outcome.out.split() == ["1:00:00", "30:00"] and "ends in 30 min" in outcome.err, outcome
    outcome = pvm(site, "run", "--needs-time", "1", "echo", ":::", "a",
                  env=dict(env, SLURM_JOB_ID="12"))
    assert outcome.status == 255, outcome
    assert "does not tell there when its Slurm job 12" in outcome.err, outcome


@story
def beside_login(site):
    """a job neither uses nor displaces the machine of the login node"""
    site.start()
    assert printed(site, 1, WHERE, env=job(site, "11", "c1")) == ["c1"]
    assert printed(site, 1, "echo x$SLURMD_NODENAME") == ["x"]


@story
def expired(site):
    """a job that is over runs nothing, and says so"""
    env = job(site, "11", "c1,c2")
    site.cancel("11")
    outcome = pvm(site, "spawn", "/bin/true", env=env)
    assert "0 successful" in outcome.out and "job 11 has expired" in outcome.err, outcome


@story
def shapes(site):
    """tasks follow the plan of a heterogeneous job, and see its variables, with --export=NONE"""
    site.occupy("c3", job="12")
    env = job(site, "11", "c1,c2", SLURM_HET_SIZE="2", SLURM_JOB_NODELIST_HET_GROUP_0="c[1-2]",
              SLURM_TASKS_PER_NODE_HET_GROUP_0="1,3", SLURM_JOB_NODELIST_HET_GROUP_1="c3",
              SLURM_SUBMIT_DIR="/d", SLURM_EXPORT_ENV="NONE")
    assert printed(site, 5, WHERE + "$SLURM_SUBMIT_DIR", env=env) == [
        "c1/d", "c2/d", "c2/d", "c2/d", "c3/d"]
    assert len(site.trace("srun")) == 2 and len(site.trace("squeue")) == 1


@story
def batch_status(site):
    """the example batch script ends with the status of its program"""
    env = job(site, "11", "c1,c2", SLURM_JOB_NUM_NODES="2")
    script = site.build.source / "examples" / "slurm.sh"
    assert site.run(["sh", script, "/bin/sh", "-c", "exit 3"], env=env).status == 3


@story
def like_mpirun(site):
    """pvm PROGRAM starts the tasks of the job, with the script's variables and their status"""
    env = job(site, "11", "c1,c2", SLURM_TASKS_PER_NODE="2,1")
    outcome = pvm(site, "/bin/sh", "-c", WHERE, env=env)
    assert (outcome.status, sorted(outcome.out.split())) == (0, ["c1", "c1", "c2"]), outcome
    for option in ("-np", "-n"):
        outcome = pvm(site, option, 1, "sh", "-c", "echo $X; exit 3", env=dict(env, X=option[1:]))
        assert (outcome.status, outcome.out.split()) == (3, [option[1:]]), outcome
    assert "1 of 17 tasks did not start" in pvm(site, "-np", 17, "sleep", 99, env=env).err
    console = site.popen([site.build.pvm, "sh", "-c", "echo; exec sleep 99"], env=env)
    console.stdout.readline()
    console.terminate()
    wait_until(lambda: "busy" not in pvm(site, "nodes", env=env).out, "the tasks end with it")


@story
def node_dies(site):
    """the other tasks of a job outlive a node, and the job's status tells of the loss"""
    script = "until [ -e go ]; do sleep 0.2; done; echo done"
    console = site.popen([site.build.pvm, "spawn", "-3", "--follow", "/bin/sh", "-c", script],
                         env=job(site, "11", "c1,c2,c3"), text=True)
    assert any("3 successful" in line for line in console.stdout)
    site.crash("c2")
    assert any("compute node c2 was lost" in line for line in console.stdout)
    (site.tmp / "go").touch()
    assert console.stdout.read().count("] done") == 2 and console.wait() == 128 + signal.SIGKILL
    assert "lost with its compute node" in (said := console.stderr.read()) and "memory" not in said


@story
def team_commits(site):
    """the commits of members on nodes wait for their output, and a kill garbles no line"""
    outcome = pvm(site, "-np", 3, site.build.helpers / "team_output", 4, 1, "series", "kill",
                  env=job(site, "11", "c1,c2,c3"))
    assert outcome.status == 0 and outcome.out.split() == list("10203040"), outcome


@story
def requeued(site):
    """a requeued job says why its tasks ended, and starts again in a new machine"""
    console = site.popen([site.build.pvm, "sh", "-c", "echo; exec sleep 99"],
                         env=job(site, "11", "c1"), text=True)
    console.stdout.readline()
    site.cancel("11")
    assert "c1 was taken back" in console.stderr.read() and console.wait() == 128 + signal.SIGTERM
    assert printed(site, 1, WHERE, env=job(site, "11", "c2", SLURM_RESTART_COUNT="1")) == ["c2"]


@story
def login_node(site):
    """NX_DFLT_SIZE means the default partition, whatever filters the user has set"""
    site.env.update(NX_DFLT_SIZE="2", SQUEUE_STATES="PENDING", SINFO_PARTITION="gpu",
                    SLURM_CLUSTERS="other,home", PVM_SALLOC="--gres=gpu:1")
    assert printed(site, 2, WHERE, "-policy", "cube") == ["c1", "c2"]
    request, = site.trace("salloc")
    assert request.endswith("-w c1,c2 --gres=gpu:1"), request


def queued(site, *words, env=None):
    site.occupy("c1", "c2", "c3", "c4", state="PD Resources")
    console = site.popen([site.build.pvm, *words, "spawn", "-LINUX64MPP", "-2", "/bin/true"],
                         env=env or site.env, text=True)
    line = console.stderr.readline()
    assert "number 2 in the queue" in line and "start: 2030-01-02T03:04:05" in line, line
    return console


@story
def waits(site):
    """a spawn waits in the queue, and shows its place and expected start"""
    console = queued(site, "--slurm", 2)
    site.cancel(OTHERS)
    assert "2 successful" in console.communicate(timeout=60)[0]
    assert '"time_left"' in pvm(site, "status", "--json").out


@story
def interrupted(site):
    """Ctrl-C leaves no job in the queue, also on another host"""
    site.start("--slurm", "2")
    site.console("add local")
    for socket in site.host_folder("h0").parent.glob("h0*/sock"):
        queued(site, env=dict(site.env, PVMSOCK=str(socket))).send_signal(signal.SIGINT)
        wait_until(lambda: not site.jobs(), "the job is cancelled")
    assert len(site.trace("scancel")) == 2
    site.finish()


@story
def busy(site):
    """on a busy cluster tasks share the nodes that were granted, and keep them while they wait"""
    site.occupy("c3", "c4")
    leader = lead(site, "--slurm", "4")
    leader.end(site.work(2))
    assert leader.ask("spawn", 4).split()[0] == "4", site.log()
    site.work(1)
    assert len(site.trace("salloc")) == 2
    site.finish()


@story
def cube_moves(site):
    """a cube whose nodes are taken gets others"""
    site.occupy("c1")
    assert printed(site, 2, WHERE, "-policy", "cube") == ["c2", "c3"]


@story
def refusals(site):
    """Out of resources comes with its reason; a missing program does not queue"""
    site.occupy("c1", "c2", "c3", "c4")
    for name, value, words in (("PVM_PARTITION", "nope", '"nope"; `sinfo -s`'),
                               ("SALLOC_ACCOUNT", "theirs", "Invalid account"),
                               ("SALLOC_TIMELIMIT", "999", "(PartitionTimeLimit); `sinfo`"),
                               ("PVM_QUEUE_WAIT", "1", "did not start within 1 s")):
        outcome = pvm(site, "--slurm", 2, "spawn", "/bin/true", env={**site.env, name: value})
        assert outcome.status == 1 and "Out of resources" in outcome.out, outcome
        assert words in outcome.err, outcome
        wait_until(lambda: not site.jobs(), "no job is left")
        pvm(site, "halt")
    assert "No such file" in pvm(site, "--slurm", 2, "spawn", "/no/program").out


@story
def full_node(site):
    """a node of 192 processors takes 192 tasks by one srun, and their tids ascend"""
    site.env["FAKE_CPUS"] = "192"
    leader = lead(site, "--slurm", "1")
    tids = leader.ask("spawn", 192, limit_s=60).split()[1:]
    assert len(set(tids)) == 192 and tids == sorted(tids) and len(site.trace("srun")) == 1
    assert leader.ask("flood", tids[0], tids[-1], "bb8", limit_s=60) == "2"
    assert "PVM_NODE_TASKS" in pvm(site, "spawn", "/bin/true").err
    site.finish()


@story
def bound(site):
    """tasks get their own cores and GPUs, also on the only node of a job"""
    cpus = sorted(os.sched_getaffinity(0))[:2]
    site.wrap = ["taskset", "-c", ",".join(map(str, cpus))]
    site.env["CUDA_VISIBLE_DEVICES"] = "4,5,6,7"
    script = "echo $CUDA_VISIBLE_DEVICES $(env -i nproc)"
    each = 1 if site.build.is_linux() else len(cpus)  # only Linux binds
    for env in (job(site, "11", "c1"), job(site, "12", "c2", SLURMD_NODENAME="c2")):
        assert printed(site, 2, script, env=env) == ["4,5 %d" % each, "6,7 %d" % each]
        env.update(PVM_BIND="none", PVM_EXPORT="PVM_BIND")
        assert printed(site, 2, script, env=env) == ["4,5,6,7 %d" % len(cpus)] * 2
    del env["PVM_BIND"]  # of the second job, whose daemon starts the tasks itself
    os.sched_setaffinity(int(printed(site, 1, "echo $PPID", env=env)[0]), cpus[:1])
    assert printed(site, 1, "env -i nproc", env=env) == ["1"], "tasks follow `taskset -p`"


@story
def much_output(site):
    """no output is lost while the daemon is stopped for longer than a node may be silent"""
    site.env["PVM_DEAD_AFTER"] = "5"
    site.start("--slurm", "1")
    script = "touch up; until [ -e go ]; do sleep 0.1; done; seq -f %0999g 20000"
    console = site.popen([site.build.pvm, "spawn", "--follow", "/bin/sh", "-c", script])
    wait_until((site.tmp / "up").exists, "the task runs")
    site.master.send_signal(signal.SIGSTOP)
    (site.tmp / "go").touch()
    time.sleep(7)
    site.master.send_signal(signal.SIGCONT)
    numbers = re.findall(rb"\] 0+(\d+)\n", console.communicate(timeout=60)[0])
    assert list(map(int, numbers)) == list(range(1, 20001)) and console.returncode == 0


@story
def groups_apart(site):
    """groups of a partition share neither memory nor the network"""
    site.env.update(PVM_PARTITION_MIN="2", PVM_FABRIC="")
    leader = lead(site, "-sz", "2", "-policy", "partition")
    (first,), others = site.work(1), site.work(2)
    for other in others:
        leader.ask("pong", first, other, "200", "8")
    maps = [read_proc(pid, "maps") for pid in site.tasks("node") if pid != leader.process.pid]
    files = [inode for text in maps
             for inode in set(re.findall(rb"(\d+) +/(?:memfd:|dev/shm/)", text))]
    assert len(files) == len(set(files)) and not any(b"libpvm3fabric" in text for text in maps)


@story
def other_cluster(site):
    """a host's batch job in another cluster is cancelled there"""
    site.env["SLURM_CLUSTERS"] = "far"
    site.start()
    site.popen([site.build.pvm, "add", "slurm:1"])
    wait_until(lambda: site.trace("sbatch") and len(site.processes()) <= 4, "the job is submitted")
    site.halt()
    assert wait_until(lambda: site.trace("scancel"), "it is cancelled")[0].endswith("-M far 12")


if __name__ == "__main__":
    sys.exit(run_stories(STORIES))
