# SPDX-License-Identifier: BSD-3-Clause
"""A detached run under kills gives each result once.

The jobs wait at gates, of which one opens before each kill. So the kills are spread over the run
however fast it is, and strike while results are under way. `make check` kills each of the KINDS
once, when the first job has passed the gate. In `make check-all`, and with PVM_TEST_SEED=N, order,
daemons and moments are drawn.
"""
import random
import re
import time
from collections import Counter
from itertools import zip_longest

import pytest

import pvmtest
from detached_runs import ROLES, expect_no_process, lines, places, stored, with_role
from planting import accepts, planted

pytestmark = [pytest.mark.sanitize, pytest.mark.newer, pytest.mark.generic, pytest.mark.seconds(20)]

KINDS = "job", "controller", "standby", "both", "computer", "daemon", "master"
JOBS, KILLS = pvmtest.size((240, len(KINDS)), (1500, 14), (10000, 50))
HOSTS = 4
JOB = """gate=go$((($1 * %d - 1) / %d)); %%s; : >"$gate.passed"
echo "begin $1"; echo "end $1" """ % (KILLS + 1, JOBS)


def master_of(desk):
    found = re.search(r"(?m)^\s*(\S+) .* master\b", desk.run(["pvm", "status"]).out)
    return found and found[1]


def waiting_job(desk):
    return [pid for pid in desk.spawned("sh") if "/job " in " ".join(pvmtest.words_of(pid))][:1]


def choose(desk, kind, draw, user):
    """The processes to kill. The promise is for the loss of one host at a time."""
    hosts, daemons = places(desk, "s"), desk.daemons()
    replicas = with_role(desk, *ROLES)
    if kind == "job":
        return pvmtest.wait_until(lambda: waiting_job(desk), "a job")
    if kind == "daemon":  # undrawn that of the controller, or if that is the master of the standby
        return [daemons[draw.choice(sorted(daemons)) if draw else
                        hosts[hosts[0] == master_of(desk)]]]
    if kind == "master":
        return [daemons[pvmtest.wait_until(lambda: master_of(desk), "a master")]]
    if kind == "computer":
        return [user.pid] + [pid for name, pid in daemons.items() if name == desk.name]
    return [replicas[host] for host, role in zip(hosts, ("controller", "standby"))
            if kind in (role, "both") and host in replicas]


def fill_up(desk):
    def is_full():
        if len(desk.daemons()) < HOSTS:
            desk.run(["pvm", "add", "local"], 90)
        return sorted(desk.daemons()) == sorted(desk.host_names()) and len(desk.daemons()) == HOSTS
    pvmtest.wait_until(is_full, "the hosts are replaced", 120, 0.05)


def expect_each_once(found, expected):
    assert Counter(found) == Counter(expected)


def strike(desk, pids, gate, kind, draw):
    """A job is killed at its gate, and all others when that has opened."""
    watchdogs = [pid for pid in desk.watchdogs() if pvmtest.parent_of(pid) in pids]
    if kind != "job":
        desk.go(gate)
        if draw:
            time.sleep(draw.uniform(0, 0.15))
        else:
            pvmtest.wait_until((desk.tmp / (gate + ".passed")).exists, "a job passes", step_s=0.002)
    for pid in pids:
        pvmtest.end_pid(pid)
    desk.go(gate)
    pvmtest.await_end(*pids, *watchdogs)


def test_each_job_gives_one_result(desk):
    seed = pvmtest.setting("SEED", pvmtest.size(0, random.randrange(1, 1 << 30)))
    print("seed", seed)
    draw = seed and random.Random(seed)
    kinds = [KINDS[i % len(KINDS)] for i in range(KILLS)]
    if draw:
        draw.shuffle(kinds)
    desk.script("job", JOB % desk.passing("$gate"))
    for number in range(KILLS + 1):
        desk.shut("go%d" % number)
    fill_up(desk.start())
    desk.sh("seq %d | pvm run --detach --name s -j2 --retries 9 --log log ./job" % JOBS)
    user = None
    for number, kind in enumerate(kinds):
        if not user or user.poll() is not None:
            user = desk.begin("pvm-run --runs s follow >followed")
        strike(desk, choose(desk, kind, draw, user), "go%d" % number, kind, draw)
        fill_up(desk)
        pvmtest.wait_until(lambda: stored(desk, "s")[-1] >= JOBS * number // (KILLS + 1),
                           "the run goes on after kill %d, of the %s" % (number, kind), 300, 0.1)
    desk.go("go%d" % KILLS)
    desk.sh("pvm runs s wait")
    said, jobs = f"{JOBS} of {JOBS} jobs have ended, 0 failed", range(1, JOBS + 1)
    printed = desk.sh("pvm runs s fetch", err=said).out.splitlines()
    expect_each_once(zip_longest(printed[::2], printed[1::2]),
                     [("begin %d" % job, "end %d" % job) for job in jobs])
    expect_each_once([int(line.split()[0]) for line in lines(desk, "log")[1:]], jobs)
    desk.sh("pvm halt")
    expect_no_process(desk)


@planted(lost={"found": [1]}, repeated={"found": [1, 2, 2]}, other={"found": [1, 3]})
def test_the_judge(change, is_right):
    assert accepts(expect_each_once, change.get("found", [2, 1]), [1, 2]) == is_right
