# SPDX-License-Identifier: BSD-3-Clause
"""`pvm run` while its processes, daemons and hosts come and go.

`make check` has each pair of fault and victim once, at a point that the test chooses.
`make check-all` draws them too; PVM_TEST_SEED chooses other ones."""
import fcntl
import itertools
import os
import random
import re
import signal
import subprocess
import time

import pytest

import pvmtest
import slurmbed
import sshbed

pytestmark = [pytest.mark.root, pytest.mark.generic, pytest.mark.seconds(50)]

VICTIMS = ["run", "job", "worker", "daemon", "master"]
# Children in the job's process group, in another group, in another session, without environment.
FAMILY = """[ -e a.on ] && exec echo again
echo lost; sleep 600 & env -i PVM_TMP=$PVM_TMP timeout 600 sleep 600 & setsid sleep 600 &
: >a.on; wait"""


def begin_family(desk, options=""):
    (desk.tmp / "a.on").unlink(missing_ok=True)
    desk.script("family", FAMILY)
    run = desk.begin("pvm run %s ./family ::: 1" % options)
    desk.wait_for("a.on")
    pvmtest.wait_until(lambda: len(desk.spawned("sleep")) == 3, "the job's children run")
    return run


def gateway_of(run):
    return [pid for pid in pvmtest.children_of(run.pid) if pvmtest.program_of(pid) == "pvm-run"]


@pytest.mark.parametrize("victim", ["job", "worker", "gateway", "only daemon"])
def test_a_kill_leaves_one_result_and_no_child(desk, victim):
    run = begin_family(desk, "--retries 2" * (victim == "job"))
    pids = {"job": desk.spawned("sh"), "worker": desk.workers(), "gateway": gateway_of(run),
            "only daemon": list(desk.daemons().values())}
    os.kill(pids[victim][0], signal.SIGKILL)
    desk.end(run, "again\n")
    desk.expect_nothing_left()


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM, signal.SIGINT])
def test_a_signal_ends_the_jobs_their_children_and_the_virtual_machine(desk, number):
    run = begin_family(desk)
    os.killpg(run.pid, number)
    if number == signal.SIGINT:
        assert b"Ctrl-C again" in run.stderr.readline()
        os.killpg(run.pid, number)
    desk.end(run, "", -number)
    desk.expect_nothing_left()


def test_a_halt_a_kill_of_run_and_gateway_or_a_timeout_leaves_nothing(desk):
    run = begin_family(desk, "--log l")
    desk.sh("pvm run --log l --resume echo ::: 1", "", 255, "another pvm run is writing l")
    desk.sh("pvm halt")
    desk.end(run, "", 255, "halted")
    desk.expect_nothing_left()
    run = begin_family(desk)
    run.send_signal(signal.SIGSTOP)
    os.kill(gateway_of(run)[0], signal.SIGKILL)
    run.kill()
    desk.expect_nothing_left()
    desk.sh("""pvm run --timeout 0.2 ::: "trap '' TERM; sleep 600; :" """, "", 1, "of --timeout")
    desk.expect_nothing_left()


def test_ctrl_c_while_a_host_does_not_answer_leaves_no_daemon(desk):
    desk.script("hang", ": >%s/hang.on; exec sleep 600" % desk.tmp)
    (desk.tmp / "hosts").write_text("local dx=%s/hang\n" % desk.tmp)
    run = desk.begin("pvm run -H hosts echo ::: 1")
    desk.wait_for("hang.on")
    run.send_signal(signal.SIGINT)
    desk.end(run, "", -signal.SIGINT)
    desk.expect_nothing_left()


def test_a_new_host_gets_work_from_a_backlog_and_a_deleted_one_gives_it_back(desk):
    run = desk.start().begin("pvm run -k -j1 ::: :\\ {1..20} './hold a' './hold b'")
    desk.wait_for("a.on")
    desk.add("local")
    desk.wait_for("b.on")
    desk.sh("pvm delete h0-1")
    assert b"h0-1: lost; 1 job is back" in run.stderr.readline()
    desk.go()
    desk.end(run, "a\nb\n")


def test_a_full_disk_stops_the_run_with_the_cause_and_resume_completes_it(desk):
    desk.as_user = []
    if os.geteuid() != 0 or desk.run(["unshare", "-m", "true"]).status != 0:
        pytest.skip("needs root, for a small file system")
    for target, files in ((">>d/out", "d/out"), ("--results d", "d/1/*/stdout")):
        desk.script("sweep", "pvm run -k --log d/log --resume %s seq ::: `seq 3000 3020`" % target)
        desk.script("fill", """mkdir -p d; mount -t tmpfs -o size=64k none d
            {0} ./sweep; echo $?; mount -o remount,size=1m d; {0} ./sweep; cat {1}""".format(
            " ".join(pvmtest.AS_USER), files))
        desk.sh("unshare -m ./fill", "255\n" + "".join(
            "%d\n" % (i + 1) for n in range(3000, 3021) for i in range(n)), err="make room")


def test_output_that_a_killed_run_printed_without_logging_it_is_not_repeated(desk):
    desk.script("job", "echo $1; head -c 2000000 /dev/zero >&2")
    line = "pvm run --log l --resume ./job ::: a >>out"
    run = desk.begin(line)
    run.stderr.read(1)
    run.kill()
    run.wait()
    desk.sh("cat out; %s; cat out; ls l*" % line, "a\na\nl\n")


class Sweep:
    """A run on four hosts. Its input is handed out in portions, so that all kills find it busy."""

    def __init__(self, desk, job):
        self.desk, self.job = desk, job
        desk.start().add("local:3")
        self.begin()
        desk.wait_for("log")

    def begin(self):
        self.given = 0
        self.run = self.desk.begin("pvm run -k -j2 --retries 9 --log log --resume %s result "
                                   ">>out 2>>err" % self.job, stdin=subprocess.PIPE, bufsize=0)

    def give(self, upto):
        self.run.stdin.write(b"".join(b"%d\n" % (n + 1) for n in range(self.given, upto)))
        self.given = upto

    def logged(self):
        assert self.run.poll() in (None, 0), self.desk.read("err")
        return self.desk.read("log").splitlines()[1:]

    def targets(self, kind):
        """The processes among which a kill of this kind chooses; for jobs, their parents."""
        if kind == "run":
            return [self.run.pid]
        if kind in ("job", "worker"):
            return self.desk.workers()
        rows = [row.split() for row in self.desk.sh("pvm status").out.splitlines()]
        hosts = self.desk.host_names()  # the watchdog of a killed daemon may still be there
        return [pid for name, pid in sorted(self.desk.daemons().items()) if name in hosts and
                any(name in row and "master" in row for row in rows) == (kind == "master")]

    @staticmethod
    def kill_job(workers):
        """Jobs last a millisecond, so this takes the first it sees. Child 0 is the guard."""
        limit = time.monotonic() + 0.5
        while time.monotonic() < limit:
            for worker in workers:
                for pid in pvmtest.children_of(worker)[1:]:
                    return pvmtest.end_pid(pid)

    def repair(self, kind):
        if kind == "run":
            self.run.wait()
            self.begin()
        elif kind in ("daemon", "master"):
            pvmtest.wait_until(lambda: self.desk.run(["pvm", "conf"]).out.startswith("3 hosts"),
                               "the host is removed", 60)
            self.desk.sh("pvm add local")

    def advance(self, given, logged):
        self.give(given)
        pvmtest.wait_until(lambda: len(self.logged()) >= logged, "jobs get done", 60, 0.005)

    def expect_results(self):
        self.desk.end(self.run)
        numbers = list(range(1, self.given + 1))
        assert self.desk.read("out") == "".join("result %d\n" % number for number in numbers)
        assert [int(line.split()[0]) for line in self.logged()] == numbers
        messages = self.desk.read("err")
        assert "back in the queue" in messages and "connecting again" in messages


def test_each_victim_is_killed_while_all_hosts_have_jobs(desk):
    portion = 40
    with open(desk.tmp / "gate", "w") as gate:
        sweep = Sweep(desk, "flock -s gate echo")
        for index, kind in enumerate(VICTIMS):
            sweep.advance(index * portion + portion // 4, index * portion + portion // 4)
            fcntl.flock(gate, fcntl.LOCK_EX)
            sweep.give((index + 1) * portion)
            hosts = desk.host_names()
            pvmtest.wait_until(lambda: all(desk.spawned("flock", host) for host in hosts),
                               "a job waits on each host")
            victim = pvmtest.wait_until(
                lambda: desk.spawned("flock") if kind == "job" else sweep.targets(kind), kind)[0]
            pvmtest.end_pid(victim)
            pvmtest.await_end(victim)
            fcntl.flock(gate, fcntl.LOCK_UN)
            sweep.repair(kind)
        sweep.expect_results()


@pytest.mark.full
def test_under_drawn_kills_each_result_comes_once_and_in_order(desk):
    chance = random.Random(pvmtest.setting("SEED", "1"))
    kinds, portion = VICTIMS * pvmtest.size(2, 2, 10), 200
    chance.shuffle(kinds)
    sweep = Sweep(desk, "echo")
    # Jobs are so short that all those kills may find their workers idle.
    until_busy = ("worker" for _ in range(50)
                  if "back in the queue" not in desk.read("err"))
    for index, kind in enumerate(itertools.chain(kinds, until_busy)):
        sweep.advance(index * portion + 1, index * portion + 1)
        targets = pvmtest.wait_until(lambda: sweep.targets(kind), "a " + kind)
        sweep.advance((index + 1) * portion, index * portion + chance.randrange(2, portion // 4))
        if kind == "job":
            sweep.kill_job(targets)
        else:
            pvmtest.end_pid(chance.choice(targets))
            sweep.repair(kind)
    sweep.give((index + 1) * portion)
    sweep.expect_results()


def lose_this_computer(desk, bed):
    """All of north dies unannounced, and resumes while south's daemon still waits for it."""
    line = ("pvm run -S south --no-local -j1 --log l --resume --per-host on ::: 'echo a' "
            "'[ -e ~/on ] || (: >~/on; sleep 600); echo b' >>o")
    run = desk.popen(["bash", "-c", line])
    desk.wait_for(bed.home("south") / "on")
    pvmtest.wait_until(lambda: (bed.home("north") / "o").read_text(), "the first result is stored")
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in bed.processes("north"):
            pvmtest.end_pid(pid, number)
    # nsenter has stopped with its child, and must go on to collect it.
    pvmtest.wait_until(lambda: run.send_signal(signal.SIGCONT) or run.poll(), "nsenter ends")
    bed.await_empty("north")
    desk.sh(line + " && cat o", "a\nb\n")
    desk.sh("cd; echo south >one; pvm run -H one --no-local ::: hostname", "south\n")
    bed.await_empty("north")


@pytest.mark.full  # test_remote.py and the kills above have this without sshd
def test_files_travel_to_hosts_by_ssh_and_the_own_daemon_may_be_lost(desk):
    if sshbed.reason_not():
        pytest.skip(sshbed.reason_not())
    with sshbed.Bed(["north", "south", "east"], desk) as bed:
        desk.sh("""cd; echo south,east >hosts; pvm hosts; echo a-z A-Z >rule; mkdir in
            for n in 0 1 2 3; do yes ab$n | head -c ${n}000000 >"in/$n x.txt"; done
            echo 'tr `cat rule` <"$1" >"$2"' >shout; chmod +x shout""")
        desk.sh("cd; PVM_COPY=0 pvm run ./shout ::: rule ::: r; cat r", "A-Z A-Z\n")
        said = desk.sh("cd; pvm run --no-local ./absent ::: 1", "", 255).err
        assert re.search(r"south(, east)? gets? no jobs: .* has no program \./absent; "
                         "check its name", said), said
        desk.sh("cd ~/in; PVM_COPY=0 pvm run --no-local echo ::: 1", "", 255,
                "there is no directory %s/in" % sshbed.HOME)
        desk.sh("cd ~/in; pvm run --no-local echo ::: 1", "1\n", 0, "")
        desk.sh("A=1 B=2 pvm run --no-local --no-env --env A sh -c ::: 'echo $A$B'", "1\n")
        desk.sh("cd; pvm run --no-local --copy --basefile rule --transfer --return out/{/} "
                "./shout {} out/{/} ::: in/* no", "", 1, "cannot send no: No such file")
        desk.sh("cd; cat in/* | tr a-z A-Z | cmp - <(cat out/*) && ls out | wc -l; pvm halt", "4\n")
        job = ": >~/busy; until [ -e ~/go ]; do sleep .1; done; echo {}"
        run = desk.popen(["bash", "-c", "cd; pvm run -H hosts -kj1 --basefile rule --shell '%s' "
                          "::: a b c" % job])
        marks = [bed.home(host) / "busy" for host in bed.hosts]
        desk.wait_for(*marks)
        daemons = [p for p in bed.processes("north") if pvmtest.words_of(p)[1:] == ["hosts"]]
        for mark in marks:
            mark.unlink()
        os.kill(next(p for p in daemons if pvmtest.parent_of(p) not in daemons), signal.SIGKILL)
        desk.wait_for(*marks)
        for host in bed.hosts:
            (bed.home(host) / "go").touch()
        desk.end(run, "a\nb\nc\n", err="connecting again")
        bed.await_empty(*bed.hosts)
        desk.sh("ssh south 'ls /tmp ~' | grep 'pvm-run\\|rule\\|out'", "", 1)
        lose_this_computer(desk, bed)


@pytest.mark.full
def test_slurm_runs_jobs_and_copies_survives_scancel_and_gets_its_nodes_back(desk):
    if slurmbed.reason_not():
        pytest.skip(slurmbed.reason_not())
    with slurmbed.Cluster("s0", ["n1", "n2"], [], shared=[desk.tmp]) as bed:
        desk.wrap = bed.enter("s0") + ["env", "-C", str(desk.tmp)]
        # Slurm ends a shell's child first, so the shell must not pass its failure over.
        run = desk.begin("pvm run --slurm 2 -k -j1 --shell './hold `hostname` >&2 && echo' ::: a b")
        desk.wait_for("n1.on", "n2.on")
        for name in ("n1.on", "n2.on"):
            (desk.tmp / name).unlink()
        bed.run("s0", "scancel", *(job[0] for job in bed.jobs()))
        desk.wait_for("n1.on", "n2.on")
        desk.go()
        desk.end(run, "a\nb\n", err="n2: lost")
        desk.sh("pvm run --slurm 2 -k -n 8 %s" % (desk.build.helpers / "run_copy"), "70123456")
        desk.sh("SALLOC_TIMELIMIT=10 pvm run --slurm 2 --needs-time 5m echo ::: a", "a\n", err="")
        desk.sh("SALLOC_TIMELIMIT=10 pvm run --slurm 2 --needs-time 1h echo ::: a", "", 255,
                "and --needs-time is 1 h")
        pvmtest.wait_until(lambda: not bed.jobs(), "Slurm has no job left", step_s=0.2)
