# SPDX-License-Identifier: BSD-3-Clause
"""kill -9 of tasks, daemons and consoles: the others go on, and at the end nothing is left.
PVM_TEST_SEEDS chooses the orders of the drawn kills."""
import io
import itertools
import random
import subprocess
import time
from types import SimpleNamespace as Stub

import pytest

import pvmtest
from injection import finish, start_hosts
from planting import CRASH, accepts, planted

pytestmark = [pytest.mark.faults, pytest.mark.generic]

TASK_KILLS, DAEMON_KILLS, CONSOLE_KILLS = 160, 13, 17
HOSTS = 4


class Job:
    """The program chaos.c and what it says of itself."""

    def __init__(self, vm):
        self.file = vm.tmp / "status"
        self.process = vm.popen([vm.build.helpers / "chaos", self.file])

    def status(self):
        """(rounds, hosts, workers, echoes)"""
        try:
            return tuple(int(word) for word in self.file.read_text().split())
        except (OSError, ValueError):
            return (0, 0, 0, 0)

    def expect_steady(self):
        """Waits until a whole round went with all workers of all hosts."""
        begin = self.status()[0]

        def steady():
            assert self.process.poll() is None, self.process.stdout.read()
            rounds, hosts, workers, _ = self.status()
            return rounds >= begin + 2 and hosts == HOSTS and workers == 2 * HOSTS
        pvmtest.wait_until(steady, f"the job is whole again, it says {self.status()}")


@pytest.fixture
def job(vm):
    job = Job(start_hosts(vm, HOSTS))
    job.expect_steady()
    return job


def kill_task(vm, choose, host=None):
    pvmtest.end_pid(choose(pvmtest.wait_until(lambda: vm.spawned("chaos", host), "a worker runs")))


def kill_daemon(vm, name):
    pvmtest.end_pid(vm.daemons()[name])
    pvmtest.eventually(lambda: len(vm.host_names()), HOSTS - 1, "the host is out", step_s=0.2)
    assert "1 successful" in vm.add("local").out


def kill_console(vm, await_moment):
    console = vm.popen([vm.build.pvm], stdin=subprocess.PIPE, bufsize=0)
    console.stdin.write(b"conf\n")
    await_moment(console)
    console.kill()
    console.communicate()


def await_answer(console):
    lines = pvmtest.Lines(console)
    while "DTID" not in lines.next():
        pass


def test_the_others_go_on_after_each_kind_of_kill(vm, job):
    for kill, *words in ((kill_task, min, "h0"), (kill_task, min, "h0-1"), (kill_daemon, "h0-1"),
                         (kill_console, lambda _: None), (kill_console, await_answer)):
        kill(vm, *words)
        job.expect_steady()
    finish(vm)


@pytest.mark.full
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 1))
def test_the_others_go_on_after_drawn_kills(vm, job, seed):
    chance = random.Random(seed)
    plan = [kill_daemon] * DAEMON_KILLS + [kill_console] * CONSOLE_KILLS + [kill_task] * TASK_KILLS
    chance.shuffle(plan)
    for step in plan:
        if step is kill_daemon:
            kill_daemon(vm, chance.choice(sorted(set(vm.daemons()) - {vm.name})))
            job.expect_steady()
        elif step is kill_console:
            kill_console(vm, lambda _: time.sleep(chance.random() * 0.05))
        else:
            kill_task(vm, chance.choice)
        time.sleep(chance.random() * 0.05)
    job.expect_steady()
    finish(vm)


@planted(crash={"status": CRASH}, early_end={"status": 0}, stuck={"later": (5, 4, 8, 0)},
         lost_host={"later": (7, 3, 8, 0)}, lost_worker={"later": (7, 4, 7, 0)})
def test_the_judge(monkeypatch, change, is_right):
    def at_once(condition, _):
        assert condition()

    monkeypatch.setattr(pvmtest, "wait_until", at_once)
    states = itertools.chain([(5, 4, 8, 0)], itertools.repeat(change.get("later", (7, 4, 8, 0))))
    job = Stub(status=lambda: next(states),
               process=Stub(poll=lambda: change.get("status"), stdout=io.BytesIO()))
    assert accepts(Job.expect_steady, job) == is_right
