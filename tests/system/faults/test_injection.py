# SPDX-License-Identifier: BSD-3-Clause
"""Real daemons under fault injection: killed, stopped, frozen, cut off, losing packets, while a job
(injection.c) looks from inside whether every promise holds. After each fault the machine must
become whole again, and no host may be gone but those that the fault may cost.

Faults are drawn by PVM_TEST_SEEDS from the KINDS in PVM_TEST_FAULTS, for PVM_TEST_SECONDS or until
there were PVM_TEST_COUNT.
"""
import random
import time

import pytest

import injection
import pvmtest
from injection import DEAD_AFTER_S, HARMLESS_S, LONG_S, UNTIL_OUT, Injector

pytestmark = [pytest.mark.faults, pytest.mark.generic, pytest.mark.seconds(165)]

RECOVERY_LIMIT_S = 120
BEFORE_FAULT_S = 1.0
HOSTS = 5
MASTER, HOME, ONE, TWO, THREE = "h0", "h0-1", "h0-2", "h0-3", "h0-4"
ALL_LOSSES = "drop 50", "burst 10 5", "delay 10 5", "reorder 100 20", "copy 50", "spoil 50"
BOTH = MASTER, ONE
SPLITS = pvmtest.size([BOTH], [(ONE, TWO), BOTH])
# Each has a machine of its own: needs the relay, the fault, its seconds, and its victims in turn.
# The master is in the last turn, because another host may lead afterwards. tests/README.md names
# the tests of the other pairs of fault and victim.
SCRIPTS = {
    "split_off_for_long": (True, Injector.split, UNTIL_OUT, *SPLITS),
    "all_of_a_host_killed": (False, Injector.kill_host, None, BOTH),
    "frozen_for_long": (False, Injector.freeze, UNTIL_OUT, BOTH),
    "not_heard_for_long": (True, Injector.silence, UNTIL_OUT, BOTH),
    "deaf_for_long": (True, Injector.deafen, LONG_S, BOTH),
    "pairs_without_a_path": (True, Injector.cut_pairs, LONG_S, (*BOTH, TWO, THREE)),
    "paths_cut_in_one_direction": (True, Injector.cut_ways, LONG_S, (*BOTH, TWO, THREE)),
    "master_stopped_for_long": (False, Injector.stop, UNTIL_OUT, [MASTER]),
    "split_off_briefly": (True, Injector.split, HARMLESS_S, *SPLITS),
    "daemons_stopped_briefly": (False, Injector.stop, HARMLESS_S, BOTH),
    "frozen_briefly": (False, Injector.freeze, HARMLESS_S, BOTH),
    "not_heard_briefly": (True, Injector.silence, HARMLESS_S, BOTH),
    "deaf_briefly": (True, Injector.deafen, HARMLESS_S, BOTH),
    "daemons_killed_at_once": (False, Injector.kill, None, (ONE, TWO)),
    "packets_lost_delayed_reordered_copied_spoilt": (True, Injector.lossy, 2, ALL_LOSSES)}
KINDS = {
    # kind: (weight, needs the relay, faults, victims or 0 for a minority, seconds)
    "kill": (4, False, [Injector.kill], 1, [None]),
    "kill2": (1, False, [Injector.kill], 2, [None]),
    "killhost": (1, False, [Injector.kill_host], 1, [None]),
    "stop": (3, False, [Injector.stop], 1, [1, 3]),
    "stoplong": (1, False, [Injector.stop], 1, [DEAD_AFTER_S, LONG_S]),
    "stop30": (0, False, [Injector.stop], 1, [30]),
    "freeze": (2, False, [Injector.freeze], 1, [1, 3]),
    "freezelong": (1, False, [Injector.freeze], 1, [DEAD_AFTER_S, LONG_S]),
    "cut": (2, True, [Injector.split], 1, [1, 3]),
    "cutlong": (1, True, [Injector.split], 1, [LONG_S]),
    "oneway": (1, True, [Injector.silence, Injector.deafen], 1, [1, 3]),
    "onewaylong": (1, True, [Injector.silence, Injector.deafen], 1, [LONG_S]),
    "pair": (2, True, [Injector.cut_pairs], 2, [1, 3, LONG_S]),
    "split": (1, True, [Injector.split], 0, [1, 3, LONG_S]),
    "lossy": (3, True, [Injector.lossy], 0, [2, 4]),
}


class Run:
    """A machine with its job, which is enrolled at HOME."""

    def __init__(self, vm, net, hosts, per_host, slowness):
        self.vm, self.net, self.hosts = vm, net, hosts
        vm.env.update(injection.SETTINGS)
        injection.start_hosts(vm, hosts)
        vm.env["PVMSOCK"] = injection.socket_of(vm, HOME)
        self.job = injection.Job(vm, per_host, slowness=slowness)
        self.injector = Injector(vm, self.job, net)
        self.job.wait_until_steady(hosts, 0, RECOVERY_LIMIT_S)

    def replace_lost(self):
        """Adds hosts for those whose daemons are gone, when the table has room; others come back by
        themselves."""
        missing = self.hosts - len(self.vm.daemons())
        if missing > 0 and len(injection.table(self.vm)) + missing <= self.hosts:
            self.vm.add(*["local"] * missing)

    def outlive(self, method, words, seconds):
        """Returns the seconds from the end of the fault until the machine was whole."""
        fault = method(self.injector, *words, **{"seconds": seconds} if seconds else {})
        print(fault.words)
        before = injection.table(self.vm)
        fault.run()
        begin, rounds = time.monotonic(), self.job.status().rounds

        def is_whole():
            if fault.costs:
                self.replace_lost()
            return self.job.is_steady(self.hosts, rounds)
        try:
            pvmtest.wait_until(is_whole, "the machine is whole", RECOVERY_LIMIT_S, 0.2)
        except pvmtest.Failure:
            print(injection.table(self.vm), self.vm.daemons(), self.job.status())
            raise
        assert injection.lost_since(self.vm, before) <= fault.costs
        return time.monotonic() - begin


@pytest.mark.parametrize("script", SCRIPTS)
def test_every_promise_holds(vm, request, script):
    needs_net, method, seconds, *turns = SCRIPTS[script]
    net = request.getfixturevalue("net") if needs_net else None
    run = Run(vm, net, HOSTS, 1, 1 if method is Injector.lossy else injection.SLOW)
    for words in turns:
        vm.await_voters(HOSTS)
        run.outlive(method, words, seconds)
    while method is Injector.lossy and not all(net.counts().values()):
        run.outlive(method, turns[0], seconds)
    run.job.stop()
    injection.finish(vm)


def draw_losses(chance):
    return chance.sample([
        "drop %d" % chance.choice((10, 50, 200, 300)),
        "burst %d %d" % (chance.choice((2, 10)), chance.choice((5, 30))),
        "delay %d %d" % (chance.choice((1, 10, 60)), chance.choice((0, 5, 40))),
        "reorder %d %d" % (chance.choice((100, 500)), chance.choice((2, 20))),
        "copy %d" % chance.choice((50, 300)),
        "spoil %d" % chance.choice((5, 20, 50))], chance.randint(1, 4))


def draw(run, chance):
    """The arguments of outlive()."""
    chosen = pvmtest.setting("FAULTS", ",".join(kind for kind in KINDS if KINDS[kind][0]))
    kinds = [kind for kind in chosen.split(",") if run.net or not KINDS[kind][1]]
    kind = chance.choices(kinds, [KINDS[kind][0] or 1 for kind in kinds])[0]
    methods, count, seconds = KINDS[kind][2:]
    names = sorted(name for name in run.vm.daemons() if name != HOME or kind == "pair")
    words = draw_losses(chance) if kind == "lossy" else \
        chance.sample(names, count or (run.hosts - 1) // 2)
    return chance.choice(methods), words, chance.choice(seconds)


@pytest.mark.full
@pytest.mark.parametrize("seed", pvmtest.seeds(1, 1))
@pytest.mark.parametrize("hosts, share", [(5, 0.6), (8, 0.4)], ids=["five", "eight"])
def test_every_promise_holds_under_drawn_faults(vm, request, hosts, share, seed):
    net = None if injection.Net.reason_not(vm.build) else request.getfixturevalue("net")
    if net:
        net.tell(f"seed {seed}")
    run, chance, recoveries = Run(vm, net, hosts, 2, 1), random.Random(seed), []
    count = pvmtest.setting("COUNT", 0)
    end = time.monotonic() + pvmtest.setting("SECONDS", share * pvmtest.size(12, 12, 40))
    while len(recoveries) < (count or 1) or not count and time.monotonic() < end:
        time.sleep(chance.random() * BEFORE_FAULT_S)
        recoveries.append(run.outlive(*draw(run, chance)))
    run.job.stop()
    print(len(recoveries), "faults;", run.job.status())
    pvmtest.figure("whole_s", max(recoveries))
    injection.finish(vm)
