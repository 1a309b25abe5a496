# SPDX-License-Identifier: BSD-3-Clause
"""Teams on four hosts end with the bits, output and files of the undisturbed run, while members are
killed and hosts are lost at drawn moments.

PVM_TEST_SEEDS=0-199 is the long run.

The hosts share only the folder of the results. Only the host of `pvm` has the program, or its
wrapper, and that file is replaced once the team runs. A fault waits until the team has recovered
from the last, so that no state loses all its copies. With a slow reader it also waits until the
unread output has stopped the team.

Half of the teams replace their members, and half run under --restart. If such a job loses the host
of its `pvm`, the same command is given on another host. After restarts, the file of each member has
the bytes of the undisturbed run, and the file of all has each line once. After a lost `pvm` that
holds apart from the bytes that the next `pvm` names (pvm-checkpoint(5))."""
import collections
import contextlib
import os
import random
import re
import shutil
import signal
import threading
import time
from types import SimpleNamespace as Stub

import pytest

import fakessh
import pvmtest
from computers import write
from planting import CRASH, accepts, planted
from seated import without_named_bytes

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

MASTER, OTHERS = "west", ["north", "south", "east"]
PROGRAM, SIZE, PERIOD = "team_losses", 4, 3
WRAPPERS = {"no wrapper": [], "env": ["env", "WRAPPED=1"], "a script": []}
SILENT_S = 4  # PVM_DEAD_AFTER, where a host loses power


def kill(*pids):
    for number in signal.SIGSTOP, signal.SIGKILL:  # so that none sees another end
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)


def steps_of(lines):
    """{member: its (step, sum) in the order of their first lines}, and the periods between two
    commits that have a repeated line."""
    found, repeated = collections.defaultdict(list), set()
    for line, count in collections.Counter(lines).items():
        match = re.fullmatch(r"(\d) (\d+) ([^;]+);", line)
        assert match, f"a garbled line: {line[:200]!r}"
        found[match[1]].append((int(match[2]), match[3]))
        if count > 1:
            repeated.add((int(match[2]) - 1) // PERIOD)
    return found, repeated


def judge_repeats(lines, commits):
    """A line may come once more for each start from one of the |commits| before its step."""
    for line, count in collections.Counter(lines).items():
        step = int(line.split()[1])
        assert count <= 1 + sum(commit * PERIOD < step for commit in commits), (line, commits)


class Run:
    def __init__(self, machine, seed, may_wait):
        self.machine, self.random = machine, random.Random(seed)
        self.home = self.random.choice(OTHERS)
        self.kib = self.random.choice([0, 8, 300, 3000] if may_wait else [8, 300])
        self.faults = self.random.choices(["member", "member", "two"], k=self.random.randint(1, 3))
        victims = self.random.sample([host for host in OTHERS if host != self.home], 2)
        for host in [[MASTER], [self.home], victims[:1], [MASTER, victims[0]], victims,
                     [self.home, MASTER], victims[:1]][seed % 7]:
            way = self.random.choice(["crash", "crash", "delete"] + ["power"] * may_wait)
            if (way, host) == ("delete", self.home):  # its SIGTERM would make pvm end the job
                way = "crash"
            self.faults.append(way + " " + host)
        self.random.shuffle(self.faults)
        self.wrapper, self.is_slow = list(WRAPPERS)[seed % 3], seed % 2 == 0
        self.restarts = seed % 4 in (1, 2)
        self.folder, self.may_read = machine.tmp / "results", threading.Event()
        self.pids, self.ended, self.lines, self.lost = {}, set(), [], []
        self.first_home, self.has_lost_pvm = self.home, False
        self.cuts_files = machine.build.is_linux()

    def __str__(self):
        return "pvm%s on %s, %d KiB, %s, a %s reader: %s" % (
            " --restart" * self.restarts, self.home, self.kib, self.wrapper,
            "slow" if self.is_slow else "fast",
            ", ".join(self.faults))

    def at_home(self, *words, variables=""):
        return [self.machine.tmp / "rsh", self.home,
                " ".join(map(str, (variables, "exec", self.machine.build.pvm, *words)))]

    def pvm(self, *words):
        outcome = self.machine.run(self.at_home(*words), 120)
        assert outcome.status == 0, outcome
        return outcome.out

    def start(self):
        tmp = self.machine.tmp
        (self.folder / "calm").mkdir(parents=True)
        for name in "series", "members":
            (self.folder / name).touch()
        pvmtest.give(self.folder)
        write(tmp / "rsh", fakessh.script(shared=[self.folder]))
        self.machine.env.update(PVM_RSH=str(tmp / "rsh"), PVM_PATH="", PVM_RECOVERIES="20",
                                PVM_COPIES=str(2 + ("two" in self.faults)))
        if "power" in str(self.faults):
            self.machine.env["PVM_DEAD_AFTER"] = str(SILENT_S)
        self.machine.start(write(tmp / "hosts", fakessh.host_lines(OTHERS)))
        pvmtest.wait_until(lambda: len(self.machine.host_names()) == SIZE, "all hosts are there")
        self.start_job()

    def start_job(self):
        tmp = self.machine.tmp
        own, helper = tmp / self.home / "home" / PROGRAM, self.machine.build.helpers / PROGRAM
        shutil.copy(helper, own)
        if self.wrapper == "a script":
            own = own.rename(own.with_name("wrapper"))
            own.write_text('#!/bin/sh\n%s "$@"\nexit $?\n' % helper)
        options = ["--restart", "--checkpoint", self.folder / "saved", "--checkpoint-every",
                   self.random.choice([0, 0.05, 1])] * self.restarts
        with open(tmp / "err", "ab") as err:
            self.job = self.machine.popen(
                self.at_home(*options, "-np", SIZE, *WRAPPERS[self.wrapper], "./" + own.name,
                             self.folder, self.kib, variables="RESTARTS=1" * self.restarts),
                stderr=err)
        self.may_read.set()
        self.reader = threading.Thread(target=self.read_output, daemon=True)
        self.reader.start()
        pvmtest.wait_until(self.is_whole, "the team has formed")
        if not (self.restarts and self.wrapper == "a script"):  # a restart would refuse it
            own.unlink()
            write(own, "#!/bin/sh\necho another build\n")

    def read_output(self):
        for line in self.job.stdout:
            self.lines.append(" ".join(line.decode().split()).replace(" ;", ";"))
            self.may_read.wait()

    def read(self, name):
        return (self.folder / name).read_text()

    def errors(self):
        return (self.machine.tmp / "err").read_text()

    def is_whole(self):
        assert self.home != self.first_home or self.job.poll() is None, "pvm has ended"
        for seat, pid in re.findall(r"member (\d) pid (\d+)\n", self.read("members")):
            if int(pid) not in self.ended:
                self.pids[seat] = int(pid)
        living = set(self.pids.values()) - self.ended
        if self.restarts:  # the survivors of a loss are about to be killed
            generation = re.findall(r"pid (\d+)", self.read("members"))[-SIZE:]
            living &= set(map(int, generation)) & set(self.machine.spawned(PROGRAM))
        return len(living) == SIZE

    def kill_member(self):
        """It may be a replacement that has not joined yet."""
        living = sorted(set(self.machine.spawned(PROGRAM)) - self.ended)
        assert living or self.restarts
        victims = self.random.sample(living, len(living))[:1]
        self.ended.update(victims)
        kill(*victims)

    def lose_host(self, way, host):
        members, daemon = self.machine.spawned(PROGRAM, host), self.machine.daemons()[host]
        self.ended.update(members)
        self.lost.append(host)
        if host == self.home:
            members.append(self.job.pid)
            self.home = next(other for other in OTHERS if other not in self.lost)
        if way == "delete":
            self.pvm("delete", host)
        else:
            kill(daemon, *(self.machine.watchdogs(host) + members if way == "power" else ()))
        pvmtest.wait_until(lambda: host not in self.pvm("conf"), "the host is removed", step_s=0.1)

    @contextlib.contextmanager
    def stalled_reader(self, fault):
        """Only the victim's host prints much, or another host would stop the team before the
        victim holds any output."""
        sizes, host = [None], fault.partition(" ")[2]
        loud = (host and self.machine.spawned(PROGRAM, host)) or self.pids.values()
        marks = [self.folder / str(pid) for pid in loud]

        def stands_still():
            sizes.append((self.folder / "series").stat().st_size)
            return sizes[-1] == sizes[-2]
        self.may_read.clear()
        for mark in marks:
            mark.touch()
        pvmtest.wait_until(stands_still, "the team waits for the reader", step_s=0.1)
        for mark in marks:
            mark.unlink()
        try:
            yield
        finally:
            self.may_read.set()

    def strike(self, fault):
        if " " in fault:
            return self.lose_host(*fault.split())
        self.kill_member()
        if fault == "two":
            time.sleep(self.random.choice([0, 0.003, 0.01, 0.03]) * self.random.random())
            self.kill_member()

    def resume_job(self):
        """The output of the lost `pvm` breaks off, so only the later output is judged."""
        assert self.job.wait(pvmtest.STEP_LIMIT_S) != 0
        self.reader.join()
        pvmtest.wait_until(lambda: not self.machine.tasks(PROGRAM), "the other members end")
        self.first_home, self.lines, self.has_lost_pvm = self.home, [], True
        self.start_job()

    def suffer(self):
        for fault in self.faults:
            time.sleep(self.random.uniform(0, 0.03))
            is_stalled = self.is_slow and self.home == self.first_home
            with self.stalled_reader(fault) if is_stalled else contextlib.nullcontext():
                self.strike(fault)
            if self.restarts and self.home != self.first_home:
                self.resume_job()
            pvmtest.wait_until(self.is_whole, "the team is whole")
        if self.restarts:  # or it would stop before a step that a killed member has written
            reach = max([*self.written_steps(), self.last_printed_step()])
            pvmtest.wait_until(lambda: max(self.written_steps(), default=0) > reach + PERIOD,
                               "it has caught up", step_s=0.1)

    def written_steps(self):
        return map(int, re.findall(r"(?m)^\d (\d+) ", self.read("series")))

    def last_printed_step(self):
        return max((int(line.split()[1]) for line in self.lines[:]), default=0)

    def read_result(self, name):
        return without_named_bytes(self.read(name), name, self.errors() * self.has_lost_pvm)

    def check(self):
        (self.folder / "stop").touch()
        status = self.job.wait(pvmtest.STEP_LIMIT_S)
        self.reader.join()
        pvmtest.wait_until(lambda: self.read("members").count("finished") == SIZE, "all finish")
        written = Run.read_result(self, "series").splitlines()
        last = max(int(line.split()[1]) for line in written)
        calm, _ = steps_of(self.pvm("-np", SIZE, self.machine.build.helpers / PROGRAM,
                                    self.folder / "calm", self.kib, last).splitlines())
        assert [len(steps) for steps in calm.values()] == [last] * SIZE
        eras = max(self.read("members").count("member %d pid" % seat) for seat in range(SIZE))
        complete = {"the file": written}
        if self.restarts:
            return Run.check_restarts(self, status, calm, written)
        if self.home == self.first_home:
            assert status == 0 and "has recovered" in self.errors()
            complete["the output"] = self.lines
        else:  # the output breaks off, perhaps within a line
            if "power " + self.first_home in self.faults:
                assert status == -signal.SIGKILL
            else:
                assert status == 1 and "the daemon is lost" in self.errors()
            for member, steps in steps_of(filter(lambda x: ";" in x, self.lines))[0].items():
                assert steps == calm[member][:len(steps)], "the output of member " + member
        for name, lines in complete.items():
            found, repeated = steps_of(lines)
            assert found == calm, (name, [sorted(set(found[member]) ^ set(steps))[:3]
                                          for member, steps in calm.items()])
            assert len(repeated) < eras, (name, "repeats committed lines", repeated)

    def check_restarts(self, status, calm, written):
        starts = re.findall(r"the job (\w+) from (?:commit (\d+)|the beginning)", self.errors())
        commits = [int(commit or 0) for _, commit in starts]
        assert status == (self.has_lost_pvm and "counts as failed" in self.errors())
        assert len(commits) > 1
        assert steps_of(written)[0] == calm, "the file"
        judge_repeats(written, [] if self.cuts_files else commits[1:])
        for name in [f"own{seat}" for seat in range(SIZE) if self.cuts_files]:
            assert Run.read_result(self, name) == self.read("calm/" + name), "the bytes of " + name
        assert not list(self.folder.glob("*.commit*")) or self.has_lost_pvm, "a copy is left"
        first = max(index for index, (verb, _) in enumerate(starts) if verb != "restarts")
        found = steps_of(self.lines)[0]
        for member, steps in calm.items():
            due = steps[commits[first] * PERIOD:]
            assert found[member] == due, ("the output", sorted(set(found[member]) ^ set(due))[:3])
        judge_repeats(self.lines, commits[first + 1:])


@pytest.mark.faults
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 8, 21))
def test_team_ends_as_the_undisturbed_one(vm, seed):
    vm.name = MASTER
    run = Run(vm, seed, may_wait=pvmtest.FULL or bool(pvmtest.setting("SEEDS", "")))
    print(run)
    run.start()
    try:
        run.suffer()
        run.check()
    except Exception:
        print(run.errors(), run.pvm("status"))
        raise


# ---- the judge ----

STEPS = [f"{member} {step} {step * 7};" for step in range(1, 8) for member in range(4)]
CUT_OFF = {"home": "south", "errors": "the connection to the daemon is lost"}
RESTARTED = "the job starts from the beginning\nthe job restarts from commit 1"
WRONG_RUNS = dict(lost_line={"lines": STEPS[1:]}, lost_line_of_file={"series": STEPS[1:]},
                  stale={"series": [*STEPS[:-1], "3 7 42;"]}, error={"status": 1})


def is_accepted(folder, change, restarts=False):
    files = {"series": "\n".join(change.get("series", STEPS)),
             "own1": change.get("own", "1 1 7;\n"), "calm/own1": "1 1 7;\n",
             "members": "member 0 pid 1\nmember 0 pid 2\n" + "finished\n" * 4}
    return accepts(Run.check, Stub(
        folder=folder, read=lambda name: files.get(name, ""), reader=Stub(join=int), kib=0,
        job=Stub(wait=lambda _: change.get("status", 0)), pvm=lambda *_: "\n".join(STEPS),
        machine=Stub(build=Stub(helpers=folder)), lines=change.get("lines", STEPS), faults=[],
        errors=lambda: change.get("errors", "has recovered"), first_home="north",
        home=change.get("home", "north"), restarts=restarts, cuts_files=True, has_lost_pvm=False))


@planted(**WRONG_RUNS, joined_lines={"lines": ["0 1 0 1 7;", *STEPS]},
         repeated_commit={"lines": STEPS * 2}, crash={"status": CRASH},
         crash_with_its_host={**CUT_OFF, "status": CRASH}, silent_loss={**CUT_OFF, "status": 0},
         unexpected_error={**CUT_OFF, "status": 1, "errors": "out of memory"})
def test_judge(tmp_path, change, is_right):
    assert is_accepted(tmp_path, change) == is_right


@planted(**WRONG_RUNS, repeated_checkpoint={"lines": STEPS + STEPS[8:]},
         twice={"series": STEPS + STEPS[12:]}, torn={"own": "1 11 1 7;\n"},
         no_restart={"errors": "the job starts from the beginning", "lines": STEPS})
def test_judge_of_restarts(tmp_path, change, is_right):
    right = {"errors": RESTARTED, "lines": STEPS + STEPS[12:]}
    assert is_accepted(tmp_path, right | change, restarts=True) == is_right
