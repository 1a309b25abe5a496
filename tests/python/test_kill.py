# SPDX-License-Identifier: BSD-3-Clause
"""kill -9 during a map: each item has one right result, and no process is left.

The last item waits for the kill, so the map cannot be over before it. `make check` has the SCRIPTED
cases, and `make check-all` drawn ones too; --seeds=50 is the long form.
"""
import random
import time
from typing import NamedTuple

import pytest

import pvm
from pvmtest import end_pid, size, wait_until

pytestmark = pytest.mark.generic

COUNT = 300
CLIENT = """
    import os, time, pvm
    def square(i):
        time.sleep({pause_s})
        while i == {count} - 1 and not os.path.exists("killed"):
            time.sleep(0.005)
        return i * i
    with pvm.Executor(3, **{options}) as ex:
        if {submits}:
            results = (f.result() for f in [ex.submit(square, i) for i in range({count})])
        else:
            results = ex.map(square, range({count}))
        print("begun")
        for value in results:
            print(value)
    print("ended")
"""


class Case(NamedTuple):
    victim: str
    options: dict  # of the executor
    seen: int  # results before the kill
    submits: bool = False
    pause_s: float = 0.0005  # of an item
    delay_s: float = 0  # of the kill
    worker: int = 0  # which of them is the victim


JOB, STORED = dict(job="j", store=None), dict(job="j", store="store")
SCRIPTED = [Case("host", {}, 100, True), Case("master", {}, 0),
            Case("own daemon", {}, 100, True), Case("temporary master", dict(hosts=[]), 100),
            Case("leader's daemon", JOB, 100), Case("client and daemon", JOB, 100),
            *size([], [Case("temporary master", dict(hosts=["local:2"]), 100, True),
                       Case("worker", {}, 100),  # as test_hosts.py
                       Case("leader", STORED, 100), Case("client", STORED, 0)])]  # as test_job.py
VARIANTS = {"leader": ["leader", "leader", "leader's daemon"],
            "client": ["client", "client and daemon"]}


def drawn(kind, seed):
    draw = random.Random(f"{kind} {seed}")
    victim = draw.choice(VARIANTS.get(kind, [kind]))
    options = draw.choice([JOB, STORED]) if kind in VARIANTS or seed % 5 == 4 else {}
    if kind == "own daemon" and seed % 2:
        victim, options = "temporary master", dict(options, hosts=draw.choice([[], ["local:2"]]))
    seen = max(draw.randrange(-COUNT // 5, COUNT * 4 // 5), 0)  # the last chunk may hold a sixth
    return Case(victim, options, seen, "job" not in options and draw.random() < 0.5,
                draw.choice([0, 0.0005, 0.002]), draw.uniform(0, 0.002 if seen else 0.1),
                draw.randrange(3))


def pytest_generate_tests(metafunc):
    cases = {f"{case.victim} {number}": case for number, case in enumerate(SCRIPTED)}
    cases |= {f"{kind}, seed {seed}": drawn(kind, seed)
              for kind in ("worker", "host", "master", "own daemon", "leader", "client")
              for seed in range(metafunc.config.getoption("seeds"))}
    metafunc.parametrize("case", cases.values(), ids=cases.keys())


def victims(case, box, client):
    daemons = box.daemons()
    if case.victim == "worker":
        workers = wait_until(lambda: box.started("pvm.worker"), "a worker runs", step_s=0.002)
        return [workers[case.worker % len(workers)]]
    if case.victim.startswith("leader"):
        leader, = wait_until(lambda: [task for task in pvm.tasks() if task.task == pvm.mailbox.get(
            "pvm.job.j.leader")], "one leads", step_s=0.002)
        pvm.lib.exit()
        return [leader.pid if case.victim == "leader" else daemons[leader.host]]
    if case.victim.startswith("client"):
        return [client.pid] + [daemons["h0-1"]] * (case.victim != "client")
    return [daemons[{"host": "h0-2", "own daemon": "h0-1"}.get(case.victim, "h0")]]


def test_kill(box, case):
    env = dict(box.env)
    if case.victim != "temporary master":
        box.start().add("local:2")
        env.update(PVMSOCK=str(box.host_folder("h0-1") / "sock"))
    script = CLIENT.format(count=COUNT, **case._asdict())
    client, lines = box.background(script, env=env)
    assert lines.next() == "begun"
    pids = victims(case, box, client)
    seen = [lines.next() for _ in range(case.seen)]
    time.sleep(case.delay_s)
    for pid in pids:
        end_pid(pid)
    box.write("killed", "")
    if client.pid in pids:
        env.update(PVMSOCK=str(box.host_folder("h0-2") / "sock"))
        client, lines = box.background(script, env=env)
        assert lines.next() == "begun"
        seen = []
    seen += iter(lines.next, "ended")
    assert seen == [str(i * i) for i in range(COUNT)] and client.wait(60) == 0
    wait_until(lambda: not box.running("pvm.worker") + box.running("pvm._job._leader"),
               "the tasks end")
    if "job" in case.options:
        pvm.forget("j", case.options["store"])
