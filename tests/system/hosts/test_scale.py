# SPDX-License-Identifier: BSD-3-Clause
"""Many real daemons on one machine: how long adding them takes, what each costs in memory and all
in time while they have nothing to do, how soon a task's end is known elsewhere, how long the end of
everything takes. `pytest -s` prints a table. The benchmark judges its times (bench/faults.py).

docs/dev/fault-figures.md has PVM_TEST_HOSTS=256 PVM_TEST_TASKS=4000 PVM_TEST_WATCH_S=10.
"""
import os
import resource
import subprocess
import time

import pytest

import pvmtest
from pvmtest import figure, proportional_bytes, read_proc, wakes

pytestmark = [pytest.mark.generic, pytest.mark.seconds(15)]

HOSTS = pvmtest.setting("HOSTS", 12)
TASKS = pvmtest.setting("TASKS", 48)
WATCH_S = pvmtest.setting("WATCH_S", 5.0)
MB = 1 << 20
NOTICES = 20
START_LIMIT_S = 120


def runtime_s(pids):
    """Seconds on a processor, as fine as the system counts them (schedstat), else in ticks."""
    total = 0
    for pid in pids:
        words = read_proc(pid, "schedstat").split()
        total += int(words[0]) / 1e9 if words else pvmtest.cpu_ticks(pid) / os.sysconf("SC_CLK_TCK")
    return total


def show(what, value, unit):
    print(f"# {what:44} {value:10.2f} {unit}")


class Crowd(pvmtest.Machine):
    def add_hosts(self):
        began = time.monotonic()
        outcome = self.add("local:%d" % (HOSTS - 1), limit_s=180)
        figure("add_s", time.monotonic() - began)
        assert len(self.host_names()) == HOSTS, outcome
        self.pids, self.guards = list(self.daemons().values()), self.watchdogs()
        assert len(self.pids) == len(self.guards) == HOSTS
        self.everybody = self.pids + self.guards

    def spawn(self):
        self.settle()  # all these hosts share a few processors: one burst at a time
        began = time.monotonic()
        self.program = self.popen([self.build.helpers / "scale", TASKS], stdin=subprocess.PIPE,
                                  bufsize=0)
        self.lines = pvmtest.Lines(self.program)
        assert self.lines.next(START_LIMIT_S) == "waiting"
        show(f"{TASKS} tasks started", time.monotonic() - began, "s")

    def settle(self):
        """Waits until what began the hosts and tasks is over: two like seconds."""
        def is_quiet():
            counts = [wakes(*self.everybody)]
            for _ in range(2):
                time.sleep(1)
                counts.append(wakes(*self.everybody))
            first, second = counts[1] - counts[0], counts[2] - counts[1]
            return abs(first - second) <= 0.2 * max(first, second) + HOSTS
        pvmtest.wait_until(is_quiet, "the daemons come to rest", 60, 0)


@pytest.fixture(scope="module")
def crowd(build):
    """At its end a halt must leave nothing."""
    if not read_proc(os.getpid(), "smaps_rollup"):
        pytest.skip("no /proc to count with")
    with Crowd(build, is_calm=True) as crowd:
        crowd.start().add_hosts()
        if TASKS:
            crowd.spawn()
        yield crowd
        began = time.monotonic()
        crowd.console("halt")
        pvmtest.await_end(*crowd.everybody)
        figure("halt_s", time.monotonic() - began)
        crowd.expect_nothing_left()


def test_idle_daemons_and_watchdogs_sleep(crowd):
    crowd.settle()
    pids, began = crowd.everybody, time.monotonic()
    before_s, woke, guards = runtime_s(pids), wakes(*pids), wakes(*crowd.guards)
    time.sleep(WATCH_S)
    passed_s = time.monotonic() - began
    figure("idle_percent", (runtime_s(pids) - before_s) / passed_s * 100)
    show("wake-ups of a daemon with its watchdog", (wakes(*pids) - woke) / passed_s / HOSTS, "/s")
    show("  of it the watchdog", (wakes(*crowd.guards) - guards) / passed_s / HOSTS, "/s")
    pvmtest.await_sleep(pids)


def test_a_daemon_and_its_watchdog_are_small(crowd):
    each = sum(map(proportional_bytes, crowd.everybody)) / HOSTS
    show("PSS of a daemon and its watchdog", each / MB, "MB")
    show("  of it the watchdog", sum(map(proportional_bytes, crowd.guards)) / HOSTS / MB, "MB")
    show("  the largest daemon", max(map(proportional_bytes, crowd.pids)) / MB, "MB")
    show("descriptors of the busiest daemon", max(map(pvmtest.count_descriptors, crowd.pids)),
         "of %d" % resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    if crowd.build.is_sanitized():
        pytest.skip("the sanitizer's books are larger")
    assert each <= 5 * MB


@pytest.mark.skipif(not TASKS, reason="no tasks were asked for")
def test_each_end_of_a_task_is_told_on_another_host(crowd):
    crowd.program.stdin.write(b"notify %d\n" % NOTICES)
    times_ms = []
    while (words := crowd.lines.next().split())[0] != "done":
        assert len(words) == 2 and words[0] == "0"
        times_ms.append(int(words[1]) / 1e3)
    assert len(times_ms) >= min(NOTICES, TASKS // 2 - 1)
    show("a task's end known on another host, median", sorted(times_ms)[len(times_ms) // 2], "ms")
    figure("notice_ms", max(times_ms))
