#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A host's tasks have stopped before the others remove it. The test stops daemons, kills watchdogs
and cuts the network (injection.py).

    lease.py DEAD_AFTER    only counts the tasks that a stop for 0.6 of that time costs
"""
import contextlib
import os
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import injection  # noqa: E402
from pvmtest import (Failure, Machine, Tap, await_end, end_on_signals, has_signal,  # noqa: E402
                     is_alive, is_stopped, require_build, wait_until)
from stories_lib import await_voters, figure, side_by_side  # noqa: E402

HOSTS = 4
# The tasks stop 0.03 of this before the removal, so a busy watchdog has 0.3 s.
ORDER_DEAD_AFTER_S = 10
TASK = "#!/bin/sh\nexec sleep 600\n"


def expect(condition, words):
    if not condition:
        raise Failure(words)


def is_pending(pid, number):
    """The signal was sent, but the process has not had a processor since."""
    return has_signal(pid, "ShdPnd", number)


class Bed:
    """Hosts with one task that sleeps on each; the console speaks to h0."""

    def __init__(self, build, dead_after_s, net=None):
        environment = {"PVM_DEAD_AFTER": "%g" % dead_after_s}
        environment.update(net.environment() if net else {})
        self.machine = Machine(build, environment)
        path = self.machine.tmp / "bin" / "sleeper"
        path.parent.mkdir()
        path.write_text(TASK)
        path.chmod(0o755)
        self.machine.env["PVM_PATH"] = str(path.parent)

    def __enter__(self):
        self.machine.start()
        self.machine.add("local:%d" % (HOSTS - 1))
        wait_until(lambda: len(self.table()) == HOSTS, "%d hosts" % HOSTS, 60, 0.1)
        await_voters(self.machine, HOSTS)
        self.first = self.table()
        for name in self.first:
            self.machine.console("spawn -%s sleeper" % name)
        wait_until(lambda: len(self.machine.spawned("sleep")) == HOSTS, "a task on each")
        return self

    def __exit__(self, *unused):
        self.machine.__exit__()

    def table(self):
        return injection.table(self.machine)

    def task_of(self, name):
        return self.machine.spawned("sleep", name)[0]

    def watchdog_of(self, name):
        return self.machine.watchdogs(name)[0]

    def await_out(self, name):
        self.machine.await_log('"%s": failed' % name)
        wait_until(lambda: name not in self.table(), "%s is given up" % name)

    def end(self):
        self.machine.console("halt")
        self.machine.expect_nothing_left()


def frozen_daemon(build):
    """SIGSTOP for longer than the lease: the watchdog stops the task before the others give up."""
    with Bed(build, ORDER_DEAD_AFTER_S) as bed:
        daemon, task = bed.machine.daemons()["h0-2"], bed.task_of("h0-2")
        os.kill(daemon, signal.SIGSTOP)
        bed.await_out("h0-2")
        expect(is_pending(task, signal.SIGSTOP) or is_stopped(task),
               "its task is stopped when it is given up")
        os.kill(daemon, signal.SIGCONT)
        await_end(task)
        wait_until(lambda: "h0-2" in bed.table(), "it is a host again", 60, 0.1)
        bed.end()


def short_stop(build):
    """Long enough to be suspected: nothing happens."""
    with Bed(build, 20) as bed:
        tasks = sorted(bed.machine.spawned("sleep"))
        daemon = bed.machine.daemons()["h0-2"]
        os.kill(daemon, signal.SIGSTOP)
        bed.machine.await_log('"h0-2": silent')
        os.kill(daemon, signal.SIGCONT)
        bed.machine.await_log('"h0-2": responds again')
        expect(bed.table() == bed.first, "the same hosts: %s" % bed.table())
        expect(sorted(bed.machine.spawned("sleep")) == tasks, "the same tasks")
        outcome = bed.machine.console("spawn -h0-2 sleeper")
        expect("1 successful" in outcome.out, "it works on: %s" % outcome)
        bed.end()


def count_lost(build, dead_after_s):
    with Bed(build, dead_after_s) as bed:
        tasks, daemon = bed.machine.spawned("sleep"), bed.machine.daemons()["h0-2"]
        os.kill(daemon, signal.SIGSTOP)
        time.sleep(0.6 * dead_after_s)
        os.kill(daemon, signal.SIGCONT)
        time.sleep(0.3 * dead_after_s)
        figure("lost", sum(not is_alive(task) for task in tasks))


def frozen_host(build):
    """All of a host stops, as in a machine that sleeps: what wakes up is ended."""
    with Bed(build, 5) as bed:
        daemon, task, watchdog = (bed.machine.daemons()["h0-2"], bed.task_of("h0-2"),
                                  bed.watchdog_of("h0-2"))
        for pid in (daemon, watchdog, task):
            os.kill(pid, signal.SIGSTOP)
        bed.await_out("h0-2")
        expect(is_alive(task), "the task is there, stopped")
        for pid in (daemon, watchdog, task):
            with contextlib.suppress(ProcessLookupError):  # the first to wake has ended it
                os.kill(pid, signal.SIGCONT)
        wait_until(lambda: is_stopped(task) or not is_alive(task), "the task stops", 60, 0.002)
        await_end(task)
        wait_until(lambda: not is_alive(daemon) or
                   bed.table().get("h0-2", bed.first["h0-2"]) != bed.first["h0-2"],
                   "the daemon is another host, or none", 60, 0.1)
        bed.end()


def watchdog_killed(build):
    """There is another one, and it tells the others of a crash: they do not wait for silence."""
    with Bed(build, 3600) as bed:
        task, daemon, watchdog = (bed.task_of("h0-2"), bed.machine.daemons()["h0-2"],
                                  bed.watchdog_of("h0-2"))
        os.kill(watchdog, signal.SIGTERM)
        os.kill(watchdog, signal.SIGKILL)
        wait_until(lambda: set(bed.machine.watchdogs("h0-2")) - {watchdog}, "another watchdog")
        bed.machine.console("mstat h0-2\nps -a")  # so the daemon has finished setting it up
        os.kill(daemon, signal.SIGKILL)
        await_end(task)
        bed.await_out("h0-2")
        bed.end()


def cut_off(build):
    """Cut off for long: its tasks stop before the others give it up; healed, it is a host again,
    under its name, as another one."""
    with injection.network(build, 1) as net, Bed(build, ORDER_DEAD_AFTER_S, net) as bed:
        daemon, task = bed.machine.daemons()["h0-2"], bed.task_of("h0-2")
        face = net.face(daemon)
        expect(face is not None, "the relay knows the daemon")
        net.cut(face)
        net.cut("*", face)
        bed.await_out("h0-2")
        expect(is_pending(task, signal.SIGSTOP) or is_stopped(task), "its task was stopped then")
        bed.machine.await_log("no majority", "h0-2")
        expect(is_alive(daemon), "the daemon lives: %s" % bed.machine.log("h0-2")[-500:])
        net.heal()
        wait_until(lambda: "h0-2" in bed.table(), "it is a host again: %s"
                   % bed.machine.log("h0-2")[-500:], 60, 0.2)
        expect(bed.table()["h0-2"] != bed.first["h0-2"], "with another number: %s" % bed.table())
        expect(bed.machine.daemons()["h0-2"] == daemon, "the same daemon")
        expect(is_pending(task, signal.SIGKILL) or not is_alive(task), "without its task")
        outcome = bed.machine.console("spawn -h0-2 sleeper")
        expect("1 successful" in outcome.out, "it runs tasks: %s" % outcome)
        bed.machine.await_log("joins again", "h0-2")
        bed.end()


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    if sys.argv[1:]:
        with tap.story("a daemon is stopped for a while"):
            count_lost(build, float(sys.argv[1]))
        return tap.done()
    stories = [
        ("a stopped daemon's tasks stop before it is given up", lambda: frozen_daemon(build)),
        ("a stop that ends in time changes nothing", lambda: short_stop(build)),
        ("a host that was stopped as a whole ends its tasks when it wakes",
         lambda: frozen_host(build)),
        ("a watchdog that is killed is followed by another", lambda: watchdog_killed(build))]
    name = "a host that was cut off comes back as another one"
    if injection.Net.reason_not(build):
        tap.skip(name, injection.Net.reason_not(build))
    else:
        stories.append((name, lambda: cut_off(build)))
    side_by_side(tap, stories)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
