# SPDX-License-Identifier: BSD-3-Clause
"""A workload that checks itself, on five hosts in network namespaces, under faults.

The tasks (workload.c) write what they do into a journal, and workload_journal.py checks it. The
first round has no faults, and the daemons must not complain in it. Each further round harms two
hosts, the master like any other. Then lost hosts and tasks are replaced, and all must catch up.

PVM_TEST_SEEDS fixes the drawn faults, but not how they meet the tasks. No such round begins after
PVM_TEST_SECONDS, once each kind had its turn. PVM_TEST_KEEP names a folder for journal and logs.
"""
import json
import pathlib
import random
import re
import shutil
import signal
import time

import pytest

import injection
import logs
import netbed
import pvmtest
from cables import HOSTS, Cables, socket_of
from pvmtest import Failure, wait_until
from workload_journal import Checker, check_growth, host_of

pytestmark = pytest.mark.seconds(80)

PER_HOST = pvmtest.size(1, 2)
WHOLE_LIMIT_S = 240
# A daemon fills its tables of ended tasks, and keeps the heap that its largest backlog needed.
GROWTH_BYTES_MAX = 12 << 20
# So that one daemon grows old, its process is spared for this many rounds.
SPARED_ROUNDS = 100
MASTER, OTHER = "master", "other"
# Whether the victims' links are slowed first, the seconds, and (kind, victim) of each fault.
SCRIPT = ((True, injection.UNTIL_OUT, ("power", MASTER), ("silence", OTHER)),
          (False, injection.UNTIL_OUT, ("delete_hanging", MASTER), ("delete_cut", OTHER)),
          (False, injection.UNTIL_OUT, ("delete_cut", MASTER), ("stop", OTHER)),
          (True, 2, ("loss", MASTER), ("kill", OTHER)),
          (False, 2, ("loss", OTHER), ("delete_well", OTHER)),
          (False, 2, ("two_way", MASTER), ("kill_task", OTHER)))
# No fault of this test excuses these lines.
NEVER_LOGGED = re.compile(r"invalid|wrong|internal error|no memory|giving up|gave up|stopping:")


class Faults(Cables):
    """Each of KINDS begins a fault of a host. heal() ends them all."""
    KINDS = ("kill", "power", "stop", "delete", "one_way", "two_way", "loss", "kill_task")
    FATAL = ("kill", "power", "delete")

    def __init__(self, run, loss_share=0.1):
        super().__init__(run.network)
        self.run, self.chance = run, run.chance
        self.loss_share = loss_share

    def kill(self, host):
        pvmtest.end_pid(self.run.daemons.pop(host))

    def power(self, host):
        """Nothing of the host has time to say a word."""
        self.pull(host)
        del self.run.daemons[host]
        for number in signal.SIGSTOP, signal.SIGKILL:
            for pid in self.run.processes(host):
                pvmtest.end_pid(pid, number)
        wait_until(lambda: not [pvmtest.end_pid(pid) for pid in self.run.processes(host)],
                   "the host is off")

    def stop(self, host):
        daemon = self.run.daemons[host]
        pvmtest.end_pid(daemon, signal.SIGSTOP)
        self.undo.append(lambda: pvmtest.end_pid(daemon, signal.SIGCONT))

    def delete(self, host):
        """People delete a host also because it hangs or is cut off."""
        self.chance.choice((self.delete_well, self.delete_hanging, self.delete_cut))(host)

    def delete_hanging(self, host):
        self.stop(host)
        self.delete_well(host)

    def delete_cut(self, host):
        self.pull(host)
        self.delete_well(host)

    def delete_well(self, host):
        del self.run.daemons[host]
        console = self.run.machine.popen([self.run.build.pvm, "delete", host],
                                         env=self.run.console_environment())
        self.undo.insert(0, lambda: console.communicate(timeout=WHOLE_LIMIT_S))

    def one_way(self, host):
        self.chance.choice((self.silence, self.deafen))(host)

    def two_way(self, host):
        self.pull(host)

    def loss(self, host):
        super().loss(host, self.loss_share)

    def kill_task(self, host):
        pvmtest.end_pid(self.run.checker.tasks[self.run.members_of(host)[0]].pid)


class Run:
    def __init__(self, machine, network, seed):
        self.build, self.network, self.machine = machine.build, network, machine
        self.chance = random.Random(seed)
        self.has_loss = can_lose_packets(network)
        self.folder = machine.tmp / "work"
        self.folder.mkdir()
        self.journal = open(self.folder / "journal", "wb+", buffering=0)
        self.checker = Checker()
        self.logs = machine.logs
        self.daemons = {}  # the pids of those that must go on running
        self.pids = {}  # of all daemons that answered last
        self.hosts = {}  # tids
        self.master = None
        self.sizes = {}  # of each daemon, after each round
        self.members, self.listed = [], []
        self.victims, self.deck, self.spared = [], [], None
        self.epoch = self.rounds = self.faults = self.started = 0
        self.write_roster()

    # ---- looking ----

    def processes(self, host):
        mark = b"PVM_TMP=%s\0" % bytes(self.machine.tmp / host)
        return [pid for pid in self.machine.processes()
                if mark in pvmtest.read_proc(pid, "environ")]

    def console_environment(self):
        host = next(host for host in HOSTS if host not in self.victims)
        return dict(self.machine.env, PVMSOCK=socket_of(self.machine, host))

    def pvm(self, *words):
        return self.machine.run([self.build.pvm, *words], WHOLE_LIMIT_S,
                                env=self.console_environment()).out

    def members_of(self, host):
        return [tid for tid in self.members if host_of(tid) == self.hosts[host]]

    def look(self):
        self.checker.read(self.journal.read())
        self.logs.follow()
        for host, pid in self.daemons.items():
            assert pvmtest.is_alive(pid), "the daemon of %s has ended by itself" % host

    def watch(self, seconds):
        for _ in range(seconds):
            time.sleep(1)
            self.look()

    def await_removal(self):
        """Until the members of the other hosts were told that those of the victims have ended."""
        lost = {tid for host in self.victims for tid in self.members_of(host)}

        def are_told():
            self.look()
            return all(lost <= self.checker.tasks[tid].told for tid in set(self.members) - lost)
        wait_until(are_told, "the victims are removed", WHOLE_LIMIT_S, 0.5)

    # ---- becoming whole ----

    def write_roster(self):
        self.epoch += 1
        self.listed = list(self.members)
        words = [self.epoch, int(self.faults > 0)] + [int(tid, 16) for tid in self.members]
        (self.folder / "next").write_text(" ".join(map(str, words)))
        (self.folder / "next").rename(self.folder / "roster")

    def replace_hosts(self):
        """Adds those without a daemon; the others come back by themselves. Returns what lacks."""
        status = json.loads(self.pvm("status", "--json") or "{}")
        rows = {row["host"]: row for row in status.get("hosts", [])}
        for host in HOSTS:
            if rows and host not in rows and not self.processes(host):
                self.pvm("add", "%s ip=%s" % (host, netbed.address_of(host)))
        self.hosts = {host: row["tid"][1:] for host, row in rows.items()}
        self.master = next((host for host in rows if rows[host].get("role") == "master"), None)
        self.daemons.update({host: row["pid"] for host, row in rows.items()
                             if host not in self.victims and "pid" in row})
        self.pids = {host: row.get("pid") for host, row in rows.items()}
        return ["%s does not vote" % host for host in HOSTS if not self.pids.get(host) or
                rows[host].get("role") not in ("master", "voter")]

    def replace_members(self):
        tasks = self.checker.tasks
        self.members = [tid for tid in self.members if host_of(tid) in self.hosts.values() and
                        (not tasks[tid].pid or self.checker.is_alive(tasks[tid].pid))]
        for host in HOSTS:
            for _ in range(PER_HOST - len(self.members_of(host))):
                self.started += 1
                said = self.pvm("spawn", "-" + host, self.build.helpers / "workload", "member",
                                self.folder, self.started)
                assert self.faults or "1 successful" in said, "no member starts: " + said
                self.members += re.findall(r"^t([0-9a-f]+)$", said, re.M)
        if self.members != self.listed:
            self.write_roster()
        return ["%s lacks a member" % host for host in HOSTS
                if len(self.members_of(host)) < PER_HOST]

    def become_whole(self):
        self.look()
        subjects, debts = set(self.checker.fresh), []
        self.write_roster()

        def is_whole():
            debts.clear()
            self.look()
            debts[:] = (self.replace_hosts() or self.replace_members() or
                        self.checker.debts(self.members, self.epoch, subjects))
            return not debts
        try:
            wait_until(is_whole, "whole", WHOLE_LIMIT_S, 0.5)
        except Failure as problem:
            raise Failure("\n".join([str(problem)] + debts[:10])) from None
        self.checker.settle(self.members, subjects)
        self.daemons, self.victims = dict(self.pids), []
        for host, pid in self.daemons.items():
            sizes = self.sizes.setdefault((host, pid), [])
            sizes.append(pvmtest.own_bytes(pid))
            check_growth("the daemon of " + host, sizes[0], sizes[-1], GROWTH_BYTES_MAX)
        assert not list(filter(NEVER_LOGGED.search, self.logs.lines))

    # ---- rounds ----

    def start(self):
        home = self.machine.tmp / HOSTS[0]
        home.mkdir(mode=0o700)
        self.machine.env.update({"PVM_TMP": str(home), netbed.FOLDER: str(self.machine.tmp)})
        self.machine.start()
        self.machine.env["PVM_TMP"] = str(self.machine.tmp)
        self.become_whole()

    def calm_round(self):
        """One member leaves in order."""
        self.watch(2)
        self.members.remove(self.chance.choice(self.members))
        self.become_whole()
        counts = self.checker.counts
        assert counts["alone"] or not counts["failed"], "a call failed without a fault"
        self.machine.expect_no_complaint()

    def draw(self, kinds):
        """Each kind has its turn before one comes again."""
        self.deck = self.deck or self.chance.sample(kinds, len(kinds))
        kind = self.deck.pop()
        self.victims.append(self.chance.choice([
            host for host in HOSTS if host not in self.victims and
            (host != self.spared or kind not in Faults.FATAL)]))
        return kind, self.victims[-1]

    def drawn_round(self, kinds):
        if not self.spared or self.rounds % SPARED_ROUNDS == 0:
            self.spared = self.chance.choice(HOSTS[1:])
        drawn = [self.draw(kinds), self.draw(kinds)]
        self.round(Faults(self, self.chance.choice((0.02, 0.1, 0.3))), drawn,
                   self.chance.random() < 0.5 and self.has_loss,
                   self.chance.choice((1, 3, injection.LONG_S, injection.LONG_S)))

    def scripted_round(self, is_slow, seconds, *pairs):
        others = [host for host in HOSTS if host != self.master]
        chosen = [(kind, self.master if role == MASTER else others.pop()) for kind, role in pairs
                  if self.has_loss or kind != "loss"]
        self.victims = [host for _, host in chosen]
        self.round(Faults(self), chosen, is_slow and self.has_loss, seconds)

    def round(self, faults, chosen, is_slow, seconds):
        self.rounds += 1
        print("round %d, %s: %s%s %s" % (
            self.rounds, time.strftime("%T"), "slow links, then " * is_slow,
            " and ".join("%s of %s" % fault for fault in chosen), injection.how_long(seconds)),
            flush=True)
        self.faults += len(chosen)
        self.write_roster()
        try:
            for host in self.victims if is_slow else ():
                faults.slow(host)
            self.watch(2 * is_slow)
            for kind, host in chosen:
                getattr(faults, kind)(host)
            if seconds == injection.UNTIL_OUT:
                self.await_removal()
            else:
                self.watch(seconds)
        finally:
            faults.heal()
        self.become_whole()

    def finish(self):
        has_routes = (self.build.lib / "libpvm3seal.so").exists()
        for word in ["got", "told", "sleep", "lock", "reduce", "left"] + ["route"] * has_routes:
            assert self.checker.counts[word], "the journal has no line with " + word
        self.pvm("halt")
        self.daemons = {}
        self.machine.expect_nothing_left()
        self.look()
        if not self.has_loss:
            pytest.skip("tc or the kernel lacks tbf, clsact or the classifier bpf")

    def report(self):
        print(self.faults, "faults; lines of the journal:", dict(self.checker.counts))
        for (host, _), sizes in sorted(self.sizes.items(), key=lambda item: -len(item[1]))[:3]:
            print(f"KiB of a daemon of {host} in {len(sizes)} rounds:",
                  *(size >> 10 for size in sizes[::len(sizes) // 10 + 1]))
        if folder := pvmtest.setting("KEEP", ""):
            pathlib.Path(folder).mkdir(parents=True, exist_ok=True)
            shutil.copy(self.journal.name, folder)
            pathlib.Path(folder, "logs").write_text("\n".join(self.logs.follow()) + "\n")


def can_lose_packets(network):
    """And slow a link. Otherwise the test does all else, and counts as skipped."""
    cables = Cables(network)
    try:
        cables.slow(HOSTS[0])
        cables.loss(HOSTS[0])
    except (Failure, OSError):
        return False
    finally:
        cables.heal()
    return True


@pytest.fixture
def run(cabled, network, seed):
    run = Run(cabled, network, seed)
    with run.journal:
        yield run
        run.report()


@pytest.mark.parametrize("seed", [0])
def test_every_promise_holds_under_scripted_faults(run):
    run.start()
    run.calm_round()
    for row in SCRIPT:
        run.scripted_round(*row)
    run.finish()


@pytest.mark.full
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 1))
def test_every_promise_holds_under_drawn_faults(run):
    end_s = time.monotonic() + pvmtest.setting("SECONDS", pvmtest.size(40, 40, 160))
    kinds = [kind for kind in Faults.KINDS if run.has_loss or kind != "loss"]
    run.start()
    run.calm_round()
    while run.faults < len(kinds) or time.monotonic() < end_s:
        run.drawn_round(kinds)
    run.finish()


# ---- each check can fail: a journal that is right, with one thing wrong at a time ----

# A and B are members that live. L is lost while it holds the lock. M is a mate.
TIDS = {"A": "40001", "B": "80001", "L": "c0001", "M": "80002"}
RIGHT = """A born 1 40000 member; B born 2 80000 member; L born 3 c0000 member; A watch L
L lock; L act; L send A 1; L send A 2; L send A 3; A got L 1 1 intact; A got L 2 1 intact
A told L; L act; B lock; B act; B unlock; A lock; A act; B act; B act
0 ran t; A spawned M; A team t 1 0; M born 4 80000 mate; M send A 1; A got M 1 1 intact; M left
M reduce 3 3087; M gather 1 257 258 260 264; M scatter 2 3 520
A send B 1; B send A 1; B got A 1 2 intact; A got B 1 2 intact""".replace("\n", "; ")
# The fault, the right lines, those in their place, and the checker's words.
WRONG = (
    ("a hole", "A got L 2 1", "A got L 3 1", "follows message 1"),
    ("a message that comes twice", "A got L 2 1", "A got L 1 1", "follows message 1"),
    ("a message that nobody sent", "M send A 1; ", "", "never sent"),
    ("a changed message", "L 2 1 intact", "L 2 1 changed", "changed"),
    ("a message behind the notice", "A told L", "A told L; A got L 3 1 intact", "after the notice"),
    ("a second notice", "A told L", "A told L; A told L", "second notice"),
    ("an act after the notice", "A told L", "A told L; L act", "after its end was told"),
    ("two holders of the lock", "B unlock; ", "", "after its lock went"),
    ("a sum without a member", "3087", "2311", "sum is wrong"),
    ("a gather without a member", "260", "0", "part is wrong"),
    ("a scatter of another part", "520", "516", "part is wrong"),
    ("a task that runs twice", "0 ran t", "0 ran t; 0 ran t", "more tasks ran"),
    ("a task that runs again later", "M left", "M left; 0 ran t", "more tasks ran"),
    ("one tid for two processes", "M left", "M born 5 80000 mate", "two processes"),
    ("a reported task that never runs", "M born 4 80000 mate; ", "", "has not run"),
    ("an error of a call", "M left", "A error send -10", "got -10 from send"),
    ("a lost message between members", "; A got B 1 2 intact", "", "lacks messages of 80001"),
    ("a lost last message", "A got M 1 1 intact; ", "", "left in order"),
    ("a notice that never comes", "A told L; L act; ", "", "was not told"),
    ("a mate that hangs", "M born 4", "M born 2", "has not ended"))


def verdict(journal):
    checker = Checker(is_alive=lambda pid: pid <= 2)
    try:
        for line in journal.split("; "):
            checker.read(" ".join(TIDS.get(word, word) for word in line.split()).encode() + b"\n")
    except pvmtest.Failure as problem:
        return str(problem).partition("\n")[0]  # pytest adds the values
    return "\n".join(checker.debts([TIDS["A"], TIDS["B"]], 2, checker.fresh))


def test_a_journal_that_is_right_passes():
    assert not verdict(RIGHT)


@pytest.mark.parametrize("right, wrong, words", [row[1:] for row in WRONG],
                         ids=[row[0] for row in WRONG])
def test_a_fault_is_found(right, wrong, words):
    assert words in verdict(RIGHT.replace(right, wrong))


def test_growth_is_found():
    with pytest.raises(AssertionError, match="a daemon has grown"):
        check_growth("a daemon", 1 << 20, 3 << 20, 1 << 20)


def test_a_complaint_is_found():
    lines = ['[t80040000] 01/02 03:04:05 host "h1": ' + words for words in ("ready", "failed")]
    assert logs.complaints(lines) == lines[1:]
