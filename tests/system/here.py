#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Consoles and a second pvmd find the virtual machine as long as any of its daemons runs on this
computer, even while another is dying."""
import os
import pathlib
import signal
import socket
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import (Failure, Machine, Tap, end_on_signals, end_pid, eventually, is_alive,
                     require_build, wait_until, words_of)
from stories_lib import NEVER_SILENT, await_voters

RACES = 12


def expect(condition, words):
    if not condition:
        raise Failure(words)


def here_of(machine):
    try:
        return os.readlink(machine.host_folder("x").parent / "here")
    except OSError:
        return ""


def machine_of(build, count, environment=None):
    machine = Machine(build, environment)
    machine.start()
    machine.add("local:%d" % (count - 1))
    wait_until(lambda: len(machine.host_names()) == count, "%d hosts" % count)
    await_voters(machine, count)
    return machine


def end(machine):
    machine.console("halt")
    machine.expect_nothing_left()


def survivor(build):
    """kill -9 of the master's daemon."""
    with machine_of(build, 3, NEVER_SILENT) as machine:
        others = {name: pid for name, pid in machine.daemons().items() if name != "h0"}
        os.kill(machine.master.pid, signal.SIGKILL)
        wait_until(lambda: here_of(machine) in others, "`here` names one that lives")
        wait_until(lambda: sorted(machine.host_names()) == sorted(others),
                   "the console sees the others", 60, 0.2)
        eventually(machine.daemons, others, "and has not started another daemon")
        outcome = machine.add("local")
        expect("1 successful" in outcome.out, "hosts can be added: %s" % outcome)
        end(machine)


def without_watchdog(build):
    """The daemon and its watchdog at once: nobody of them gives anything on."""
    with machine_of(build, 3, {"PVM_DEAD_AFTER": "5"}) as machine:
        others = {name: pid for name, pid in machine.daemons().items() if name != "h0"}
        watchdogs = machine.watchdogs("h0")
        os.kill(machine.master.pid, signal.SIGSTOP)  # or it may start another watchdog
        for pid in watchdogs + [machine.master.pid]:
            os.kill(pid, signal.SIGKILL)
        wait_until(lambda: sorted(machine.host_names()) == sorted(others),
                   "the console sees the others", 60, 0.2)
        wait_until(lambda: here_of(machine) in others, "`here` names one that lives")
        machine.console("halt")
        wait_until(lambda: not machine.processes(), "all processes end")


def at_that_moment(build):
    """Consoles that begin while the daemon that `here` names dies: none begins a machine of its
    own, all connect to one of the daemons that live."""
    with machine_of(build, RACES + 2) as machine:
        daemons = machine.daemons()
        for i in range(RACES):
            victim = here_of(machine)
            expect(victim in daemons, "`here` names a daemon: %r of %s" % (victim, daemons))
            os.kill(daemons.pop(victim), signal.SIGKILL)
            time.sleep(0.0004 * i)
            outcome = machine.console("version\nconf")
            expect("DTID" in outcome.out, "a console connects: %s" % outcome)
            # A killed or refused daemon may take a moment to exit; a separate machine stays.
            wait_until(lambda: all(name in daemons for name in machine.daemons()),
                       "no other machine was begun")
            wait_until(lambda: sorted(machine.host_names()) == sorted(daemons), "the rest goes on",
                       60, 0.1)
        end(machine)


def second_master(build):
    with machine_of(build, 3) as machine:
        os.kill(machine.master.pid, signal.SIGKILL)
        outcome = machine.run([build.pvmd, "-nother"])
        expect(outcome.status == 1 and "already runs here" in outcome.err,
               "another one is refused: %s" % outcome)
        dead = machine.host_folder("h0") / "sock"
        if outcome.out.strip() == str(dead):  # it counts as living until its watchdog has woken
            wait_until(lambda: not dead.exists(), "the watchdog removes the socket")
            outcome = machine.run([build.pvmd, "-nother"])
        expect(outcome.out.strip() in [str(machine.host_folder(name) / "sock")
                                       for name in ("h0-1", "h0-2")],
               "and says where the living one is: %s" % outcome)
        wait_until(lambda: not machine.host_folder("other").exists(), "it leaves nothing")
        wait_until(lambda: len(machine.host_names()) == 2, "two hosts stay", 60, 0.2)
        end(machine)


def leaving(build):
    """In order: deleted from another host."""
    with machine_of(build, 3) as machine:
        expect(here_of(machine) == "h0", "`here` names the first")
        machine.console("delete h0")
        wait_until(lambda: here_of(machine) in ("h0-1", "h0-2"), "`here` goes on")
        wait_until(lambda: sorted(machine.host_names()) == ["h0-1", "h0-2"], "two hosts stay", 60,
                   0.2)
        end(machine)


def half_started(build, stop):
    """A new host whose master is not there: it ends with whoever started it."""
    with Machine(build, NEVER_SILENT) as machine, socket.socket(type=socket.SOCK_DGRAM) as wall:
        wall.bind(("127.0.0.1", 0))
        key = "11" * 32
        command = [build.pvmd, "-s", "-w", "-nhx", "-v", machine.vmid, "-j", "2:7",
                   "-m", "9:%s:[::ffff:127.0.0.1]:%d" % (key, wall.getsockname()[1])]
        front = machine.popen(command)
        line = front.stdout.readline().decode()
        expect("ddpro<" in line, "it answers: %r" % line)
        expect(machine.host_folder("hx").exists(), "it has its directory")
        time.sleep(0.1)
        expect(front.poll() is None, "what was started stays")
        expect(any(words_of(p)[1:2] == ["-s"] and is_alive(p) for p in machine.processes()),
               "the daemon waits")
        stop(front)
        machine.expect_nothing_left()
        expect(not list(machine.tmp.glob("pvm-*")), "its name is free")
        front.wait(60)


def close_output(front):
    front.stdout.close()
    front.stdout = None


def kill_front(front):
    end_pid(front.pid)


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    for name, story in (
            ("after the master's death the others are found", lambda: survivor(build)),
            ("also when its watchdog died with it", lambda: without_watchdog(build)),
            ("consoles that begin as daemons die find the others", lambda: at_that_moment(build)),
            ("a second master is told of the first machine", lambda: second_master(build)),
            ("a master that leaves gives on its name", lambda: leaving(build)),
            ("a host that is not wanted any more ends: nobody reads its answer",
             lambda: half_started(build, close_output)),
            ("or its starter was killed", lambda: half_started(build, kill_front))):
        with tap.story(name):
            story()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
