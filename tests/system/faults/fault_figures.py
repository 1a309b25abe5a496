# SPDX-License-Identifier: BSD-3-Clause
"""Measurements for bench/faults.py and docs/dev/fault-figures.md. They judge a time or need the
whole computer, so no check runs this file: `pytest -s fault_figures.py -k WORD` does. The settings
are those of test_outage.py."""
import time

import pytest

import pvmtest
import test_farm
import test_lease
import test_outage
from echoes import stopped
from injection import finish
from test_outage import DEAD_AFTER_S, OUTAGE_S

pytestmark = pytest.mark.faults


def test_a_host_that_is_away_for_a_while_loses_no_task(vm):
    test_lease.start(vm, DEAD_AFTER_S)
    tasks = vm.spawned("sleep")
    with stopped(vm.daemons()["h0-2"]):
        time.sleep(0.6 * DEAD_AFTER_S)
    time.sleep(0.3 * DEAD_AFTER_S)
    pvmtest.figure("lost", sum(not pvmtest.is_alive(task) for task in tasks))
    assert all(map(pvmtest.is_alive, tasks))


def test_crowded_hosts_lose_nothing(vm):
    """64 hosts beside 40 busy processes, each in a session of its own."""
    with test_outage.nothing_lost(test_outage.start(vm, 64)):
        burners = [vm.begin("while :; do :; done") for _ in range(pvmtest.setting("BUSY", 40))]
        time.sleep(OUTAGE_S)
        for burner in burners:
            burner.kill()
        print(sum("no majority" in vm.log(name) for name in vm.daemons()), "hosts stood still")


@pytest.mark.parametrize("seed", pvmtest.seeds(1, 1))
def test_a_farm_with_50_kills_takes_at_most_twice_the_time(vm, seed):
    undisturbed_s = test_farm.Killer(test_farm.start(vm), 0, seed, 0).run(10000, 160)
    killer = test_farm.Killer(vm, 50, seed, undisturbed_s)
    ratio = killer.run(10000, 160) / undisturbed_s
    pvmtest.figure("ratio", ratio)
    assert killer.kills == 50 and ratio <= 2
    finish(vm)
