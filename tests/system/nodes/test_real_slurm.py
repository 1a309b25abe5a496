# SPDX-License-Identifier: BSD-3-Clause
"""A real scheduler and nodes that are hosts of their own: Slurm over four nodes in namespaces, a
service node, and a workstation that reaches only that one. Needs root and Slurm."""
import contextlib
import os
import re
import signal
import tempfile
import time

import pytest

import mppbed
import pvmtest
import slurmbed
from pvmtest import wait_until

pytestmark = [pytest.mark.full, pytest.mark.root, pytest.mark.generic]

NODES = ["n1", "n2", "n3", "n4"]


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

    def hosts_of(self, tids):
        return [self.leader.who(tid)["host"] for tid in tids]

    def answering(self, tids):
        return [self.leader.who(tid)["tid"] for tid in tids]

    def shell(self, line):
        outcome = self.run(["sh", "-c", 'cd "$PVM_TMP" && ' + line], 90)
        return outcome.out + outcome.err

    def printed(self, start, count, words):
        out = self.shell(f"{start} spawn -{count} --follow /bin/sh -c 'echo ={words}'")
        return " ".join(sorted(re.findall(r"\] =(.*)", out))) or out

    def settle(self):
        wait_until(lambda: not self.bed.run(self.name, "squeue", "-h"), "all jobs have ended")


@contextlib.contextmanager
def cluster(nodes):
    if reason := slurmbed.reason_not():
        pytest.skip(reason)
    with tempfile.TemporaryDirectory(prefix="pvmn-slurm-") as folder, \
            pytest.MonkeyPatch.context() as patch:
        pvmtest.give(folder)
        patch.setattr(tempfile, "tempdir", folder)  # seen on all nodes
        with slurmbed.Cluster("s0", nodes, ["w1"], shared=[folder]) as bed:
            yield bed


@pytest.fixture(scope="module")
def bed(build):
    with cluster(NODES) as bed:
        yield bed


@pytest.fixture
def start(build, bed, enter):
    return lambda *arguments, **settings: enter(Service(build, bed, arguments, **settings))


@pytest.fixture
def login(build, bed):
    """The service node without a daemon."""
    machine = Service(build, bed)
    del machine.env["PVM_POOL"]
    machine.env.update(PATH=f"{build.bin}:{os.environ['PATH']}", SQUEUE_STATES="PENDING")
    yield machine
    machine.__exit__()


def test_tasks_run_on_the_nodes_talk_to_all_hosts_and_outlive_a_node(build):
    with cluster(NODES) as bed, Service(build, bed) as machine:  # n2 does not come back
        leader = machine.leader
        tids = leader.spawn(4)
        assert machine.hosts_of(tids) == NODES  # row 1
        assert leader.who(tids[0])["arch"] == "LINUX64MPP"
        assert [job[1] for job in bed.jobs()] == ["4"]
        leader.end(tids)
        tids = leader.spawn(3)
        assert len(bed.jobs()) == 1  # row 5
        front = leader.spawn(1, "front")
        assert machine.hosts_of(front) == ["s0"]
        assert leader.ask("mcast", 1000000, *tids, *front) == "4"  # row 30
        assert leader.ask("ring", *tids) == "3"
        assert leader.ask("meet", *tids) == "7"
        assert "1 successful" in machine.console("add w1", 90).out  # row 2
        outside = leader.spawn(1, "host", "w1")
        assert machine.hosts_of(outside) == ["w1"]
        assert float(leader.ask("pong", tids[0], outside[0], "a", "8")) > 0
        assert leader.ask("conf").split()[0] == "2"
        victim = tids.pop(machine.hosts_of(tids).index("n2"))
        leader.ask("watch", victim)
        bed.crash("n2")
        assert leader.ask("ended") == victim  # row 40
        assert machine.answering(tids) == tids
        hosts = machine.hosts_of(tid for tid in leader.spawn(3) if tid.startswith("t"))
        assert len(hosts) == 3 and "n2" not in hosts
        machine.finish()  # row 12
        for node in ("n1", "n3", "n4", "w1"):
            wait_until(lambda: not any("PVM_TMP" in pvmtest.variables_of(pid)
                                       for pid in bed.processes(node)), node + " is empty")


def test_add_makes_hosts_of_whole_nodes_which_go_back_with_them(start, bed):
    machine = start()
    assert "2 successful" in machine.console("add slurm:2", 120).out, machine.log()
    assert sorted(machine.host_names()) == ["s0", "slurm-1", "slurm-2"]
    assert machine.hosts_of(machine.leader.spawn(1, "host", "slurm-2 front"))[0] in NODES
    machine.console("delete slurm-1 slurm-2")
    wait_until(lambda: not bed.jobs(), "their jobs end")
    machine.finish()


def test_the_nodes_come_from_the_named_partition(start, bed):  # row 11
    machine = start("-sz", "3", "-pn", "fast", "-policy", "default")
    assert [job[1:] for job in wait_until(bed.jobs, "nodes are taken")] == [["3", "fast"]]
    assert [tid[0] for tid in machine.leader.spawn(3)] == ["t"] * 3
    machine.finish()


def test_as_on_the_cm5_all_nodes_are_allocated_for_one_task(start, bed):  # row 7
    machine = start(policy="partition", partition_min=4)
    assert len(machine.leader.spawn(1)) == 1
    assert bed.idle() == []
    machine.finish()


def test_as_on_the_ipsc_three_tasks_have_four_nodes_and_none_stays_after_them(start, bed):  # row 8
    machine = start(policy="cube")
    tids = machine.leader.spawn(3)
    assert [job[1] for job in bed.jobs()] == ["4"]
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


def test_nodes_exchange_messages_by_libfabric_while_the_daemon_is_stopped(start, bed):  # row 18
    machine = start(size=2, fabric="tcp;ofi_rxm")
    leader = machine.leader
    tids = leader.spawn(2)
    assert [leader.who(tid)["fabric"] for tid in tids] == ["tcp;ofi_rxm"] * 2  # row 34
    leader.ask("pong", *tids, "7d0", "8")
    worker = [pid for pid in machine.tasks("node") if "worker" in pvmtest.words_of(pid)][0]
    daemon = machine.daemons()[machine.name]
    begin = packets(worker)
    leader.order("pong", *tids, "9c40", "8")
    wait_until(lambda: packets(worker) > begin + 1000, "they talk")
    os.kill(daemon, signal.SIGSTOP)
    try:
        at_daemon, at_node = data_segments(bed, daemon), packets(worker)
        wait_until(lambda: packets(worker) > at_node + 10000, "they go on")
        came = data_segments(bed, daemon) - at_daemon
    finally:
        os.kill(daemon, signal.SIGCONT)
        os.kill(machine.master.pid, signal.SIGCONT)  # nsenter stops with it
    print("# one way between nodes %.1f us" % float(leader.lines.next()))
    assert at_daemon > 0 and came < 100
    machine.finish()


def test_a_task_that_the_scheduler_suspends_is_not_taken_for_dead(start, bed):  # row 44
    machine = start(size=2, dead_after=10)
    tids = machine.leader.spawn(2)
    machine.answering(tids)  # they run: what is suspended before is loaded late
    job = bed.jobs()[0][0]
    bed.run(bed.first, "scontrol", "suspend", job)
    time.sleep(25)  # longer than anybody may be silent
    bed.run(bed.first, "scontrol", "resume", job)
    assert machine.answering(tids) == tids
    machine.finish()


def test_a_killed_daemon_gives_the_nodes_back_and_ends_what_ran_there(start, bed):  # row 12
    machine = start()
    machine.answering(machine.leader.spawn(4))
    os.kill(machine.daemons()[machine.name], signal.SIGKILL)
    wait_until(lambda: not bed.jobs(), "squeue is empty")
    machine.leader.process.stdin.close()
    machine.expect_nothing_left()


def test_all_agents_are_one_step_which_outlives_its_part_on_one_node(start, bed):  # row 40
    machine = start()
    tids = machine.leader.spawn(4)
    assert machine.hosts_of(tids) == NODES
    assert bed.run(bed.first, "squeue", "-h", "-s", "-o", "%N") == "n[1-4]\n"
    machine.leader.ask("watch", tids[2])
    for pid in bed.processes("n3"):
        if pvmtest.read_proc(pid, "comm").strip() in (b"slurmd", b"slurmstepd", b"pvmd"):
            pvmtest.end_pid(pid, signal.SIGKILL)
    assert machine.leader.ask("ended") == tids.pop(2)
    bed.run("n3", "sh", "-c", "rm -r /run/slurm/d/*; slurmd")
    assert machine.answering(tids) == tids
    machine.finish()


def test_the_tasks_of_a_cancelled_batch_job_get_sigterm_and_their_time(login, bed):
    # Slurm may signal the child first, whose end must not end the task.
    login.env["TASK"] = ("trap 'trap \"\" TERM; sleep 6; touch saved.$PVM_NODE; exit' TERM; "
                         "touch up.$PVM_NODE; while :; do sleep 0.1; done")
    script = "cd $PVM_TMP; pvmd -f & until pvm conf; do sleep 0.2; done; pvm sh -c \"$TASK\""
    job = login.run(["sbatch", "--parsable", "-N2", "-o", "/dev/null", "--wrap", script])
    wait_until(lambda: len(list(login.tmp.glob("up.*"))) == 2, "its tasks run")
    bed.run(bed.first, "scancel", job.out.strip())
    wait_until(lambda: len(list(login.tmp.glob("saved.*"))) == 2, "they save their work")
    login.settle()


def test_the_example_batch_script_spawns_a_task_on_each_node_of_its_job(build, login):  # row 35
    outcome = login.run(["sbatch", "--wait", "-N3", "-o", login.tmp / "out",
                         build.source / "examples/slurm.sh", "node", "tell"], 120)
    out = (login.tmp / "out").read_text()
    assert outcome.status == 0, f"{outcome} {out}"
    for node in range(3):
        assert f"on node {node}" in out


def test_srun_of_a_program_that_pvm_did_not_start_finds_no_machine(build, start):  # row 4
    machine = start(size=1)
    machine.leader.spawn(1)
    assert machine.run(["srun", "-N1", "env", "-u", "PVMSOCK", "PVM_TMP=/tmp",
                        build.helpers / "node", "tell"]).status == 1
    machine.finish()


def test_a_daemon_under_salloc_has_the_nodes_of_its_job_which_ends_with_it(login, bed):  # row 12
    login.as_user = pvmtest.AS_USER + ["salloc", "-Q", "-N3", "--exclusive"]
    login.start()
    login.as_user = pvmtest.AS_USER
    login.leader = mppbed.Leader(login)
    assert len(set(login.hosts_of(login.leader.spawn(3)))) == 3
    assert len(bed.jobs()) == 1
    login.finish()


# ---- the real Slurm answers as the fake one of test_slurm_use.py does ----

@pytest.mark.parametrize("options, nodes", [("-N1", "n1"), ("-n5", "n1 n1 n1 n1 n2"),
                                            ("-n2 -c2 : -n1", "n1 n1 n2")])
def test_a_job_uses_the_nodes_that_it_was_given(login, options, nodes):
    assert login.printed(f"salloc {options} pvm", len(nodes.split()), "$SLURMD_NODENAME") == nodes
    login.settle()
    wait_until(lambda: not login.processes(), "the machine ends with its job")


@pytest.mark.parametrize("options, last", [("--gres=gpu:2", 1), ("--gpus=3", 0), ("--gpus=4", 1),
                                           ("--gpus-per-task=1", 1)])
def test_each_task_has_a_gpu(login, options, last):
    assert login.printed(f"salloc -N2 -n4 --ntasks-per-node=2 {options} pvm", 4,
                         "$PVM_NODE:$CUDA_VISIBLE_DEVICES") == f"0:0 0:1 1:0 1:{last}"
    login.settle()


def test_jobs_of_an_array_share_nodes_but_no_machine_and_keep_their_status(build, login):
    job = login.shell("sbatch --parsable -a 1-2 -N2 --export=PATH,PVM_TMP,PVM_ALLOW_ROOT "
                      f"{build.source}/examples/slurm.sh "
                      "/bin/sh -c 'sleep 1; echo =$SLURM_ARRAY_TASK_ID; exit 3'")
    login.settle()
    out = login.shell("cat slurm-*; scontrol show job " + job)
    assert re.findall(r"(?:\] |ExitCode)=(\d)", out) == list("112233"), out
    wait_until(lambda: not login.processes(), "the machines end with their jobs")


def test_nodes_of_a_job_become_hosts_without_ssh(login):
    out = login.shell("salloc -w n1,n2 sh -c 'pvm -pool none add n1 n2; "
                      "env -u SQUEUE_STATES squeue -h -s -o =%N; pvm halt'")
    assert "2 successful" in out and out.count("=n") == 2


def test_the_machine_of_a_requeued_job_ends(login):
    job = login.shell("sbatch --parsable -N2 --wrap 'pvm sleep 3600'").strip()
    wait_until(lambda: len(login.tasks("sleep")) == 2, "its tasks run")
    login.shell("scontrol requeuehold " + job)
    wait_until(lambda: not login.processes(), "no process is left")
    login.shell("scancel " + job)
    login.settle()


def test_a_cube_avoids_a_busy_node_and_a_spawn_that_needs_it_waits_in_the_queue(login, bed):
    login.shell("salloc --no-shell -w n1")
    assert login.printed("pvm -sz 2 -policy cube", 2, "$SLURMD_NODENAME") == "n2 n3"
    login.shell("pvm halt")
    console = login.popen(["pvm", "-sz", 4, "-policy", "default", "spawn", "/bin/true"])
    assert b"is number 1 in the queue" in console.stderr.readline()
    os.kill(login.tasks("pvm")[0], signal.SIGINT)
    wait_until(lambda: len(bed.jobs()) == 1, "its job is cancelled")


@pytest.mark.night
@pytest.mark.parametrize("policy, spawns, jobs", [
    ("partition", [range(16), range(3)], [16]),
    ("cube", [range(3), range(8, 16), range(4, 6)], [2, 4, 8]),
    ("default", [range(5), range(5, 16)], [16])], ids=["partition", "cube", "default"])
def test_a_historic_policy_on_16_nodes(build, policy, spawns, jobs):
    with cluster([f"n{number}" for number in range(1, 17)]) as bed, \
            Service(build, bed, policy=policy, fabric="off") as machine:
        leader, tids = machine.leader, []
        for numbers in spawns:
            group = leader.spawn(len(numbers))
            assert machine.hosts_of(group) == [bed.nodes[number] for number in numbers]
            assert leader.ask("ring", *group) == str(len(group))
            tids += group
        assert sorted(int(job[1]) for job in bed.jobs()) == jobs
        assert leader.ask("mcast", 1000, *tids) == str(len(tids))
        assert set(leader.spawn(17 if policy == "partition" else 3)) == {mppbed.OUT_OF_RES}
        machine.finish()
