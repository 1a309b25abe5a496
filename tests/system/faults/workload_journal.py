# SPDX-License-Identifier: BSD-3-Clause
"""Checks the journal of workload.c. It asks no daemon, and reads no clock.

A line is "TID WORD ARGUMENT...". Each word is a method of Checker, which says what the line means.
A line that breaks a promise raises Failure. A debt is something that has yet to happen.
"""
import collections

import pvmtest
from pvmtest import Failure

TEAM_SIZE = 4
# A write that was under way when its task was killed still arrives.
LATE_ACTS_MAX = 1


def part(turn, instance):
    return int(turn) << 8 | 1 << int(instance)


def runs(pid):
    return any("workload" in word for word in pvmtest.words_of(pid))


class Task:
    def __init__(self):
        self.pid = self.host = self.role = self.error = None
        self.end = None  # how another task learnt of it
        self.late_acts = 0
        self.has_left = False
        self.sent = collections.Counter()  # by receiver
        self.got = collections.Counter()  # by sender
        self.epochs = {}  # of each sender's last message
        self.watched = set()
        self.told = set()


class Checker:
    def __init__(self, is_alive=runs):
        self.is_alive = is_alive
        self.tasks = collections.defaultdict(Task)
        self.counts = collections.Counter()  # of the words
        self.runs = collections.Counter()  # by team
        self.runs_max = {}
        self.holder = None
        self.claimants = set()
        self.fresh = set()  # tasks that were born or spawned since the last call of settle()
        self.rest = b""

    def read(self, text):
        *lines, self.rest = (self.rest + text).split(b"\n")
        for line in lines:
            tid, word, *arguments = line.decode().split()
            self.counts[word] += 1
            try:
                getattr(self, "on_" + word)(tid, *arguments)
            except AssertionError as problem:
                raise Failure('line %d of the journal, "%s": %s' % (
                    sum(self.counts.values()), line.decode(), problem)) from None

    # ---- beginnings and ends ----

    def on_ran(self, _, team):
        """A process of this team has started. It has no tid yet."""
        self.runs[team] += 1
        self.check_runs(team)

    def on_team(self, _, team, started, unknown):
        """The spawn reported so many tasks, and so many times PvmHostFail."""
        self.runs_max[team] = int(started) + int(unknown)
        self.check_runs(team)

    def check_runs(self, team):
        assert self.runs[team] <= self.runs_max.get(team, TEAM_SIZE), \
            "more tasks ran than the spawn reported"

    def on_spawned(self, _, child):
        self.fresh.add(child)

    def on_born(self, tid, pid, host, role):
        task = self.tasks[tid]
        assert task.pid is None, "two processes have this tid"
        task.pid, task.host, task.role = int(pid), host, role
        self.fresh.add(tid)

    def on_act(self, tid):
        task = self.tasks[tid]
        if task.end:
            task.late_acts += 1
            assert task.late_acts <= LATE_ACTS_MAX, "it acts after " + task.end
        elif tid in self.claimants:
            if self.holder:
                self.tasks[self.holder].end = "its lock went to " + tid
            self.claimants.remove(tid)
            self.holder = tid

    def on_watch(self, tid, other):
        self.tasks[tid].watched.add(other)

    def on_told(self, tid, other):
        """The notice of the other's end."""
        task = self.tasks[tid]
        assert other in task.watched, "a second notice, or one that was not asked for"
        task.watched.remove(other)
        task.told.add(other)
        self.tasks[other].end = "its end was told to " + tid

    def on_left(self, tid):
        """Its pvm_exit has returned."""
        self.tasks[tid].has_left = True

    # ---- messages ----

    def on_send(self, tid, receiver, number):
        self.tasks[tid].sent[receiver] = int(number)

    def on_got(self, tid, sender, number, epoch, state):
        task = self.tasks[tid]
        assert sender not in task.told, "a message after the notice of its sender's end"
        assert int(number) == task.got[sender] + 1, "it follows message %d" % task.got[sender]
        assert int(number) <= self.tasks[sender].sent[tid], "it was never sent"
        assert state == "intact", "its bytes were changed"
        task.got[sender] += 1
        task.epochs[sender] = int(epoch)

    # ---- the lock ----

    def on_lock(self, tid):
        """It counts from the next act on, because this line may be the last write of the dead."""
        self.claimants.add(tid)

    def on_unlock(self, tid):
        self.holder = None if self.holder == tid else self.holder
        self.claimants.discard(tid)

    # ---- collective operations ----

    def on_reduce(self, _, turn, total):
        assert int(total) == sum(part(turn, i) for i in range(TEAM_SIZE)), "the sum is wrong"

    def on_gather(self, _, turn, *parts):
        assert list(map(int, parts)) == [part(turn, i) for i in range(TEAM_SIZE)], "a part is wrong"

    def on_scatter(self, _, turn, instance, value):
        assert int(value) == part(turn, instance), "the part is wrong"

    # ---- the rest ----

    def on_error(self, tid, call, status):
        """Only the end of its host excuses this."""
        self.tasks[tid].error = "%s from %s" % (status, call)

    def only_count(self, *unused):
        """A direct route opened; it sleeps; its daemon is gone; its team never met; a group call
        or a spawn returned an error."""

    on_route = on_sleep = on_orphan = on_alone = on_failed = only_count

    # ---- progress ----

    def debts(self, members, epoch, subjects):
        """Yields words for what a whole virtual machine still owes to the |members| of the roster
        with this |epoch|, and concerning the |subjects|, an earlier copy of |fresh|."""
        hosts = {self.tasks[tid].host for tid in members}
        for tid in members:
            task = self.tasks[tid]
            if task.error:
                yield "%s lives, but got %s" % (tid, task.error)
            for other in members:
                if other != tid and task.epochs.get(other) != epoch:
                    yield "%s lacks messages of %s after number %d" % (tid, other, task.got[other])
            for other in task.watched & subjects - set(members):
                yield "%s was not told of the end of %s" % (tid, other)
        for tid in subjects - set(members):
            task = self.tasks[tid]
            if task.pid is None and host_of(tid) in hosts:
                yield "%s was reported as started, but has not run" % tid
            elif task.pid and self.is_alive(task.pid):
                yield "the %s %s has not ended" % (task.role, tid)
            elif task.has_left and task.host in hosts:
                for other in members:
                    if self.tasks[other].got[tid] != task.sent[other]:
                        yield "%s lacks messages of %s, which left in order" % (other, tid)

    def settle(self, members, subjects):
        """Call when there are no debts."""
        self.fresh -= subjects - set(members)


def host_of(tid):
    return "%x" % (int(tid, 16) & 0x3ffc0000)


def check_growth(name, first_bytes, now_bytes, allowed_bytes):
    assert now_bytes - first_bytes <= allowed_bytes, name + " has grown"
