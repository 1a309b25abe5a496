# SPDX-License-Identifier: BSD-3-Clause
"""Drawn jobs append, overwrite and count on unequal hosts, one of which is lost. The files equal
those of a shell loop over the jobs in some order, or the run fails and names a file."""
import itertools
import random

import pytest

import pvmtest
from planting import CRASH, planted

pytestmark = [pytest.mark.faults, pytest.mark.seconds(10)]

JOBS = 5
# For the file F and the job J: a line of sh, and what it makes of the text, or of None.
STEPS = {
    "append": ("echo J >>F", lambda text, job: (text or "") + f"{job}\n"),
    "repeat": ("echo same >>F", lambda text, job: (text or "") + "same\n"),
    "overwrite": ("echo J >F", lambda text, job: f"{job}\n"),
    "index": ("[ -e F ] || echo index >F", lambda text, job: text or "index\n"),
    "count": ("n=$(cat F 2>/dev/null | wc -l); echo $n J >>F",
              lambda text, job: (text or "") + f"{(text or '').count(chr(10))} {job}\n"),
    "add": ("n=$(cat F 2>/dev/null | cksum); echo ${n#* } J >F",
            lambda text, job: f"{len(text or '')} {job}\n"),
    "header": ("[ -s F ] || echo header >F; echo J >>F",
               lambda text, job: (text or "header\n") + f"{job}\n"),
}
SAFE = [("append", "repeat"), ("overwrite",), ("index",)]


def draw_jobs(draw):
    """Returns the first texts of the files, the steps of each job, and whether all must succeed."""
    files = {name: draw.choice([None, "old\n"]) for name in "abc"}
    habits = {name: draw.choice(SAFE) for name in files}
    habits["a"] = SAFE[0]
    is_safe = draw.random() < 0.6
    if not is_safe:
        habits["c"] = draw.sample(sorted(STEPS), 2)
    jobs = {job: [(draw.choice(habits[name]), name) for name in files if draw.random() < 0.8]
            for job in range(1, JOBS + 1)}
    return files, jobs, is_safe


def outcomes_of(name, text, jobs):
    """The texts of one file after all orders of the jobs."""
    steps = [(STEPS[step][1], job) for job in jobs for step, file in jobs[job] if file == name]
    for order in itertools.permutations(steps):
        result = text
        for change, job in order:
            result = change(result, job)
        yield result


def judge(files, jobs, is_safe, status, err, found):
    """Each file may have its own order, since jobs on one computer also run at the same time."""
    assert status == 0 or (status == 255 and not is_safe and " c, which " in err), err
    for name, text in files.items():
        if status == 0 or name != "c":
            assert found[name] in outcomes_of(name, text, jobs), (name, found[name], err)


@pytest.mark.parametrize("seed", pvmtest.seeds(2, 24, 200))
def test_files_end_as_after_a_shell_loop(vm, hosts, seed):
    if not vm.build.is_linux():
        pytest.skip("it needs the record of Linux")
    draw = random.Random(seed)
    files, jobs, is_safe = draw_jobs(draw)
    hosts.make("north")
    hosts.make("south")
    for name, text in files.items():
        if text:
            vm.write(name, text)
    for job, steps in jobs.items():
        lines = [STEPS[step][0].replace("F", name).replace("J", str(job)) for step, name in steps]
        vm.write(f"job{job}", "\n".join([*lines, f"sleep {draw.random() / 20:.3f}", ""]))
    # The first job on south has made its changes when that host is lost. No job ends before.
    vm.write("job", """
        #!/bin/sh
        . ./job$1
        [ $(hostname) = south ] && kill -0 $GATE && kill -9 $GATE $DAEMON && exec sleep 999
        while kill -0 $GATE 2>/dev/null; do sleep 0.05; done""")
    here = draw.choice(["", "1/:,"])
    command = f"pvm run --only-hosts -S {here}2/north,1/south"
    is_detached = seed % 2
    vm.start().sh("pvm add north south")
    done = vm.sh(f"sleep 999 & export GATE=$! DAEMON={vm.daemons()['south']}; "
                 f"{command} {'--detach --name d' * is_detached} ./job ::: $(seq {JOBS})" +
                 " && pvm runs d wait" * is_detached + "; exit $?", status=None)
    found = {name: vm.read(name) if (vm.folder / name).exists() else None for name in files}
    print(files, jobs)
    judge(files, jobs, is_safe, done.status, done.err, found)


@planted(lost_line={"a": "1\n"}, repeated_line={"a": "1\n2\n2\n"}, stale={"c": "0 2\n"},
         lost_file={"a": None}, crash={"status": CRASH}, unexpected_error={"status": 255})
def test_the_judge(change, is_right):
    jobs = {job: [("append", "a"), ("add", "c")] for job in (1, 2)}
    found = {"a": "2\n1\n", "c": "4 2\n", **change}
    try:
        judge({"a": None, "c": None}, jobs, False, change.get("status", 0), "", found)
    except AssertionError:
        assert not is_right
    else:
        assert is_right
