#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""An outage costs only its own time: real daemons are paused, cut off and kept busy.

    outage.py [STORY...] [--dead-after S] [--seconds S] [--tasks N] [--busy N]

The story `crowded` runs only when it is named: 64 hosts beside 40 busy processes.
"""
import argparse
import contextlib
import functools
import os
import pathlib
import shutil
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import mppbed  # noqa: E402
import injection  # noqa: E402
import pvmtest  # noqa: E402
from echoes_lib import stopped  # noqa: E402
from pvmtest import is_alive, is_stopped, wait_until  # noqa: E402
from stories_lib import await_sleep, await_voters, figure, side_by_side  # noqa: E402


@contextlib.contextmanager
def machine_of(build, hosts, **environment):
    with pvmtest.Machine(build, environment) as machine:
        machine.start("-a%g" % OPTIONS.dead_after)
        machine.add("local:%d" % (hosts - 1))
        assert len(machine.host_names()) == hosts, machine.log()
        await_voters(machine, hosts)
        yield machine


@contextlib.contextmanager
def nothing_lost(machine):
    """Runs a job that checks its messages and mailboxes, and one with timeouts, over the block."""
    table = injection.table(machine)
    job = injection.Job(machine, 1)
    job.wait_until_steady(len(table), 0, 60)
    patient = machine.popen([machine.build.helpers / "patient", int(OPTIONS.dead_after * 1.5) + 1,
                             "h0-1"])
    pvmtest.Lines(patient).next()
    yield
    began_s = time.monotonic()
    job.wait_until_steady(len(table), job.status()[0], 60)
    print("# the job goes on after %.1f s" % (time.monotonic() - began_s))
    assert job.status()[4] == 0, "tasks of the job ended"
    assert injection.table(machine) == table, machine.log()
    job.stop()
    (machine.tmp / "done").touch()
    assert patient.wait(60) == 0, "a receive timed out"


def without_majority(machine):
    """Stops the other daemons, until the end of the block."""
    return stopped(*(pid for name, pid in machine.daemons().items() if name != machine.name))


def paused(build):
    """all processes of all hosts stand still: nothing is lost, no timeout runs out"""
    with machine_of(build, 3) as machine, nothing_lost(machine), stopped(*machine.processes()):
        time.sleep(OPTIONS.seconds)


def unplugged(build):
    """no daemon hears another: nothing is lost, no timeout runs out"""
    with injection.network(build, 1) as net, \
            machine_of(build, 9, **net.environment()) as machine, nothing_lost(machine):
        net.cut("*", "*")
        time.sleep(OPTIONS.seconds)
        net.heal()


def family(build):
    """descendants of a task stop and go on with it; on Linux one that its user stopped stays so"""
    with machine_of(build, 3) as machine:
        machine.run([build.pvm, "spawn", "-h0", "/bin/sh", "-c",
                     "(setsid sleep 601 &); env -i PVM_TMP=$PVM_TMP sleep 602 & sleep 603"])
        wait_until(lambda: len(machine.tasks("sleep")) == 3, "three sleepers")
        *others, users = sorted(machine.tasks("sleep"), key=pvmtest.words_of)
        os.kill(users, signal.SIGSTOP)
        with without_majority(machine):
            wait_until(lambda: all(map(is_stopped, others)), "they are stopped", 60)
            os.kill(others[0], signal.SIGCONT)
            wait_until(lambda: is_stopped(others[0]), "one that was woken is stopped again")
            pvmtest.end_pid(*machine.watchdogs("h0"))
        wait_until(lambda: not any(map(is_stopped, others)), "the next watchdog lets them go on")
        assert all(map(is_alive, others))
        assert is_stopped(users) or not build.is_linux()  # else a skip in main()


def debugged(build):
    """a task under a debugger gets no stop signal"""
    with machine_of(build, 3) as machine:
        machine.run([build.pvm, "spawn", "-h0", shutil.which("gdb"), "-batch", "-ex", "run",
                     "--args", "/bin/sleep", "600"])
        await_sleep(wait_until(lambda: machine.spawned("sleep"), "the task runs"))
        with without_majority(machine):
            wait_until(lambda: is_stopped(*machine.spawned("gdb")), "the debugger stops", 60)
            machine.console("conf")
            assert pvmtest.is_asleep(*machine.spawned("sleep"))


def far_nodes(build):
    """a task on a compute node stops and goes on with its host"""
    with machine_of(build, 3, **mppbed.environment("far", size=2)) as machine:
        machine.console("spawn -h0 /bin/sleep 600")
        task, = wait_until(lambda: machine.tasks("sleep"), "the task runs")
        with stopped(machine.master.pid, machine.daemons()["h0-1"]):
            wait_until(lambda: is_stopped(task), "it is stopped", 60)
        wait_until(lambda: is_alive(task) and not is_stopped(task), "it goes on")


def left_alone(build):
    """a host without a majority can be looked at and halted"""
    with machine_of(build, 3) as machine, contextlib.ExitStack() as stack:
        machine.console("spawn -h0 /bin/sleep 600")
        stack.enter_context(without_majority(machine))
        question = [build.pvm, "log", "h0-1"]
        assert machine.run(question).status, "a question from before the loss gets no answer"
        machine.await_log("no majority")
        assert machine.run(question).status, "nor does a later question"
        for command, shown in (("conf", "3 hosts"), ("status", "waits"), ("log", "no majority")):
            outcome = machine.run([build.pvm, command])
            assert shown in outcome.out and "reaches no majority" in outcome.err, outcome
        machine.halt()
        wait_until(lambda: not machine.tasks("sleep"), "the task ends")


def signalled(build):
    """one SIGTERM ends `pvm PROGRAM` on a host without a majority, and its tasks end too"""
    with machine_of(build, 3) as machine:
        job = machine.popen([build.pvm, "-np", 3, "sh", "-c", "echo runs; exec sleep 600"])
        lines = pvmtest.Lines(job)
        assert [lines.next() for _ in range(3)] == ["runs"] * 3
        with without_majority(machine):
            machine.await_log("no majority")
            job.terminate()
            assert job.wait(60) == -signal.SIGTERM
            assert b"they are killed" in job.stderr.read()
            wait_until(lambda: not machine.spawned("sleep", "h0"), "the task of this host ends")
        wait_until(lambda: not machine.tasks("sleep"), "the other tasks end", 60)


def signalled_while_asking(build):
    """one SIGTERM also ends a `pvm` that wants to ask the tasks of silent hosts for their waits"""
    with machine_of(build, 3) as machine:
        job = machine.popen([build.pvm, "-np", 3, "sh", "-c",
                             "echo runs; test $PVM_INDEX = 0 || exec sleep 600"])
        lines = pvmtest.Lines(job)
        assert [lines.next() for _ in range(3)] == ["runs"] * 3
        with without_majority(machine):
            machine.await_log("no majority")
            job.terminate()
            assert job.wait(60) == -signal.SIGTERM


def gives_up(build):
    """a host gives up in the end, and the console shows why"""
    with machine_of(build, 3, PVM_MAJORITY_WAIT="1") as machine:
        machine.console("spawn -h0 /bin/sleep 600")
        with without_majority(machine):
            machine.wait_for_master(60)
            wait_until(lambda: not machine.tasks("sleep"), "the task ends")
            machine.end_all()
        outcome = machine.run([build.pvm, "log"])
        assert "no majority of the hosts was reached for 1 s" in outcome.out, outcome


def busy(build):
    """a large spawn costs no host its place"""
    with machine_of(build, 2) as machine:
        table = injection.table(machine)
        outcome = machine.console("spawn -%d /bin/sleep 600" % OPTIONS.tasks, 120)
        figure("lost", len(table.items() - injection.table(machine).items()))
        assert "%d successful" % OPTIONS.tasks in outcome.out, str(outcome)[:500]
        assert injection.table(machine) == table, machine.log()


def crowded(build):
    """64 hosts beside 40 busy processes, each in a session of its own: nothing is lost"""
    with machine_of(build, 64) as machine, nothing_lost(machine):
        burners = [machine.popen(["sh", "-c", "while :; do :; done"])
                   for _ in range(OPTIONS.busy)]
        time.sleep(OPTIONS.seconds)
        for burner in burners:
            burner.kill()
        print("# %d hosts stood still" % sum("no majority" in machine.log(name)
                                             for name in machine.daemons()))


def main():
    build = pvmtest.require_build()
    pvmtest.end_on_signals()
    tap = pvmtest.Tap()
    lacking = {unplugged: injection.Net.reason_not(build),
               debugged: not shutil.which("gdb") and "gdb is not installed"}
    if not build.is_linux():
        lacking[debugged] = "only Linux tells in time which process has a debugger"
        tap.skip("a descendant that its user stopped stays so",
                 "only Linux continues single processes, not the whole group of a task")
    chosen = []
    for story in (paused, unplugged, family, debugged, far_nodes, left_alone, signalled,
                  signalled_while_asking, gives_up, busy, crowded):
        if story.__name__ not in OPTIONS.story if OPTIONS.story else story is crowded:
            continue
        if lacking.get(story):
            tap.skip(story.__doc__, lacking[story])
            continue
        chosen.append(story)
    for group in ([story for story in chosen if story not in (busy, crowded)],
                  *([story] for story in chosen if story in (busy, crowded))):
        side_by_side(tap, [(story.__doc__, functools.partial(story, build)) for story in group])
    return tap.done()


if __name__ == "__main__":
    PARSER = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    PARSER.add_argument("story", nargs="*")
    PARSER.add_argument("--dead-after", type=float, default=5)
    PARSER.add_argument("--seconds", type=float, default=11, help="of an outage")
    PARSER.add_argument("--tasks", type=int, default=pvmtest.size(600, 960),
                        help="of the large spawn; 1,024 descriptors allow a host 495")
    PARSER.add_argument("--busy", type=int, default=40, help="processes of `crowded`")
    OPTIONS = PARSER.parse_args()
    sys.exit(main())
