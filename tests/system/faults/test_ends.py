# SPDX-License-Identifier: BSD-3-Clause
"""A task has stopped before anybody learns of its end, however it goes; no task starts twice.

The task (ends.c) ignores SIGTERM and keeps appending to a file. That must not grow after another
task has got the notice or the lock.
"""
import contextlib
import os
import signal

import pytest

import mppbed
from injection import socket_of, start_hosts
from pvmtest import NEVER_SILENT, Lines, await_end, can_run, is_alive, is_stopped, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.generic, pytest.mark.seconds(30)]


@pytest.fixture
def three_hosts(vm):
    vm.env.update(NEVER_SILENT)
    start_hosts(vm, 3)


def start_holder(vm, host="h0-2", how="plain", is_wrapped=False):
    """Returns the task's pid, its file, and the lines of its watcher."""
    ends, path = vm.build.helpers / "ends", vm.tmp / "steps"
    program = vm.write("wrapper", f'#!/bin/sh\n"{ends}" "$@"; exit\n') if is_wrapped else ends
    lines = Lines(vm.popen([ends, "watch", path, how, program, host]))
    pid = int(lines.next())
    wait_until(path.exists, "the task writes")
    return pid, path, lines


@contextlib.contextmanager
def holder(vm, **options):
    """Gives the task's pid. Its end must be told after the block."""
    pid, path, lines = start_holder(vm, **options)
    yield pid
    size_when_told = int(lines.next())
    wait_until(lambda: not is_alive(pid) or is_stopped(pid), "the task stops")
    assert path.stat().st_size == size_when_told


@pytest.mark.parametrize("host, is_wrapped", [("h0-2", False), ("h0-2", True), ("h0", False)],
                         ids=["plain", "behind_a_script", "master"])
def test_a_host_is_deleted(vm, three_hosts, host, is_wrapped):
    if host == "h0":
        vm.env["PVMSOCK"] = socket_of(vm, "h0-1")
    with holder(vm, host=host, is_wrapped=is_wrapped) as pid:
        vm.sh(f"pvm delete {host}")
        assert not can_run(pid)


def test_a_host_whose_daemon_hangs_is_deleted(vm):
    # The tasks stop 0.03 of this before the removal, so a busy watchdog has 0.3 s.
    vm.env["PVM_DEAD_AFTER"] = "10"
    daemon = start_hosts(vm, 3).daemons()["h0-2"]
    with holder(vm) as pid:
        os.kill(daemon, signal.SIGSTOP)
        vm.sh("pvm delete h0-2")
    os.kill(daemon, signal.SIGCONT)
    await_end(daemon, pid)  # it does not rejoin


@pytest.mark.parametrize("name", ["SIGTERM", "SIGKILL"])
def test_the_daemon_of_a_wrapped_task_gets_a_signal(vm, three_hosts, name):
    with holder(vm, is_wrapped=True):
        os.kill(vm.daemons()["h0-2"], signal.Signals[name])


def test_halt_returns_after_the_tasks_of_other_hosts_have_ended(vm, three_hosts):
    pid = start_holder(vm, is_wrapped=True)[0]
    vm.sh("pvm halt")
    assert not can_run(pid)


def test_a_task_that_survives_a_reset_keeps_its_lock(vm, three_hosts):
    with holder(vm, how="persistent") as pid:
        assert "survived SIGTERM" in vm.sh("pvm reset 2>&1", status=1).out
        os.kill(pid, signal.SIGKILL)
    vm.sh("pvm reset")


def test_a_task_closes_its_connection_and_lives_on(vm, three_hosts):
    with holder(vm, how="close") as pid:
        wait_until(lambda: (vm.tmp / "steps").stat().st_size > 10, "it goes on")
        os.kill(pid, signal.SIGKILL)


def test_a_spawn_reports_a_lost_host_and_does_not_start_again(vm, three_hosts):
    ran, daemon = vm.write("ran", ""), vm.daemons()["h0-2"]
    program = vm.write("once", f'#!/bin/sh\necho >>"{ran}"\n')
    os.kill(daemon, signal.SIGSTOP)
    console = vm.begin(f"pvm spawn -3 {program} 2>&1")
    wait_until(lambda: ran.stat().st_size == 2, "the other hosts start theirs")
    os.kill(daemon, signal.SIGKILL)
    assert '"h0-2" was lost before it answered' in vm.end(console, status=1).out
    assert ran.stat().st_size == 2


def test_the_node_of_a_single_host_stops_its_tasks_without_the_daemon(vm):
    vm.env.update(mppbed.environment("far", size=1, dead_after=2))
    mppbed.Leader(vm.start()).spawn(1)
    task, = wait_until(lambda: vm.spawned("node"), "the task runs")
    vm.master.send_signal(signal.SIGSTOP)
    wait_until(lambda: is_stopped(task), "the agent stops its task")
    vm.master.send_signal(signal.SIGCONT)
    wait_until(lambda: not is_stopped(task), "the task goes on")
