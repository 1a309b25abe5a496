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
import termios
import time

import pytest

import pvmtest
from echoes import stopped
from mppbed import Leader, Multiprocessor
from pvmtest import end_pid, is_alive, wait_until

pytestmark = [pytest.mark.generic, pytest.mark.faults, pytest.mark.seconds(15)]

RESTARTS = pvmtest.setting("RESTARTS", pvmtest.size(4, 15))


def sleeper(vm):
    vm.sh(f"pvm spawn {shutil.which('sleep')} 600")
    return wait_until(lambda: vm.spawned("sleep"), "the task runs")[0]


# ---- terminals ----

def take_terminal():
    """As after a login. `nohup` and `&` hand these signals down as ignored."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
        signal.signal(number, signal.SIG_DFL)
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)


@contextlib.contextmanager
def in_terminal(vm, script):
    """Yields a shell that has printed its first line, and the keyboard of its terminal."""
    outer, inner = os.openpty()
    with open(outer, "wb", buffering=0) as keyboard:
        shell = vm.popen(["sh", "-c", script], stdin=inner, preexec_fn=take_terminal)
        os.close(inner)
        pvmtest.Lines(shell).next()
        yield shell, keyboard


@pytest.mark.parametrize("end", [
    lambda shell, keyboard: keyboard.write(b"\x03"),
    lambda shell, keyboard: keyboard.close(),
    lambda shell, keyboard: os.killpg(shell.pid, signal.SIGKILL)],
    ids=["ctrl_c", "hang_up", "kill_of_the_group"])
@pytest.mark.parametrize("start", ['echo "$(echo quit | pvm)";', "pvmd &"], ids=["pvm", "pvmd"])
def test_it_outlives_its_starter(vm, start, end):
    with in_terminal(vm, start + " exec cat") as (shell, keyboard):
        task = sleeper(vm)
        assert os.getsid(task) == vm.daemons()["h0"], "the daemon leads the session"
        wait_until(lambda: vm.tasks("cat"), "the script waits")
        end(shell, keyboard)
        shell.wait(60)
        assert "sleep" in vm.sh("pvm ps -a").out and is_alive(task)


def test_in_the_foreground_a_hang_up_does_not_end_it(vm):
    with in_terminal(vm, "pvmd; :") as (shell, keyboard):
        task = sleeper(vm)
        keyboard.close()
        shell.wait(60)
        assert "sleep" in vm.sh("pvm ps -a").out and is_alive(task)


def test_in_the_foreground_ctrl_c_ends_it(vm):
    with in_terminal(vm, "pvmd; :") as (_, keyboard):
        sleeper(vm)
        keyboard.write(b"\x03")
        vm.expect_nothing_left()


# ---- names ----

def names(vm):
    return {path: os.readlink(path) if path.is_symlink() else ""
            for path in vm.tmp.glob("pvm-*/**/*")}


def remove_and_wait(vm, path):
    before = names(vm)
    with stopped(*vm.tasks("pvmd")):
        vm.run(["rm", "-rf", path])
    wait_until(lambda: all(map(os.path.exists, before)) and names(vm) == before, f"{path} is back")


def test_removed_names_come_back(vm):
    vm.folder = vm.home  # which comes back too
    vm.start().add("local")
    task, folder = sleeper(vm), vm.host_folder("h0")
    for path in (folder / "sock", folder / "lock", folder / "log", folder.parent / "here",
                 folder.parent.parent, vm.tmp):
        remove_and_wait(vm, path)
        assert "h0 (port " in vm.sh("pvm log -0").out, "the log keeps its lines"
    leader = Leader(vm)
    assert leader.ask("ring", *leader.spawn(2)) == "2" and is_alive(task)
    for pid in vm.daemons().values():
        end_pid(pid)  # one may end with another
    leader.process.kill()
    vm.expect_nothing_left()


def test_a_console_right_after_the_removal_finds_the_same_machine(vm):
    folder = vm.start().host_folder("h0")
    with stopped(vm.master.pid):
        shutil.rmtree(folder.parent.parent)
        for made in folder.parent.parent, folder.parent, folder:
            made.mkdir(0o700)
        os.mknod(folder / "sock", stat.S_IFSOCK | 0o600)  # as between bind() and listen()
        console = vm.begin("exec pvm -nh0 add local")
        wait_until(lambda: len(vm.tasks("pvmd")) > 2, "the console starts a daemon")
        wait_until(lambda: sum(map(pvmtest.is_asleep, vm.tasks("pvmd"))) > 1, "which waits")
        (folder / "sock").unlink()
    vm.end(console)
    assert int((folder / "lock").read_text()) == vm.master.pid


def test_the_names_of_node_agents_come_back(build):
    with Multiprocessor(build, "far", size=1) as vm:
        leader = vm.leader
        first = leader.who(leader.spawn(1)[0])["tid"]
        assert "shelf" in {path.name for path in names(vm)}
        remove_and_wait(vm, vm.host_folder("h0").parent.parent)
        socket, = vm.tmp.glob("pvm-*/*.nodes/*/sock-*")
        assert leader.ask("mcast", 1000, first, *leader.spawn(1)) == "2"
        assert "h0" in vm.run([build.pvm, "conf"], env=dict(vm.env, PVMSOCK=str(socket))).out


@pytest.mark.skipif(not shutil.which("systemd-tmpfiles"),
                    reason="systemd-tmpfiles is not installed")
def test_systemd_tmpfiles_leaves_the_names_alone(vm):
    before, control = names(vm.start()), vm.write("control", "")
    with stopped(vm.master.pid):
        vm.run([shutil.which("systemd-tmpfiles"), "--clean", "-"], text=f"d {vm.tmp} - - - 0\n")
        assert not control.exists(), "the cleaner has run"
        assert names(vm) == before


# ---- from one daemon to the next ----

def test_nothing_is_left_when_halt_returns_and_the_next_start_works(vm):
    halting_s = 0
    for count in range(RESTARTS):
        vm.sh("pvm -nh0 add local")
        leader = Leader(vm)
        assert leader.ask("mcast", 8000000, *leader.spawn(2)) == "2"
        leader.process.kill()
        leader.process.communicate()
        socket = vm.host_folder("h0-1" if count % 2 else "h0") / "sock"
        began = time.monotonic()
        vm.run(["pvm", "halt"], env=dict(vm.env, PVMSOCK=str(socket)))
        halting_s += time.monotonic() - began
        assert not vm.leftovers()
    pvmtest.figure("halt_ms", halting_s / RESTARTS * 1000)


def test_a_start_during_a_halt_waits_for_it(vm):
    """A program that calls pvm_halt() dies of SIGTERM before the halt is over."""
    script = vm.write("stubborn", "#!/bin/sh\ntrap '' TERM\nsleep 600\n")
    old = vm.start().master
    vm.sh(f"pvm spawn {script}")
    wait_until(lambda: vm.spawned("sleep"), "the task runs")
    leader = Leader(vm)
    leader.ask("self")
    vm.begin("exec pvm halt")
    leader.process.wait(60)
    vm.start()
    assert not vm.tasks("sleep") and old.wait(60) == 0
    assert vm.host_names() == ["h0"]


def test_consoles_say_why_the_last_daemon_gave_up(vm):
    vm.env.update(pvmtest.NEVER_SILENT)
    vm.start().add("local:2")
    vm.await_voters(3)
    others = [pid for pid in vm.daemons().values() if pid != vm.master.pid]
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in others:
            end_pid(pid, number)
    vm.expect_nothing_left()
    why = "the virtual machine has ended"
    assert "pvm log" in vm.sh("pvm conf", status=1, err=why).err
    assert "h0 (port " in vm.sh("pvm log").out
    last, = vm.sh("pvm log -1").out.splitlines()
    assert 'host "h0" gave up' in last and why in last
    assert last in json.loads(vm.sh("pvm log --json").out)["hosts"][0]["text"]
    line, = vm.sh("pvm -nh0 add local", err=why).err.splitlines()
    assert why in vm.sh("pvm log -0").out
    vm.sh("pvm halt")
    assert last in pathlib.Path(line.split()[-1]).read_text(), "the old log stays"
    assert why not in str(vm.sh("pvm log", status=1)), "an orderly end is no failure"


@pytest.mark.parametrize("name", ["SIGABRT", "SIGSEGV", "SIGBUS"])
def test_the_log_of_a_daemon_that_crashed_stays(vm, name):
    for options in "ASAN_OPTIONS", "TSAN_OPTIONS":  # a sanitizer would report these signals itself
        vm.env[options] = vm.env.get(options, "") + ":handle_abort=0:handle_segv=0:handle_sigbus=0"
    vm.wrap = ["sh", "-c", 'ulimit -c 0; exec "$@"', "sh"]
    vm.start().sh("pvm conf")
    vm.master.send_signal(signal.Signals[name])
    vm.expect_nothing_left()
    assert vm.master.wait() == -signal.Signals[name], vm.master_end()
    assert "pvm log" in vm.sh("pvm conf", status=1, err=name).err
    lines = vm.sh("pvm log").out.splitlines()
    assert "h0 (port " in lines[0] and name in lines[-1]


def test_consoles_say_that_a_daemon_is_joining_again(vm):
    """The host learns of its removal from a voter, but the master is stopped."""
    vm.env["PVM_DEAD_AFTER"] = "5"
    vm.start().add("local:2")
    vm.await_voters(3)
    daemons = vm.daemons()
    os.kill(daemons["h0-2"], signal.SIGSTOP)
    vm.await_log('"h0-2": failed', "h0-1")
    os.kill(daemons["h0"], signal.SIGSTOP)
    os.kill(daemons["h0-2"], signal.SIGCONT)
    vm.await_log("asking to join again", "h0-2")
    vm.env["PVMSOCK"] = str(vm.host_folder("h0-2") / "sock")
    for line in "pvm conf", "pvm halt":
        assert "no daemon" not in vm.sh(line, status=1, err="join it again").err


@pytest.mark.skipif(not shutil.which("chrt"), reason="chrt is not installed")
def test_daemon_and_tasks_keep_a_scheduling_policy(vm):
    vm.wrap = ["chrt", "--batch", "0"]
    for pid in sleeper(vm.start()), vm.master.pid:
        assert os.sched_getscheduler(pid) == os.SCHED_BATCH
