# SPDX-License-Identifier: BSD-3-Clause
"""A daemon leaves nothing behind, however it ends (promise 7)."""
import os
import signal
import time

import pytest

import pvmtest
from pvmtest import await_end, eventually, wait_until

pytestmark = [pytest.mark.generic, pytest.mark.faults]

# A task with a child and a grandchild, which has a session of its own.
TREE = """#!/bin/sh
[ "$1" != stubborn ] || trap '' TERM
echo $$ >>~/project/pids
sleep 600 &
echo $! >>~/project/pids
(setsid sleep 601 & echo $! >>~/project/pids)
wait
while :; do sleep 1; done
"""


@pytest.fixture(autouse=True)
def started(vm):
    """After each test nothing is left, not even a directory."""
    vm.env.update(pvmtest.NEVER_SILENT)
    vm.start()
    yield
    vm.expect_nothing_left()
    assert not list(vm.tmp.glob("pvm-*"))


def spawn_trees(vm, count, host="h0", manner=""):
    """Returns the pids of all their processes."""
    vm.write("pids", "")
    said = vm.console(f"spawn -{count} -{host} {vm.write('tree', TREE)} {manner}").out
    assert f"{count} successful" in said
    eventually(lambda: len(vm.read("pids").split()), 3 * count, "all processes run")
    return map(int, vm.read("pids").split())


@pytest.mark.parametrize("name", ["SIGTERM", "SIGINT", "SIGKILL"])
def test_a_signal_ends_it(vm, name):
    vm.master.send_signal(signal.Signals[name])
    vm.wait_for_master()


def test_sighup_and_sigpipe_are_ignored(vm):
    vm.master.send_signal(signal.SIGHUP)
    vm.master.send_signal(signal.SIGPIPE)
    assert vm.host_names() == ["h0"]
    vm.halt()


@pytest.mark.parametrize("name, manner", [
    ("SIGKILL", "meek"), ("SIGKILL", "stubborn"), ("SIGTERM", "stubborn")])
def test_a_signal_ends_tasks_and_what_they_started(vm, name, manner):
    pids = spawn_trees(vm, 2, manner=manner)
    vm.master.send_signal(signal.Signals[name])
    vm.wait_for_master()
    await_end(*pids)


def test_halt_ends_tasks_that_ignore_sigterm(vm):
    """bench/faults.py reads its figure."""
    pids = spawn_trees(vm, 2, manner="stubborn")
    began = time.monotonic()
    vm.halt()
    await_end(*pids)
    pvmtest.figure("halt_s", time.monotonic() - began)


def test_a_killed_host_is_cleaned_by_its_own_watchdog(vm):
    vm.add("local")
    assert vm.host_names() == ["h0", "h0-1"]
    pids = spawn_trees(vm, 1, "h0-1")
    os.kill(vm.daemons()["h0-1"], signal.SIGKILL)
    await_end(*pids)
    wait_until(lambda: not vm.host_folder("h0-1").exists(), "its directory goes")
    eventually(vm.host_names, ["h0"], "the master drops the host", step_s=0.5)
    vm.halt()


def test_without_its_watchdog_a_daemon_still_ends_in_order(vm):
    for pid in vm.watchdogs():
        os.kill(pid, signal.SIGKILL)
    vm.halt()


def test_a_host_is_deleted_and_added_under_the_same_name_at_once(vm):
    """The newcomer waits until the old one is put away."""
    for _ in range(5):
        said = vm.console("add local:3\ndelete h0-1 h0-2 h0-3\nadd local:3\nconf\n"
                          "delete h0-1 h0-2 h0-3").out
        assert said.count("3 successful") == 4
    vm.halt()


def test_a_task_deletes_its_own_host(vm):
    """No answer: one whom a user started sees the connection end, a child ends with its host."""
    vm.add("local:2")
    vm.sh(f"PVMSOCK={vm.host_folder('h0-1')}/sock {vm.build.helpers}/own_host of-user")
    assert vm.read("of-user") == "signal 15 status -14 result 99\n"
    vm.console(f"spawn -h0-2 own_host {vm.folder}/of-child")
    eventually(vm.host_names, ["h0"], "both hosts go", step_s=0.2)
    wait_until(lambda: not vm.host_folder("h0-2").exists(), "with all of theirs")
    assert vm.read("of-child") == ""
    vm.halt()
