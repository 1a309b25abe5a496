# SPDX-License-Identifier: BSD-3-Clause
"""Five hosts in network namespaces with real cables, which are pulled, one end of them or both,
while a job (injection.c) looks from inside. After each the machine must be whole again, and nobody
may be gone but those that were away for longer than they may.

PVM_TEST_SEEDS and PVM_TEST_SECONDS choose the drawn faults.
"""
import random
import time

import pytest

import injection
import netbed
import pvmtest
from cables import HOSTS, Cables, socket_of
from injection import HARMLESS_S, LONG_S, UNTIL_OUT

pytestmark = pytest.mark.seconds(35)

HOME = "h1"
RECOVERY_LIMIT_S = 120


def start_job(machine, per_host, slowness):
    outcome = machine.start().console("\n".join(map(netbed.add_line, HOSTS[1:])))
    assert outcome.out.count("1 successful") == len(HOSTS) - 1, outcome
    machine.env["PVMSOCK"] = socket_of(machine, HOME)
    job = injection.Job(machine, per_host, slowness=slowness)
    job.wait_until_steady(len(HOSTS), 0, 60)
    return job


def outlive(machine, job, network, seconds, victims, *steps):
    """A step is a method of Cables and its hosts. Only a long fault may cost the |victims|."""
    print(*steps, injection.how_long(seconds))
    before, cables = injection.table(machine), Cables(network)
    for method, *hosts in steps:
        getattr(cables, method)(*hosts)
    job.hold(seconds, len(HOSTS) - len(victims))
    cables.heal()
    job.wait_until_steady(len(HOSTS), job.status()[0], RECOVERY_LIMIT_S)
    assert injection.lost_since(machine, before) <= (victims if seconds > HARMLESS_S else set())


def test_every_promise_holds_while_cables_are_pulled(cabled, network):
    job = start_job(cabled, 1, injection.SLOW)
    for host in "h2", "h0":  # the master is last, because another host leads afterwards
        for seconds in HARMLESS_S, UNTIL_OUT:
            cabled.await_voters(len(HOSTS))
            outlive(cabled, job, network, seconds, {host}, ("pull", host))
    job.stop()
    injection.finish(cabled)


@pytest.mark.full
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 1))
def test_every_promise_holds_under_drawn_faults(cabled, network, seed):
    job, chance = start_job(cabled, 2, 1), random.Random(seed)
    end = time.monotonic() + pvmtest.setting("SECONDS", pvmtest.size(10, 10, 30))
    while time.monotonic() < end:
        seconds = chance.choice((1, 3, 3, LONG_S))
        one, other = chance.sample([host for host in HOSTS if host != HOME], 2)
        outlive(cabled, job, network, seconds, *chance.choice([
            ({one}, ("pull", one)),
            ({one, other}, ("pull", one), ("pull", other)),
            ({one}, ("silence", one)),
            ({one}, ("deafen", one)),
            (set(), ("cut", one, other), ("cut", other, one)),
            (set(), ("cut", one, other))]))
    job.stop()
    injection.finish(cabled)
