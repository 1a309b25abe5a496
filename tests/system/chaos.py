#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""kill -9 of tasks, daemons and consoles: the others go on, and at the end nothing is left. After
one kill of each kind the full form draws more. Its seed is printed; give it as argument to repeat
the order of the kills."""
import pathlib
import random
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402

KILLS, DAEMON_KILLS, CONSOLE_KILLS = 190, 13, 17
HOSTS = 4


class Job:
    """The program chaos.c and what it says of itself."""

    def __init__(self, machine):
        self.machine = machine
        self.file = machine.tmp / "status"
        self.process = machine.popen([machine.build.helpers / "chaos", self.file])

    def status(self):
        """(rounds, hosts, workers, echoes)"""
        try:
            return tuple(int(word) for word in self.file.read_text().split())
        except (OSError, ValueError):
            return (0, 0, 0, 0)

    def expect_steady(self, hosts):
        """Waits until a whole round went with all workers of so many hosts."""
        begin = self.status()[0]

        def steady():
            if self.process.poll() is not None:
                raise pvmtest.Failure("the job ended: %s" %
                                      self.process.stdout.read().decode(errors="replace"))
            rounds, in_table, workers, _ = self.status()
            return rounds >= begin + 2 and in_table == hosts and workers == 2 * hosts
        pvmtest.wait_until(steady, "the job is whole again, it says %s" % (self.status(),))


def kill_task(machine, choose, host=None):
    pvmtest.end_pid(choose(pvmtest.wait_until(lambda: machine.spawned("chaos", host),
                                              "a worker runs")))


def kill_daemon(machine, name):
    pvmtest.end_pid(machine.daemons()[name])
    pvmtest.eventually(lambda: len(machine.host_names()), HOSTS - 1, "the host is out", step_s=0.2)
    outcome = machine.add("local")
    if "1 successful" not in outcome.out:
        raise pvmtest.Failure("no new host: %s" % outcome)


def kill_console(machine, commands, await_moment):
    console = machine.popen([machine.build.pvm], stdin=subprocess.PIPE, bufsize=0)
    console.stdin.write(commands)
    await_moment(console)
    console.kill()
    console.communicate()


def await_answer(console):
    lines = pvmtest.Lines(console)
    while "DTID" not in lines.next():
        pass


def scripted(tap, machine, job):
    for words, kill, *more in (
            ("a task of the master's host", kill_task, min, machine.name),
            ("a task of another host", kill_task, min, "h0-1"),
            ("the daemon of another host", kill_daemon, "h0-1"),
            ("a console that begins", kill_console, b"conf\n", lambda console: None),
            ("a console that has answered", kill_console, b"conf\n", await_answer)):
        with tap.story(words + " is killed, and the others go on"):
            kill(machine, *more)
            job.expect_steady(HOSTS)


def drawn(tap, machine, job, seed):
    print("# seed %d" % seed)
    chance = random.Random(seed)
    plan = [kill_daemon] * DAEMON_KILLS + [kill_console] * CONSOLE_KILLS
    plan += [kill_task] * (KILLS - len(plan))
    chance.shuffle(plan)
    with tap.story("%d drawn kills, and the others go on" % KILLS):
        for step in plan:
            if step is kill_daemon:
                kill_daemon(machine, chance.choice(sorted(set(machine.daemons()) - {machine.name})))
                job.expect_steady(HOSTS)
            elif step is kill_console:
                kill_console(machine, b"conf\n", lambda _: time.sleep(chance.random() * 0.05))
            else:
                kill_task(machine, chance.choice)
            time.sleep(chance.random() * 0.05)
        job.expect_steady(HOSTS)
    print("# the job says %s" % (job.status(),))


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    tap = pvmtest.Tap()
    with tap.story("the job started"), pvmtest.Machine(build) as machine:
        machine.start()
        machine.add("local:%d" % (HOSTS - 1))
        job = Job(machine)
        job.expect_steady(HOSTS)
        scripted(tap, machine, job)
        if sys.argv[1:] or pvmtest.FULL:
            drawn(tap, machine, job, int(sys.argv[1]) if sys.argv[1:] else int(time.time()))
        with tap.story("nothing is left after halt"):
            machine.halt()
            machine.expect_nothing_left()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
