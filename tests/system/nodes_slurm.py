#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A real scheduler and nodes that are hosts of their own: Slurm over four nodes in namespaces, a
service node, and a workstation that reaches only that one. Needs root and Slurm.

Arguments select stories. `sixteen` runs the historic policies on 16 nodes.
"""
import os
import pathlib
import re
import signal
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import mppbed  # noqa: E402
import pvmtest  # noqa: E402
import slurmbed  # noqa: E402
from pvmtest import Failure, wait_until  # noqa: E402

NODES = ["n1", "n2", "n3", "n4"]


def expect(found, wanted, what):
    if found != wanted:
        raise Failure("%s: %r, not %r" % (what, found, wanted))


class Service(mppbed.Multiprocessor):
    """The virtual machine of the service node, whose compute nodes Slurm has."""

    def __init__(self, build, bed, arguments=(), **settings):
        super().__init__(build, "slurm", arguments, **settings)
        self.name = bed.first
        self.bed = bed
        self.wrap = bed.enter(bed.first)

    def __exit__(self, *unused):
        """Cancels the jobs, because a failed story kills their holders too."""
        super().__exit__()
        self.bed.run(self.bed.first, "scancel", "-u", slurmbed.sshbed.USER)
        wait_until(lambda: len(self.bed.idle()) == len(self.bed.living), "all nodes are idle")

    def finish(self):
        """Halts, and looks that Slurm has all its nodes again."""
        self.leader.process.stdin.close()
        self.halt()
        wait_until(lambda: not self.bed.jobs(), "squeue is empty")


def work(tap, machine, bed):
    leader = machine.leader
    with tap.story("row 1: tasks run on the nodes of the cluster, none on the service node"):
        tids = leader.spawn(4)
        expect([leader.who(tid)["host"] for tid in tids], NODES, "hosts")
        expect(leader.who(tids[0])["arch"], "LINUX64MPP", "architecture")
    with tap.story("row 5: one job for the first spawn, and the same nodes for the next"):
        expect([job[1] for job in bed.jobs()], ["4"], "nodes of jobs")
        leader.end(tids)
        tids = leader.spawn(3)
        expect(len(bed.jobs()), 1, "jobs")
    with tap.story("row 30: messages between nodes and front end, large ones too"):
        front = leader.spawn(1, "front")
        expect(leader.who(front[0])["host"], "s0", "its host")
        expect(leader.ask("mcast", 1000000, *tids, *front, limit_s=60), "4", "who got it whole")
        expect(leader.ask("ring", *tids), "3", "a ring over nodes")
        expect(leader.ask("meet", *tids), "7", "a group over nodes")
    with tap.story("row 2: a workstation that reaches only the service node is a host"):
        outcome = machine.console("add w1", 90)
        expect("1 successful" in outcome.out, True, str(outcome))
        outside = leader.spawn(1, "host", "w1")
        expect(leader.who(outside[0])["host"], "w1", "its host")
        expect(float(leader.ask("pong", tids[0], outside[0], "a", "8")) > 0, True, "messages")
        expect(leader.ask("conf").split()[0], "2", "hosts")
    return tids


def whole_nodes(tap, build, bed):
    """A daemon on each node."""
    with Service(build, bed) as machine:
        with tap.story("add slurm:2 makes hosts of whole nodes, which go back with them"):
            outcome = machine.console("add slurm:2", 120)
            expect("2 successful" in outcome.out, True, "%s\n%s" % (outcome, machine.log()))
            expect(sorted(machine.host_names()), ["s0", "slurm-1", "slurm-2"], "hosts")
            where = machine.leader.spawn(1, "host", "slurm-2 front")[0]
            expect(machine.leader.who(where)["host"] in NODES, True, "where its tasks run")
            machine.console("delete slurm-1 slurm-2", 60)
            wait_until(lambda: not bed.jobs(), "their jobs end")
            machine.finish()


def lose_a_node(tap, machine, bed, tids):
    leader = machine.leader
    with tap.story("row 40: one node that dies is told and ends no other"):
        victim = next(tid for tid in tids if leader.who(tid)["host"] == "n2")
        leader.ask("watch", victim)
        bed.crash("n2")
        expect(leader.ask("ended"), victim, "the notice")
        for tid in tids:
            if tid != victim:
                expect(leader.who(tid)["tid"], tid, "another")
    with tap.story("row 40: the next spawn passes over it"):
        more = leader.spawn(3)
        hosts = [leader.who(tid)["host"] for tid in more if tid.startswith("t")]
        expect(len(hosts) == 3 and "n2" not in hosts, True, "hosts %s" % hosts)
    with tap.story("row 12: after halt no job, no process is left"):
        machine.finish()
        for node in ("n1", "n3", "n4", "w1"):
            wait_until(lambda node=node: not [p for p in bed.processes(node) if b"PVM_TMP=" in
                                              pvmtest.read_proc(p, "environ")],
                       "%s is empty" % node)


def policies(tap, build, bed):
    with tap.story("row 11: pvmd -pn fast takes its nodes from that partition"):
        with Service(build, bed, ["-sz", "3", "-pn", "fast", "-policy", "default"]) as machine:
            wait_until(bed.jobs, "nodes are taken at the start")
            expect([job[1:] for job in bed.jobs()], [["3", "fast"]], "the job")
            expect(len([t for t in machine.leader.spawn(3) if t.startswith("t")]), 3, "tasks")
            machine.finish()
    with tap.story("row 7: the CM-5's way: all nodes are allocated for one task"):
        with Service(build, bed, policy="partition", partition_min=4) as machine:
            expect(len(machine.leader.spawn(1)), 1, "tasks")
            expect(bed.idle(), [], "idle nodes")
            machine.finish()
    with tap.story("row 8: the iPSC's way: four nodes for three tasks, none after them"):
        with Service(build, bed, policy="cube") as machine:
            tids = machine.leader.spawn(3)
            expect([job[1] for job in bed.jobs()], ["4"], "nodes of jobs")
            machine.leader.end(tids)
            wait_until(lambda: not bed.jobs(), "the cube is freed")
            machine.finish()


def packets(pid):
    """That came over the cable of the host where process |pid| is."""
    lines = pvmtest.read_proc(pid, "net/dev").decode().splitlines()
    return sum(int(line.split(":")[1].split()[1]) for line in lines if "eth0:" in line)


def data_segments(bed, pid):
    """That came to the TCP sockets of process |pid| on the service node. Keepalives, which come
    each second, have no data."""
    own = {str(file.st_ino) for name, file in pvmtest.open_files(pid) if name.startswith("socket:")}
    sockets = re.findall(r" ino:(\d+) .* data_segs_in:(\d+)", bed.run(bed.first, "ss", "-tinHOe"))
    return sum(int(count) for inode, count in sockets if inode in own)


def natively(tap, build, bed):
    """From cable to cable, by libfabric."""
    with Service(build, bed, size=2, fabric="tcp;ofi_rxm") as machine:
        leader = machine.leader
        first, second = leader.spawn(2)
        with tap.story("row 34: a task that a node agent has started is told of the fabric"):
            expect([leader.who(tid)["fabric"] for tid in (first, second)], ["tcp;ofi_rxm"] * 2,
                   "PVM_FABRIC")
        with tap.story("row 18: nodes exchange messages over their network while the daemon is "
                       "stopped"):
            leader.ask("pong", first, second, "7d0", "8", limit_s=60)
            worker = [pid for pid in machine.tasks("node") if "worker" in pvmtest.words_of(pid)][0]
            daemon = machine.daemons()[machine.name]
            begin = packets(worker)
            leader.order("pong", first, second, "9c40", "8")
            wait_until(lambda: packets(worker) > begin + 1000, "they talk")
            os.kill(daemon, signal.SIGSTOP)
            try:
                at_daemon, at_node = data_segments(bed, daemon), packets(worker)
                wait_until(lambda: packets(worker) > at_node + 10000, "they go on")
                came = data_segments(bed, daemon) - at_daemon
            finally:
                os.kill(daemon, signal.SIGCONT)
                os.kill(machine.master.pid, signal.SIGCONT)  # nsenter stops with it
            took_us = float(leader.lines.next(60))
            print("# one way between nodes %.1f us; %d packets with data came to the daemon while "
                  "10,000 came to a node" % (took_us, came))
            expect(at_daemon > 0, True, "the daemon's connections are counted")
            expect(came < 100, True, "%d packets with data to the daemon" % came)
            machine.finish()


def suspended(tap, build, bed):
    with tap.story("row 44: who is suspended by the scheduler is not taken for dead"):
        with Service(build, bed, size=2, dead_after=10) as machine:
            tids = machine.leader.spawn(2)
            for tid in tids:
                machine.leader.who(tid)  # it runs: what is suspended before is loaded late
            job = bed.jobs()[0][0]
            bed.run(bed.first, "scontrol", "suspend", job)
            time.sleep(25)  # longer than anybody may be silent
            bed.run(bed.first, "scontrol", "resume", job)
            expect([machine.leader.who(tid)["tid"] for tid in tids], tids, "who answers")
            machine.finish()


def killed(tap, build, bed):
    with tap.story("row 12: kill -9 of the daemon gives the nodes back, and ends what ran there"):
        with Service(build, bed) as machine:
            for tid in machine.leader.spawn(4):
                machine.leader.who(tid)
            os.kill(machine.daemons()[machine.name], signal.SIGKILL)
            wait_until(lambda: not bed.jobs(), "squeue is empty")
            machine.leader.process.stdin.close()
            machine.expect_nothing_left()


def one_step(tap, build, bed):
    with tap.story("row 40: all agents are one step, which outlives its part on one node"):
        with Service(build, bed) as machine:
            leader = machine.leader
            tids = leader.spawn(4)
            expect([leader.who(tid)["host"] for tid in tids], NODES, "hosts")
            expect(bed.run(bed.first, "squeue", "-h", "-s", "-o", "%N"), "n[1-4]\n", "steps")
            leader.ask("watch", tids[2])
            for pid in bed.processes("n3"):
                if pvmtest.read_proc(pid, "comm").strip() in (b"slurmd", b"slurmstepd", b"pvmd"):
                    pvmtest.end_pid(pid, signal.SIGKILL)
            expect(leader.ask("ended"), tids.pop(2), "the notice")
            bed.run("n3", "sh", "-c", "rm -r /run/slurm/d/*; slurmd")
            expect([leader.who(tid)["tid"] for tid in tids], tids, "who answers")
            machine.finish()


def time_limit(tap, build, bed):
    with tap.story("the tasks of a cancelled batch job get SIGTERM, and their time"):
        machine = Service(build, bed)
        del machine.env["PVM_POOL"]
        # Slurm may signal the child first, whose end must not end the task.
        task = ("trap 'trap \"\" TERM; sleep 6; touch saved.$PVM_NODE; exit' TERM; "
                "touch up.$PVM_NODE; while :; do sleep 0.1; done")
        script = "cd $PVM_TMP; pvmd -f & until pvm conf; do sleep 0.2; done; pvm sh -c \"$TASK\""
        machine.env.update(PATH="%s:%s:%s" % (build.pvm.parent, build.pvmd.parent,
                                              os.environ["PATH"]), TASK=task)
        try:
            job = machine.run(["sbatch", "--parsable", "-N2", "-o", "/dev/null", "--wrap", script])
            wait_until(lambda: len(list(machine.tmp.glob("up.*"))) == 2, "its tasks run")
            bed.run(bed.first, "scancel", job.out.strip())
            wait_until(lambda: len(list(machine.tmp.glob("saved.*"))) == 2, "they save their work")
            wait_until(lambda: not bed.run(bed.first, "squeue", "-h"), "the job has completed")
        finally:
            machine.__exit__()


def batch(tap, build, bed):
    """Submits examples/slurm.sh."""
    machine = Service(build, bed)
    with tap.story("row 35: a batch script spawns a task on each node of its job"):
        try:
            del machine.env["PVM_POOL"]
            machine.env["PATH"] = "%s:%s" % (build.pvm.parent, os.environ["PATH"])
            outcome = machine.run(["sbatch", "--wait", "-N3", "-o", machine.tmp / "out",
                                   build.source / "examples" / "slurm.sh", "node", "tell"], 120)
            out = (machine.tmp / "out").read_text()
            expect(outcome.status, 0, "%s %s" % (outcome, out))
            for node in range(3):
                expect("on node %d" % node in out, True, out)
        finally:
            machine.__exit__()


def strangers(tap, build, bed):
    with tap.story("row 4: srun of a program that PVM did not start finds no machine"):
        with Service(build, bed, size=1) as machine:
            machine.leader.spawn(1)
            outcome = machine.run(["srun", "-N1", "env", "-u", "PVMSOCK", "PVM_TMP=/tmp",
                                   build.helpers / "node", "tell"], 60)
            expect(outcome.status, 1, str(outcome))
            machine.finish()


def in_a_job(tap, build, bed):
    """salloc -N 3 pvmd: the nodes are those of the job, and it ends with the daemon."""
    with tap.story("row 12: salloc -N3 pvmd has the nodes of its job, which ends with it"):
        machine = Service(build, bed)
        del machine.env["PVM_POOL"]
        machine.as_user = pvmtest.AS_USER + ["salloc", "-Q", "-N3", "--exclusive"]
        try:
            machine.start()
            machine.as_user = pvmtest.AS_USER
            machine.leader = mppbed.Leader(machine)
            tids = machine.leader.spawn(3)
            hosts = {machine.leader.who(tid)["host"] for tid in tids}
            expect((len(hosts), len(bed.jobs())), (3, 1), "nodes and jobs")
            machine.finish()
        finally:
            machine.__exit__()


def everyday(tap, build, bed):
    """Checks that real Slurm answers as the fake one of cluster.py does."""
    machine = Service(build, bed)
    del machine.env["PVM_POOL"]
    machine.env["PATH"] = "%s:%s" % (build.pvm.parent, os.environ["PATH"])
    machine.env["SQUEUE_STATES"] = "PENDING"

    def shell(line):
        outcome = machine.run(["sh", "-c", 'cd "$PVM_TMP" && ' + line], 90)
        return outcome.out + outcome.err

    def printed(start, count, words):
        out = shell("%s spawn -%d --follow /bin/sh -c 'echo =%s'" % (start, count, words))
        return " ".join(sorted(re.findall(r"\] =(.*)", out))) or out

    def settle():
        wait_until(lambda: not bed.run(bed.first, "squeue", "-h"), "all jobs have ended")
    try:
        for options, wanted in (("-N1", "n1"), ("-n5", "n1 n1 n1 n1 n2"),
                                ("-n2 -c2 : -n1", "n1 n1 n2")):
            with tap.story("salloc %s uses the nodes that it was given" % options):
                expect(printed("salloc %s pvm" % options, len(wanted.split()), "$SLURMD_NODENAME"),
                       wanted, "nodes")
                settle()
        for options, last in (("--gres=gpu:2", 1), ("--gpus=3", 0), ("--gpus=4", 1),
                              ("--gpus-per-task=1", 1)):
            with tap.story("with %s each task has a GPU" % options):
                expect(printed("salloc -N2 -n4 --ntasks-per-node=2 %s pvm" % options, 4,
                               "$PVM_NODE:$CUDA_VISIBLE_DEVICES"), "0:0 0:1 1:0 1:%d" % last,
                       "GPUs")
                settle()
        with tap.story("jobs of an array share nodes, but no machine, and keep their status"):
            job = shell("sbatch --parsable -a 1-2 -N2 --export=PATH,PVM_TMP,PVM_ALLOW_ROOT %s "
                        "/bin/sh -c 'sleep 1; echo =$SLURM_ARRAY_TASK_ID; exit 3'"
                        % (build.source / "examples" / "slurm.sh"))
            settle()
            out = shell("cat slurm-*; scontrol show job " + job)
            expect(re.findall(r"(?:\] |ExitCode)=(\d)", out), list("112233"), out)
        with tap.story("nodes of a job become hosts without ssh"):
            out = shell("salloc -w n1,n2 sh -c 'pvm -pool none add n1 n2; "
                        "env -u SQUEUE_STATES squeue -h -s -o =%N; pvm halt'")
            expect(("2 successful" in out, out.count("=n")), (True, 2), out)
        with tap.story("the machines end with their jobs, also with one that is requeued"):
            job = shell("sbatch --parsable -N2 --wrap 'pvm sleep 3600'").strip()
            wait_until(lambda: len(machine.tasks("sleep")) == 2, "its tasks run")
            shell("scontrol requeuehold " + job)
            wait_until(lambda: not machine.processes(), "no process is left")
            shell("scancel " + job)
            settle()
        with tap.story("-sz on a login node means the default partition; a cube avoids busy nodes"):
            shell("salloc --no-shell -w n1")
            expect(printed("pvm -sz 2 -policy cube", 2, "$SLURMD_NODENAME"), "n2 n3", "nodes")
            shell("pvm halt")
        with tap.story("a spawn waits in the queue, and leaves it with its console"):
            console = machine.popen(["pvm", "-sz", 4, "-policy", "default", "spawn", "/bin/true"])
            expect(b"is number 1 in the queue" in console.stderr.readline(), True, "its place")
            os.kill(machine.tasks("pvm")[0], signal.SIGINT)
            wait_until(lambda: len(bed.jobs()) == 1, "its job is cancelled")
    finally:
        machine.__exit__()


def sixteen(tap, build, bed):
    for policy, spawns, jobs in (
            ("partition", [range(16), range(3)], [16]),
            ("cube", [range(3), range(8, 16), range(4, 6)], [2, 4, 8]),
            ("default", [range(5), range(5, 16)], [16])):
        with tap.story("the policy %s on 16 nodes" % policy):
            with Service(build, bed, policy=policy, fabric="off") as machine:
                leader, tids = machine.leader, []
                for numbers in spawns:
                    group = leader.spawn(len(numbers))
                    expect([leader.who(tid)["host"] for tid in group],
                           [bed.nodes[number] for number in numbers], "nodes")
                    expect(leader.ask("ring", *group), str(len(group)), "a ring")
                    tids += group
                expect(sorted(int(job[1]) for job in bed.jobs()), jobs, "nodes of jobs")
                expect(leader.ask("mcast", 1000, *tids), str(len(tids)), "messages to all")
                expect(set(leader.spawn(17 if policy == "partition" else 3)), {mppbed.OUT_OF_RES},
                       "tasks beyond the policy's room")
                machine.finish()


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    reason = slurmbed.reason_not()
    if reason:
        pvmtest.skip_all(reason)
    tap = pvmtest.Tap()
    only = sys.argv[1:]
    with tempfile.TemporaryDirectory(prefix="pvmn-slurm-") as folder:
        pvmtest.give(folder)
        tempfile.tempdir = folder  # seen on all nodes
        nodes = ["n%d" % i for i in range(1, 17)] if only == ["sixteen"] else NODES
        with slurmbed.Cluster("s0", nodes, ["w1"], shared=[folder]) as bed:
            for story in (natively, whole_nodes, policies, suspended, killed, batch, strangers,
                          in_a_job, time_limit, one_step,
                          everyday) if nodes == NODES else (sixteen,):
                if only and story.__name__ not in only:
                    continue
                story(tap, build, bed)
            if only:
                return tap.done()
            with Service(build, bed) as machine:
                tids = work(tap, machine, bed)
                lose_a_node(tap, machine, bed, tids)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
