# SPDX-License-Identifier: BSD-3-Clause
"""Waiting costs nothing: wake-ups of tasks, watchdogs and daemons are counted, and what a task that
waits holds in memory. A daemon gives the memory of a burst back when the messages were taken.

The full measure: PVM_TEST_IDLE_HOSTS=8 PVM_TEST_IDLE_TASKS=200 PVM_TEST_IDLE_S=30. A thousand tasks
on one host: PVM_TEST_IDLE_HOSTS=1 PVM_TEST_IDLE_TASKS=1000.
"""
import os
import re
import subprocess
import time

import pytest

import pvmtest
from computers import VirtualMachine
from echoes import Echoes, stopped
from pvmtest import await_sleep, own_bytes, wait_until, wakes

pytestmark = pytest.mark.generic

HOSTS, TASKS = pvmtest.setting("IDLE_HOSTS", 3), pvmtest.setting("IDLE_TASKS", 20)
WATCH_S = pvmtest.setting("IDLE_S", 5.0)
DAEMON_WAKES_PER_S_MAX, WATCHDOG_WAKES_PER_S_MAX = 5, 0.3
MIB = 1 << 20
MOST, REST = pvmtest.size(("33000 1000", "3300 1000"), ("100000 300", "10000 300"))  # count, bytes


@pytest.fixture(scope="module")
def waiting(build):
    """A machine with blocked tasks on every host. They end when told."""
    if not pvmtest.read_proc(os.getpid(), "smaps_rollup"):
        pytest.skip("no /proc to count with")
    with VirtualMachine(build) as vm:
        vm.start()
        if HOSTS > 1:
            vm.add(*["local"] * (HOSTS - 1))
        wait_until(lambda: len(vm.daemons()) == HOSTS, f"{HOSTS} daemons")
        spawner = vm.popen([build.helpers / "idle", TASKS], stdin=subprocess.PIPE)
        assert pvmtest.Lines(spawner).next() == "waiting"
        tasks = vm.spawned("idle")
        assert len(tasks) == TASKS

        def is_quiet():
            """For a second no task has woken, so what began the tasks is over."""
            before = wakes(*tasks)
            time.sleep(1)
            await_sleep([*vm.daemons().values(), *tasks])  # one may only have lacked a CPU
            return wakes(*tasks) == before
        wait_until(is_quiet, "the tasks come to rest", step_s=0)
        yield vm
        vm.end(spawner, status=None)
        wait_until(lambda: not vm.tasks("idle"), "no task is left")
        vm.halt()
        vm.expect_nothing_left()


def test_nobody_wakes_without_need(waiting):
    daemons, watchdogs, tasks = waiting.daemons(), waiting.watchdogs(), waiting.spawned("idle")
    kinds = {name: [pid] for name, pid in daemons.items()} | {"tasks": tasks, "dogs": watchdogs}
    began, before = time.monotonic(), {name: wakes(*pids) for name, pids in kinds.items()}
    time.sleep(WATCH_S)
    passed_s = time.monotonic() - began
    counts = {name: wakes(*pids) - before[name] for name, pids in kinds.items()}
    print(f"wake-ups in {passed_s:.0f} s: {counts}")
    assert counts["tasks"] == 0
    # A watchdog sleeps until the lease ends that it saw last, which is nearly as long as that.
    assert counts["dogs"] <= WATCHDOG_WAKES_PER_S_MAX * passed_s * HOSTS + HOSTS
    assert max(counts[name] for name in daemons) <= DAEMON_WAKES_PER_S_MAX * passed_s
    await_sleep([*daemons.values(), *watchdogs, *tasks])


def written_bytes(pid):
    """Memory that is there because of this process: what it wrote, segments it shares included."""
    text = pvmtest.read_proc(pid, "smaps_rollup")
    return sum(int(found) * 1024 for found in
               re.findall(rb"(?:Private|Shared)_(?:Dirty|Hugetlb):\s*(\d+) kB", text))


def test_task_holds_less_than_a_megabyte_beyond_the_c_library(waiting):
    if waiting.build.is_sanitized():
        pytest.skip("it holds the sanitizer's books too")
    floor = waiting.popen(["sleep", "600"])
    wait_until(lambda: pvmtest.words_of(floor.pid)[:1] == ["sleep"], "another process runs")
    await_sleep([floor.pid])
    floor_bytes = written_bytes(floor.pid)
    floor.kill()
    assert max(map(written_bytes, waiting.spawned("idle"))) - floor_bytes < MIB


@pytest.fixture
def gives_back(build):
    if build.is_sanitized():
        pytest.skip("a sanitizer keeps freed memory")
    if not build.is_linux():
        pytest.skip("only the Linux build tells the C library to give freed memory back")


def burst(vm, pair, before):
    with stopped(pair.far):
        pair.do(MOST)
        wait_until(lambda: own_bytes(vm.master.pid) > before + 30 * MIB, "it grows")
    pair.do("take")


@pytest.mark.parametrize("host, variables", [("h0-1", {}), ("h0", {"PVM_SHM_LIMIT": "0"})],
                         ids=["for another host", "on a host alone"])
def test_memory_goes_back_after_a_burst(gives_back, vm, host, variables):
    vm.env.update(variables)
    daemon = vm.start().master.pid
    if host != "h0":
        vm.add("local:1")
    pair = Echoes(vm, host, "daemons")
    burst(vm, pair, before := own_bytes(daemon))
    wait_until(lambda: own_bytes(daemon) < before + 6 * MIB, "it shrinks")


def test_memory_goes_back_when_the_small_rest_of_a_burst_is_taken_later(gives_back, vm):
    vm.env.update(PVM_SHM_LIMIT="0")
    daemon = vm.start().master.pid
    most, rest = Echoes(vm, "h0", "daemons"), Echoes(vm, "h0", "daemons")
    before = own_bytes(daemon)
    with stopped(rest.far):
        rest.do(REST)
        burst(vm, most, before)
        wait_until(lambda: own_bytes(daemon) < before + 12 * MIB, "it shrinks")
        with_rest = own_bytes(daemon)
    rest.do("take")
    wait_until(lambda: own_bytes(daemon) < with_rest - MIB, "it shrinks again")
