#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A daemon leaves nothing behind, however it ends (promise 7). With --halt only halt is tried."""
import os
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import Failure, Machine, Tap, await_end, end_on_signals, require_build, wait_until
from stories_lib import NEVER_SILENT, figure


def expect(condition, words):
    if not condition:
        raise Failure(words)


def script(machine, name, text):
    """A program that the daemon finds along its path."""
    path = machine.tmp / "bin" / name
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    machine.env["PVM_PATH"] = str(path.parent)
    return path


def spawn(machine, program, count=1):
    outcome = machine.console("spawn -%d %s" % (count, program))
    expect("%d successful" % count in outcome.out, "the tasks start: %s" % outcome)


def pids_in(path):
    return [int(word) for word in path.read_text().split()] if path.exists() else []


def by_signal(build, number):
    with Machine(build, NEVER_SILENT) as machine:
        machine.start()
        os.kill(machine.master.pid, number)
        machine.wait_for_master()
        machine.expect_nothing_left()
        expect(not list(machine.tmp.glob("pvm-*")), "no directory is left")


def ignored_signals(build):
    with Machine(build, NEVER_SILENT) as machine:
        machine.start()
        os.kill(machine.master.pid, signal.SIGHUP)
        os.kill(machine.master.pid, signal.SIGPIPE)
        outcome = machine.console("conf")
        expect("h0" in outcome.out, "it serves on: %s" % outcome)
        machine.halt()
        machine.expect_nothing_left()
        expect(not list(machine.tmp.glob("pvm-*")), "no directory is left after halt")


TASK = """#!/bin/sh
echo $$ >> %(pids)s
%(extra)s
sleep 600 &
echo $! >> %(pids)s
(setsid sleep 601 & echo $! >> %(pids)s)
wait
while :; do sleep 1; done
"""


def killed_with_tasks(build, end, extra=""):
    """Tasks with children and grandchildren, one of them in a session of its own."""
    with Machine(build, NEVER_SILENT) as machine:
        pids = machine.tmp / "pids"
        script(machine, "tree", TASK % {"pids": pids, "extra": extra})
        machine.start()
        spawn(machine, "tree", 2)
        wait_until(lambda: len(pids_in(pids)) == 6, "two tasks with two processes below each")
        began = time.monotonic()
        end(machine)
        machine.wait_for_master()
        await_end(*pids_in(pids))
        if end is halt:
            figure("halt_s", time.monotonic() - began)
        machine.expect_nothing_left()
        expect(not list(machine.tmp.glob("pvm-*")), "no directory is left")


def kill_daemon(machine):
    os.kill(machine.master.pid, signal.SIGKILL)


def terminate_daemon(machine):
    os.kill(machine.master.pid, signal.SIGTERM)


def halt(machine):
    machine.console("halt")


def killed_new_host(build):
    """kill -9 of a local host: its own watchdog cleans up, the master goes on."""
    with Machine(build, NEVER_SILENT) as machine:
        pids = machine.tmp / "pids"
        script(machine, "tree", TASK % {"pids": pids, "extra": ""})
        machine.start()
        outcome = machine.add("local")
        others = [n for n in machine.host_names() if n != "h0"]
        expect(len(others) == 1, "a second host: %s" % outcome)
        machine.console("spawn -%s tree" % others[0])
        wait_until(lambda: len(pids_in(pids)) == 3, "a task there")
        os.kill(machine.daemons()[others[0]], signal.SIGKILL)
        await_end(*pids_in(pids))
        wait_until(lambda: not machine.host_folder(others[0]).exists(), "its directory goes")
        wait_until(lambda: machine.host_names() == ["h0"], "the master drops the host", 60, 0.5)
        machine.halt()
        machine.expect_nothing_left()


def watchdog_killed(build):
    with Machine(build, NEVER_SILENT) as machine:
        machine.start()
        for pid in machine.watchdogs():
            os.kill(pid, signal.SIGKILL)
        machine.halt()
        machine.expect_nothing_left()


def same_name_again(build):
    """Deleted and added in one breath: the newcomer waits until the old one is put away."""
    with Machine(build, NEVER_SILENT) as machine:
        machine.start()
        for _ in range(5):
            outcome = machine.console("add local:3\ndelete h0-1 h0-2 h0-3\nadd local:3\nconf\n"
                                      "delete h0-1 h0-2 h0-3\n")
            expect(outcome.out.count("3 successful") == 4, "all come and go: %s" % outcome)
        machine.halt()
        machine.expect_nothing_left()


def deletes_own_host(build):
    """No answer: one whom a user started sees the connection end, a child ends with its host."""
    with Machine(build, NEVER_SILENT) as machine:
        machine.start()
        machine.add("local:2")
        one, other = [name for name in machine.host_names() if name != "h0"]
        said = [machine.tmp / "said-1", machine.tmp / "said-2"]
        machine.env["PVMSOCK"] = str(machine.host_folder(one) / "sock")
        user = machine.popen([build.helpers / "own_host", said[0]])
        del machine.env["PVMSOCK"]
        expect(user.wait(60) == 0, "a user's program goes on")
        expect(said[0].read_text() == "signal 15 status -14 result 99\n",
               "it is told that the daemon is gone: %s" % said[0].read_text())
        machine.console("spawn -%s own_host %s" % (other, said[1]))
        wait_until(lambda: machine.host_names() == ["h0"], "both hosts go", 60, 0.2)
        wait_until(lambda: not machine.host_folder(other).exists(), "with all of theirs")
        expect(said[1].read_text() == "", "the child had no answer: %s" % said[1].read_text())
        machine.halt()
        machine.expect_nothing_left()


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    stubborn = "trap '' TERM"
    for name, story in (
            ("SIGTERM ends it in order", lambda: by_signal(build, signal.SIGTERM)),
            ("SIGINT ends it in order", lambda: by_signal(build, signal.SIGINT)),
            ("SIGKILL leaves nothing", lambda: by_signal(build, signal.SIGKILL)),
            ("SIGHUP and SIGPIPE are ignored; halt leaves nothing", lambda: ignored_signals(build)),
            ("kill -9 ends tasks and what they started",
             lambda: killed_with_tasks(build, kill_daemon)),
            ("also tasks that ignore SIGTERM",
             lambda: killed_with_tasks(build, kill_daemon, stubborn)),
            ("SIGTERM ends tasks and what they started",
             lambda: killed_with_tasks(build, terminate_daemon, stubborn)),
            ("so does halt", lambda: killed_with_tasks(build, halt, stubborn)),
            ("kill -9 of a new host leaves nothing there", lambda: killed_new_host(build)),
            ("a host is deleted and added under the same name at once",
             lambda: same_name_again(build)),
            ("a task deletes its own host", lambda: deletes_own_host(build)),
            ("without its watchdog a daemon still ends in order", lambda: watchdog_killed(build))):
        if "--halt" in sys.argv and name != "so does halt":
            continue
        with tap.story(name):
            story()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
