#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Eight real hosts: everybody who asked is told that a daemon was killed, that one is silent, that
a task has ended; the master's too. A kill is told without waiting for silence.

    crash.py [KILLS] [STOPS] [DEAD_AFTER...]    2 kills, and 1 stop with 5 s unless told otherwise

The second kill is the master's, and then every fourth.
The full measure of docs/reliability.md: crash.py 20 5 5 1. Times are from the signal to the notice
in the task, over all notices; a table is printed.
"""
import os
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import (Failure, Lines, Machine, Tap, end_on_signals, end_pid, require_build, size,
                     wait_until)
from stories_lib import NEVER_SILENT, await_voters, figure

KILLS = int(sys.argv[1]) if len(sys.argv) > 1 else size(2, 4)
STOPS = int(sys.argv[2]) if len(sys.argv) > 2 else 1
DEAD_AFTERS_S = [float(word) for word in sys.argv[3:]] or [5]
HOSTS, PER_HOST = 8, 4


def expect(condition, words):
    if not condition:
        raise Failure(words)


def show(what, times_s):
    times_s = sorted(times_s)
    print("# %-44s median %8.2f ms, slowest %8.2f ms of %3d" % (
        what, times_s[len(times_s) // 2] * 1000, times_s[-1] * 1000, len(times_s)))


class Job:
    """The program scale.c, enrolled at |host|, with tasks on all hosts."""

    def __init__(self, machine, host, tasks):
        environment = dict(machine.env, PVMSOCK=str(machine.host_folder(host) / "sock"))
        wait_until(lambda: machine.run([machine.build.pvm, "conf"], env=environment).out.startswith(
            "%d hosts" % HOSTS), "%s knows all hosts" % host, 60, 0.2)
        self.process = machine.popen([machine.build.helpers / "scale", tasks], stdin=-1,
                                     env=environment)
        self.lines = Lines(self.process)
        said = self.lines.next(60)
        expect(said == "waiting", "the job begins: " + said)

    def say(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def watch_host(self, name):
        """Tasks on all other hosts ask for the end of that one; how many."""
        self.say("host " + name)
        words = self.lines.next().split()
        expect(words[:1] == ["asked"], "the tasks ask: %s" % words)
        return int(words[1])

    def told_s(self):
        """The times at which the notices came."""
        self.say("told")
        times_s = []
        while True:
            line = self.lines.next()
            if line == "done":
                return times_s
            times_s.append(float(line) / 1e6)

    def notices_s(self, count):
        self.say("notify %d" % count)
        times_s = []
        while True:
            words = self.lines.next().split()
            if words[0] == "done":
                return times_s
            expect(words[0] == "0", "a notice: %s" % words)
            times_s.append(int(words[1]) / 1e6)

    def end(self):
        self.process.stdin.close()
        self.process.wait(60)


def table(machine):
    return sorted(machine.host_names())


def make_whole(machine):
    """Eight hosts again."""
    missing = wait_until(lambda: HOSTS - len(table(machine)), "the host is out", 60, 0.2)
    outcome = machine.add("local:%d" % missing)
    wait_until(lambda: len(table(machine)) == HOSTS, "%d hosts again: %s" % (HOSTS, outcome), 60,
               0.2)
    await_voters(machine, HOSTS)


def lose(machine, victim, number):
    """Signals the daemon of |victim|; seconds until each of the others was told."""
    home = sorted(name for name in table(machine) if name != victim)[-1]
    job = Job(machine, home, HOSTS * PER_HOST)
    asked = job.watch_host(victim)
    expect(asked == HOSTS - 1, "all others ask: %d" % asked)
    pid = machine.daemons()[victim]
    began_s = time.time()
    os.kill(pid, number)
    times_s = [at_s - began_s for at_s in job.told_s()]
    expect(len(times_s) == asked, "all are told: %s" % times_s)
    job.end()
    end_pid(pid)
    return times_s


def machine_of_eight(build, environment):
    machine = Machine(build, environment)
    machine.start()
    machine.add("local:%d" % (HOSTS - 1))
    wait_until(lambda: len(table(machine)) == HOSTS, "%d hosts" % HOSTS)
    await_voters(machine, HOSTS)
    return machine


def kills(build):
    others_s, masters_s = [], []
    with machine_of_eight(build, NEVER_SILENT) as machine:
        for i in range(KILLS):
            master = leader(machine)
            others = [name for name in table(machine) if name != master]
            is_master = i % 4 == 1
            victim = master if is_master else others[i * 3 % len(others)]
            times_s = lose(machine, victim, signal.SIGKILL)
            (masters_s if is_master else others_s).extend(times_s)
            make_whole(machine)
        job = Job(machine, table(machine)[0], HOSTS * PER_HOST)
        ends_s = job.notices_s(20)
        job.end()
        expect(len(ends_s) == 20, "each end of a task is told: %s" % ends_s)
        for name, what, times_s in (("daemon_ms", "kill -9 of a daemon", others_s),
                                    ("master_ms", "kill -9 of the master's", masters_s),
                                    ("task_ms", "end of a task", ends_s)):
            if times_s:
                show(what, times_s)
                figure(name, max(times_s) * 1000)
        machine.console("halt")
        machine.expect_nothing_left()


def leader(machine):
    """The host whose daemon has led last, as the logs have it."""
    found = (0, machine.name)
    for name in machine.daemons():
        for line in machine.log(name).splitlines():
            if "is master now, term" in line:
                found = max(found, (int(line.rsplit("term", 1)[1].split()[0]), name))
    return found[1]


def stops(build, dead_after_s):
    all_s = []
    with machine_of_eight(build, {"PVM_DEAD_AFTER": "%g" % dead_after_s}) as machine:
        for i in range(STOPS):
            names = sorted(n for n in machine.daemons() if n != leader(machine))
            victim = names[i % len(names)]
            all_s += lose(machine, victim, signal.SIGSTOP)
            log = machine.log(leader(machine))
            expect('"%s": silent for too long' % victim in log, "the master says why: " + log)
            if i + 1 < STOPS:
                make_whole(machine)
        show("SIGSTOP of a daemon, dead after %g s" % dead_after_s, all_s)
        figure("silent", max(all_s) / dead_after_s)
        machine.console("halt")
        machine.expect_nothing_left()


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    with tap.story("kills of daemons and the master, and ends of tasks, are told without silence"):
        kills(build)
    for dead_after_s in DEAD_AFTERS_S:
        with tap.story("a silent host is removed and all are told, dead after %g s" % dead_after_s):
            stops(build, dead_after_s)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
