# SPDX-License-Identifier: BSD-3-Clause
"""The task farm of examples/farm while hosts are killed, any of them: that of the master, of the
leading supervisor, of the client. Every item must have its result, once, and the right one.

The first kills follow ROLES, and further ones are drawn by PVM_TEST_SEEDS. After each a new host is
added, as somebody who keeps a machine at strength would.
"""
import json
import math
import random
import time

import pytest

import injection
import pvmtest
from farm_client import Farm, check
from planting import accepts, planted

pytestmark = pytest.mark.faults

HOSTS, WORKERS = 5, 16
RUN_LIMIT_S = 600
ROLES = "workers", "master", "leader", "client"


class Killer:
    """Kills a host now and then, and brings a new one. The kills are spread over a run of
    |run_s|."""

    def __init__(self, vm, kills, seed, run_s):
        self.vm = vm
        self.kills, self.wanted = 0, kills
        self.chance = random.Random(seed)
        self.period = 0.7 * run_s / (kills + 1)
        self.next = time.monotonic() + self.period / 2
        self.adder = None
        self.is_whole = True

    def add_missing(self):
        """One new host for one that is gone, at a time, and without waiting for it here."""
        if not (self.adder and self.adder.poll() is None) and len(self.vm.daemons()) < HOSTS:
            self.adder = self.vm.begin("exec pvm <<<'add local'")

    def step(self, farm):
        if time.monotonic() < self.next and self.is_whole:
            return
        farm.use_living_host()
        self.add_missing()
        daemons = self.vm.daemons()
        self.is_whole = len(daemons) >= HOSTS and len(injection.table(self.vm)) >= HOSTS
        if self.is_whole and self.kills >= self.wanted:
            self.next = math.inf
        if time.monotonic() < self.next or not self.is_whole:
            return
        victim = self.host_of(ROLES[self.kills], farm) if self.kills < len(ROLES) else \
            self.chance.choice(sorted(daemons))
        if victim not in daemons:
            return
        self.is_whole = False
        self.kills += 1
        print(f"kill {self.kills}: {victim}")
        pvmtest.end_pid(daemons[victim])
        pvmtest.await_end(daemons[victim])
        self.next = max(time.monotonic(), self.next) + self.period * (0.5 + self.chance.random())

    def host_of(self, role, farm):
        """The host with that role, or None while no leader has workers."""
        shown = self.vm.run([self.vm.build.pvm, "ps", "--json", "-al"]).out
        tasks = {task["tid"]: task for task in json.loads(shown or "{}").get("tasks", [])}
        workers = [task for task in tasks.values() if "-worker" in pvmtest.words_of(task["pid"])]
        leaders = {tasks[task["parent"]]["host"] for task in workers if task["parent"] in tasks}
        if not leaders:
            return None
        master = injection.master_of(self.vm)
        plain = {task["host"] for task in workers} - leaders - {master, farm.home}
        return {"workers": min(plain, default=None), "master": master, "leader": min(leaders),
                "client": farm.home}[role]

    def run(self, items, ms):
        """One run of the farm. Returns its seconds."""
        farm, begin = Farm(self.vm, items, ms, WORKERS), time.monotonic()
        pvmtest.wait_until(lambda: farm.step() or self.step(farm), "the end", RUN_LIMIT_S, 0.05)
        took_s = time.monotonic() - begin
        if self.adder:
            self.adder.wait(pvmtest.STEP_LIMIT_S)  # a host that is joining cannot halt
        farm.use_living_host()
        return took_s


def start(vm):
    vm.env["PVM_PATH"] = str(vm.build.examples / "farm")
    return injection.start_hosts(vm, HOSTS)


@pytest.mark.parametrize("seed", pvmtest.seeds(1, 1))
def test_every_result_comes_once_while_hosts_are_killed(vm, seed):
    items, ms = pvmtest.size(1000, 1500), 80
    killer = Killer(start(vm), len(ROLES) + pvmtest.size(0, 2), seed, items * ms / 1000 / WORKERS)
    pvmtest.wait_until(lambda: killer.run(items, ms) and killer.kills == killer.wanted,
                       "further runs have taken the kills that were left", RUN_LIMIT_S)
    injection.finish(vm)


@planted(lost_line={"text": "0 0\n2 7\n"}, repeated_line={"text": "0 0\n1 1\n1 1\n2 7\n"},
         stale={"text": "0 0\n1 1\n2 1\n"})
def test_the_judge(change, is_right):
    assert accepts(check, change.get("text", "0 0\n1 1\n2 7\n"), 3) == is_right
