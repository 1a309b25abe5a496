#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A daemon outlives its starter's terminal and a cleaned /tmp, and hands over to the next one.

The full measure of halts and starts: PVM_TEST_RESTARTS=200.
"""
import contextlib
import fcntl
import json
import os
import pathlib
import shutil
import signal
import stat
import sys
import termios
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from echoes_lib import stopped  # noqa: E402
from mppbed import Leader, Multiprocessor  # noqa: E402
from pvmtest import (Lines, Machine, Tap, end_on_signals, end_pid, is_alive,  # noqa: E402
                     is_asleep, require_build, size, wait_until)
from stories_lib import NEVER_SILENT, await_voters  # noqa: E402

RESTARTS = int(os.environ.get("PVM_TEST_RESTARTS", size(4, 15)))


def pvm(machine, *words):
    outcome = machine.run([machine.build.pvm, *words])
    assert outcome.status == 0, "pvm %s: %s" % (words, outcome)
    return outcome


def sleeper(machine):
    pvm(machine, "spawn", shutil.which("sleep"), "600")
    return wait_until(lambda: machine.spawned("sleep"), "the task runs")[0]


# ---- terminals ----

def take_terminal():
    """As after a login. `nohup` and `&` hand these signals down as ignored."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
        signal.signal(number, signal.SIG_DFL)
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)


@contextlib.contextmanager
def in_terminal(machine, script):
    """Yields a shell that has printed its first line, and the keyboard of its terminal."""
    outer, inner = os.openpty()
    with open(outer, "wb", buffering=0) as keyboard:
        shell = machine.popen(["sh", "-c", script, "sh", machine.build.pvm, machine.build.pvmd],
                              stdin=inner, preexec_fn=take_terminal)
        os.close(inner)
        Lines(shell).next()
        yield shell, keyboard


def outlives_starter(build):
    ends = [lambda shell, keyboard: keyboard.write(b"\x03"),
            lambda shell, keyboard: keyboard.close(),
            lambda shell, keyboard: os.killpg(shell.pid, signal.SIGKILL)]
    for script in ('echo "$(echo quit | "$1")"; exec cat', '"$2" & exec cat'):
        for end in ends:
            with Machine(build) as machine, in_terminal(machine, script) as (shell, keyboard):
                task = sleeper(machine)
                assert os.getsid(task) == machine.daemons()["h0"], "the daemon leads the session"
                wait_until(lambda: machine.tasks("cat"), "the script waits")
                end(shell, keyboard)
                shell.wait(60)
                assert "sleep" in pvm(machine, "ps", "-a").out and is_alive(task), script


def in_foreground(build):
    with Machine(build) as machine, in_terminal(machine, '"$2"; :') as (shell, keyboard):
        task = sleeper(machine)
        keyboard.close()
        shell.wait(60)
        assert "sleep" in pvm(machine, "ps", "-a").out and is_alive(task), "after the hang-up"
    with Machine(build) as machine, in_terminal(machine, '"$2"; :') as (shell, keyboard):
        sleeper(machine)
        keyboard.write(b"\x03")
        machine.expect_nothing_left()


# ---- names ----

def names(machine):
    return {path: os.readlink(path) if path.is_symlink() else ""
            for path in machine.tmp.glob("pvm-*/**/*")}


def remove_and_wait(machine, path):
    before = names(machine)
    with stopped(*machine.tasks("pvmd")):
        machine.run(["rm", "-rf", path])
    wait_until(lambda: all(map(os.path.exists, before)) and names(machine) == before,
               "%s is back" % path)


def removed_by_hand(build):
    with Machine(build) as machine:
        machine.start().add("local")
        task, folder = sleeper(machine), machine.host_folder("h0")
        for path in (folder / "sock", folder / "lock", folder / "log", folder.parent / "here",
                     folder.parent.parent, machine.tmp):
            remove_and_wait(machine, path)
            assert "h0 (port " in pvm(machine, "log", "-0").out, "the log keeps its lines"
        leader = Leader(machine)
        assert leader.ask("ring", *leader.spawn(2)) == "2" and is_alive(task), "tasks enrol"
        for pid in machine.daemons().values():
            end_pid(pid)  # one may end with another
        leader.process.kill()
        machine.expect_nothing_left()


def no_second_machine(build):
    with Machine(build) as machine:
        machine.start()
        folder = machine.host_folder("h0")
        with stopped(machine.master.pid):
            shutil.rmtree(folder.parent.parent)
            for made in folder.parent.parent, folder.parent, folder:
                made.mkdir(0o700)
            os.mknod(folder / "sock", stat.S_IFSOCK | 0o600)  # as between bind() and listen()
            console = machine.popen([build.pvm, "-nh0", "add", "local"])
            wait_until(lambda: len(machine.tasks("pvmd")) > 2, "the console starts a daemon")
            wait_until(lambda: sum(map(is_asleep, machine.tasks("pvmd"))) > 1, "which waits")
            (folder / "sock").unlink()
        assert console.wait(60) == 0, console.stderr.read()
        assert int((machine.host_folder("h0") / "lock").read_text()) == machine.master.pid


def agents(build):
    with Multiprocessor(build, "far", size=1) as machine:
        leader = machine.leader
        first = leader.who(leader.spawn(1)[0])["tid"]
        assert any(path.name == "shelf" for path in names(machine))
        remove_and_wait(machine, machine.host_folder("h0").parent.parent)
        socket, = machine.tmp.glob("pvm-*/*.nodes/*/sock-*")
        assert leader.ask("mcast", 1000, first, *leader.spawn(1)) == "2"
        outcome = machine.run([build.pvm, "conf"], env=dict(machine.env, PVMSOCK=str(socket)))
        assert "h0" in outcome.out, outcome


def aged(build):
    with Machine(build) as machine:
        machine.start()
        before, control = names(machine), machine.tmp / "control"
        control.touch()
        with stopped(machine.master.pid):
            machine.run(["systemd-tmpfiles", "--clean", "-"], text="d %s - - - 0\n" % machine.tmp)
            assert not control.exists(), "the cleaner has run"
            assert names(machine) == before


# ---- from one daemon to the next ----

def restarts(build):
    with Machine(build) as machine:
        halting_s = 0
        for count in range(RESTARTS):
            pvm(machine, "-nh0", "add", "local")
            leader = Leader(machine)
            assert leader.ask("mcast", 8000000, *leader.spawn(2)) == "2"
            leader.process.kill()
            leader.process.communicate()
            socket = machine.host_folder("h0-1" if count % 2 else "h0") / "sock"
            began = time.monotonic()
            machine.run([build.pvm, "halt"], env=dict(machine.env, PVMSOCK=str(socket)))
            halting_s += time.monotonic() - began
            assert not machine.leftovers(), "something is left after halt %d" % count
        print("# %d halts, %.0f ms each" % (RESTARTS, halting_s / RESTARTS * 1000))


def start_during_halt(build):
    """A program that calls pvm_halt() dies of SIGTERM before the halt is over."""
    with Machine(build) as machine:
        script = machine.tmp / "stubborn"
        script.write_text("#!/bin/sh\ntrap '' TERM\nsleep 600\n")
        script.chmod(0o755)
        old = machine.start().master
        pvm(machine, "spawn", script)
        wait_until(lambda: machine.spawned("sleep"), "the task runs")
        leader = Leader(machine)
        leader.ask("self")
        machine.popen([build.pvm, "halt"])
        leader.process.wait(60)
        machine.start()
        assert not machine.tasks("sleep") and old.wait(60) == 0
        assert machine.host_names() == ["h0"]


def gave_up(build):
    with Machine(build, NEVER_SILENT) as machine:
        machine.start().add("local:2")
        wait_until(lambda: pvm(machine, "status").out.count("voter") == 2, "all hosts vote")
        others = [pid for pid in machine.daemons().values() if pid != machine.master.pid]
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pid in others:
                end_pid(pid, number)
        machine.expect_nothing_left()
        why = "the virtual machine has ended"
        told = machine.run([build.pvm, "conf"])
        assert told.status == 1 and why in told.err and "pvm log" in told.err, told
        assert "h0 (port " in pvm(machine, "log").out
        last, = pvm(machine, "log", "-1").out.splitlines()
        assert 'host "h0" gave up' in last and why in last, last
        assert json.loads(pvm(machine, "log", "--json").out)["hosts"][0]["text"].count(last)
        line, = pvm(machine, "-nh0", "add", "local").err.splitlines()
        assert why in line and why in pvm(machine, "log", "-0").out, line
        pvm(machine, "halt")
        assert last in pathlib.Path(line.split()[-1]).read_text(), "the old log stays"
        told = machine.run([build.pvm, "log"])
        assert told.status == 1 and why not in str(told), "an orderly end is no failure"


def crashed(build):
    """A sanitizer would report these signals itself."""
    unhandled = {name: os.environ.get(name, "") + ":handle_abort=0:handle_segv=0:handle_sigbus=0"
                 for name in ("ASAN_OPTIONS", "TSAN_OPTIONS")}
    without_core = ["sh", "-c", 'ulimit -c 0; exec "$@"', "sh"]
    for number in signal.SIGABRT, signal.SIGSEGV, signal.SIGBUS:
        with Machine(build, unhandled, wrap=without_core) as machine:
            pvm(machine.start(), "conf")
            machine.master.send_signal(number)
            machine.expect_nothing_left()
            assert machine.master.wait() == -number, machine.master_end()
            told = machine.run([build.pvm, "conf"])
            assert told.status == 1 and number.name in told.err and "pvm log" in told.err, told
            lines = pvm(machine, "log").out.splitlines()
            assert "h0 (port " in lines[0] and number.name in lines[-1], lines


def rejoins(build):
    """The host learns of its removal from a voter, but the master is stopped."""
    with Machine(build, {"PVM_DEAD_AFTER": "5"}) as machine:
        machine.start().add("local:2")
        await_voters(machine, 3)
        daemons = machine.daemons()
        os.kill(daemons["h0-2"], signal.SIGSTOP)
        machine.await_log('"h0-2": failed', "h0-1")
        os.kill(daemons["h0"], signal.SIGSTOP)
        os.kill(daemons["h0-2"], signal.SIGCONT)
        machine.await_log("asking to join again", "h0-2")
        machine.env["PVMSOCK"] = str(machine.host_folder("h0-2") / "sock")
        for command in "conf", "halt":
            told = machine.run([build.pvm, command])
            assert told.status == 1 and "join it again" in told.err, told
            assert "no daemon" not in told.err, told


def policy_is_kept(build):
    with Machine(build, wrap=["chrt", "--batch", "0"]) as machine:
        machine.start()
        for pid in (sleeper(machine), machine.master.pid):
            assert os.sched_getscheduler(pid) == os.SCHED_BATCH


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    needs = {aged: "systemd-tmpfiles", policy_is_kept: "chrt"}
    for name, story in (
            ("Ctrl-C, a hang-up or a kill of its starter's group ends nothing", outlives_starter),
            ("in the foreground Ctrl-C ends it, and a hang-up does not", in_foreground),
            ("removed names come back", removed_by_hand),
            ("a console right after the removal finds the same machine", no_second_machine),
            ("the names of node agents come back", agents),
            ("systemd-tmpfiles leaves the names alone", aged),
            ("nothing is left when halt returns, and the next start works", restarts),
            ("a start during a halt waits for it", start_during_halt),
            ("consoles say why the last daemon gave up", gave_up),
            ("the log of a daemon that crashed stays", crashed),
            ("consoles say that a daemon is joining again, not that none runs", rejoins),
            ("daemon and tasks keep a scheduling policy", policy_is_kept)):
        if story in needs and not shutil.which(needs[story]):
            tap.skip(name, needs[story] + " is not installed")
            continue
        with tap.story(name):
            story(build)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
