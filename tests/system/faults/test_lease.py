# SPDX-License-Identifier: BSD-3-Clause
"""A host's tasks have stopped before the others remove it. The test stops daemons, kills watchdogs
and cuts the network."""
import os
import signal

import pytest

from echoes import stopped
from injection import finish, start_hosts, table
from pvmtest import await_end, has_signal, is_alive, is_stopped, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.generic, pytest.mark.seconds(40)]

HOSTS = 4
VICTIM = "h0-2"
# The tasks stop 0.03 of this before the removal, so a busy watchdog has 0.3 s.
ORDER_DEAD_AFTER_S = 10


def is_pending(pid, number):
    """The signal was sent, but the process has not had a processor since."""
    return has_signal(pid, "ShdPnd", number)


def spawn(vm, host):
    assert "1 successful" in vm.console(f"spawn -{host} /bin/sleep 600").out


def start(vm, dead_after_s):
    """Hosts with one task that sleeps on each. Returns the daemon and the task of the VICTIM."""
    vm.env["PVM_DEAD_AFTER"] = f"{dead_after_s:g}"
    start_hosts(vm, HOSTS).await_voters(HOSTS)
    for host in table(vm):
        spawn(vm, host)
    wait_until(lambda: len(vm.spawned("sleep")) == HOSTS, "a task on each")
    return vm.daemons()[VICTIM], *vm.spawned("sleep", VICTIM)


def await_out(vm):
    vm.await_log(f'"{VICTIM}": failed')
    wait_until(lambda: VICTIM not in table(vm), "it is given up")


def test_the_tasks_of_a_stopped_daemon_stop_before_it_is_given_up(vm):
    daemon, task = start(vm, ORDER_DEAD_AFTER_S)
    with stopped(daemon):
        await_out(vm)
        assert is_pending(task, signal.SIGSTOP) or is_stopped(task)
    await_end(task)
    wait_until(lambda: VICTIM in table(vm), "it is a host again", step_s=0.1)
    finish(vm)


def test_a_stop_that_ends_in_time_changes_nothing(vm):
    daemon, _ = start(vm, 20)
    hosts, tasks = table(vm), vm.spawned("sleep")
    with stopped(daemon):
        vm.await_log(f'"{VICTIM}": silent')
    vm.await_log(f'"{VICTIM}": responds again')
    assert table(vm) == hosts
    assert vm.spawned("sleep") == tasks
    spawn(vm, VICTIM)
    finish(vm)


def test_a_host_that_was_stopped_as_a_whole_ends_its_tasks_when_it_wakes(vm):
    """As a computer that sleeps."""
    daemon, task = start(vm, 5)
    tid = table(vm)[VICTIM]
    with stopped(daemon, vm.watchdogs(VICTIM)[0], task):
        await_out(vm)
        assert is_alive(task)
    await_end(task)
    wait_until(lambda: not is_alive(daemon) or table(vm).get(VICTIM, tid) != tid,
               "the daemon is another host, or none", step_s=0.1)
    finish(vm)


def test_a_killed_watchdog_is_followed_by_another(vm):
    """That one tells the others of a crash: they do not wait for silence."""
    daemon, task = start(vm, 3600)
    watchdog = vm.watchdogs(VICTIM)[0]
    os.kill(watchdog, signal.SIGTERM)
    os.kill(watchdog, signal.SIGKILL)
    wait_until(lambda: set(vm.watchdogs(VICTIM)) - {watchdog}, "another watchdog")
    vm.console(f"mstat {VICTIM}\nps -a")  # so the daemon has finished setting it up
    os.kill(daemon, signal.SIGKILL)
    await_end(task)
    await_out(vm)
    finish(vm)


def test_a_host_that_was_cut_off_comes_back_as_another_one(vm, net):
    daemon, task = start(vm, ORDER_DEAD_AFTER_S)
    tid, face = table(vm)[VICTIM], net.face(daemon)
    assert face is not None
    net.cut(face)
    net.cut("*", face)
    await_out(vm)
    assert is_pending(task, signal.SIGSTOP) or is_stopped(task)
    vm.await_log("no majority", VICTIM)
    assert is_alive(daemon)
    net.heal()
    assert wait_until(lambda: table(vm).get(VICTIM), "it is a host again", step_s=0.2) != tid
    assert vm.daemons()[VICTIM] == daemon
    assert is_pending(task, signal.SIGKILL) or not is_alive(task)
    spawn(vm, VICTIM)
    vm.await_log("joins again", VICTIM)
    finish(vm)
