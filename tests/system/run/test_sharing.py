# SPDX-License-Identifier: BSD-3-Clause
"""Two runs and an executor on three computers with 0, 2 and 4 false GPUs, while hosts are killed.

A job runs until this test ends it. It begins by logging what it has, and which other jobs it finds
alive on its computer. After each step the test waits until nothing idles, and logs a mark. At the
end check() reads the log alone. `make check` ends the oldest job each time and kills one daemon in
each case; `make check-all` draws the jobs, and kills both daemons ten times.
"""
import collections
import fractions
import random
import sys

import pytest

import pvmtest
from planting import accepts, planted
from test_resources import CPUS, need_binding

pytestmark = [pytest.mark.generic, pytest.mark.seconds(20)]

GPUS = {"none": 0, "two": 2, "four": 4}
SLOTS = 2
Needs = collections.namedtuple("Needs", "cpus gpus")
Job = collections.namedtuple("Job", "run computer cpus gpus")

# Of two jobs that overlap, at least one finds the other.
JOB = """live=$PVM_TMP/live; mkfifo $live/$$; exec 3<>$live/$$; found=
for file in $live/*; do
    pid=${file##*/}
    { read -r _ _ state _ </proc/$pid/stat; } 2>/dev/null && [ $state != Z ] && found=$found,$pid
done
echo begin $$ $1 $COMPUTER $(%s) ${CUDA_VISIBLE_DEVICES:--} ${found#,} >>log
read -r _ <&3; rm $live/$$; echo end $$ >>log""" % CPUS
EXECUTOR = """import pvm, subprocess
with pvm.Executor(16, retries=99, cpus=%r or None, gpus=%r) as ex:
    list(ex.map(subprocess.call, [["./job", "executor"]] * 2000))"""


def used(jobs, needs):
    """The part of each processor and GPU that these jobs have."""
    parts = collections.Counter()
    for job in jobs:
        own = needs[job.run]
        assert not own.cpus or job.cpus.isdigit()
        assert not own.gpus or len(job.gpus) == max(own.gpus, 1)
        parts.update({("cpu", job.cpus): 1} if own.cpus else {})
        parts.update({("gpu", int(gpu)): min(own.gpus, 1) for gpu in job.gpus if own.gpus})
    return parts


def fits(own, parts, computer):
    free = sum(parts["gpu", gpu] + min(own.gpus, 1) <= 1 for gpu in range(GPUS[computer]))
    return free >= own.gpus and sum(kind == "cpu" for kind, _ in parts) + own.cpus <= SLOTS


def idle(jobs, needs, computer, may_reserve):
    """The runs whose next job fits. With |may_reserve|, not if a run that has no more than they do
    waits for the same kind of resource."""
    def load(run):
        count = sum(job.run == run for job in jobs)
        return count * max(needs[run].cpus / SLOTS, needs[run].gpus / max(GPUS[computer], 1))

    parts = used(jobs, needs)
    waiting = [run for run, own in needs.items() if may_reserve and
               fits(own, collections.Counter(), computer) and not fits(own, parts, computer)]
    return [run for run, own in needs.items() if fits(own, parts, computer) and not any(
        load(other) <= load(run) and any(map(min, own, needs[other])) for other in waiting)]


def read(lines):
    """All jobs by pid, and the pids of those that have not ended."""
    jobs, running = {}, set()
    for kind, pid, *rest in map(str.split, lines):
        if kind == "begin":
            jobs[pid] = Job(rest[0], rest[1], rest[2], rest[3].split(","))
            running.add(pid)
        elif kind == "end":
            running.remove(pid)
    return jobs, running


def check(lines, needs, may_reserve):
    jobs, _ = read(lines)
    for kind, first, *rest in map(str.split, lines):
        if kind == "begin":
            parts = used([jobs[pid] for pid in rest[-1].split(",") if pid in jobs], needs)
            assert max(parts.values()) <= 1, "given twice when %s began: %s" % (first, parts)
            assert all(what == "cpu" or number < GPUS[rest[1]] for what, number in parts), parts
            assert sum(what == "cpu" for what, _ in parts) <= SLOTS, parts
        elif kind == "mark":
            runs = idle([jobs[pid] for pid in rest], needs, first, may_reserve)
            assert not runs, "%s idles while a job of %s fits" % (first, runs)


class Bed:
    def __init__(self, desk, needs, may_reserve):
        self.desk, self.needs, self.may_reserve = desk, needs, may_reserve
        self.log = desk.tmp / "log"
        self.log.touch()
        self.hosts = {"none": "h0"}
        (desk.tmp / "live").mkdir()
        desk.script("job", 'COMPUTER=${PVM_TMP##*/}; [ $PVM_TMP != %s ] || COMPUTER=none\n%s'
                    % (desk.tmp, JOB))
        (desk.tmp / "hosts").write_text("localhost slots=%d gpus=0\n" % SLOTS)
        desk.start("hosts")
        for computer in "two", "four":
            (desk.tmp / computer / "live").mkdir(parents=True)
            desk.script("pvmd-" + computer, 'PVM_TMP=%s exec %s "$@"' % (desk.tmp / computer,
                                                                         desk.build.pvmd))
            self.add(computer)

    def add(self, computer):
        before = set(self.desk.host_names())
        self.desk.add("'local dx=%s/pvmd-%s slots=%d gpus=%d'" % (self.desk.tmp, computer, SLOTS,
                                                                  GPUS[computer]))
        self.hosts[computer], = set(self.desk.host_names()) - before

    def lines(self):
        return self.log.read_text().split("\n")[:-1]

    def settle(self):
        """Waits until nothing idles. Returns the jobs that run, the oldest first."""
        alive = {}

        def on(computer):
            return {pid: job for pid, job in alive.items() if job.computer == computer}

        def is_full():
            jobs, running = read(self.lines())
            alive.clear()
            alive.update((pid, job) for pid, job in jobs.items()
                         if pid in running and pvmtest.is_alive(int(pid)))
            return not any(idle(on(computer).values(), self.needs, computer, self.may_reserve)
                           for computer in self.hosts)

        try:
            pvmtest.wait_until(is_full, "nothing idles")
        except pvmtest.Failure as failure:
            raise pvmtest.Failure("%s: %s" % (failure, alive)) from None
        with self.log.open("a") as log:
            log.write("".join("mark %s %s\n" % (name, " ".join(on(name))) for name in self.hosts))
        return alive

    def end(self, pid, job):
        folder = self.desk.tmp / ("" if job.computer == "none" else job.computer)
        (folder / "live" / pid).write_text("\n")
        pvmtest.await_end(int(pid))

    def kill(self, computer, alive):
        name = self.hosts.pop(computer)
        pvmtest.end_pid(self.desk.daemons()[name])
        pvmtest.wait_until(lambda: name not in self.desk.host_names(), "the host is gone")
        self.add(computer)
        pvmtest.await_end(*(int(pid) for pid, job in alive.items() if job.computer == computer))

    def take_turns(self, choose):
        """Ends jobs until each run has begun a further one on each computer that it fits."""
        old = read(self.lines())[0]
        missing = {(run, computer) for run, own in self.needs.items() for computer in GPUS
                   if fits(own, collections.Counter(), computer)}
        for _ in range(1500):
            alive = self.settle()
            missing -= {(job.run, job.computer) for pid, job in alive.items() if pid not in old}
            if not missing:
                return alive
            places = {computer for _, computer in missing}
            self.end(*choose([pair for pair in alive.items() if pair[1].computer in places]))
        raise pvmtest.Failure("no progress: %s" % missing)


@pytest.mark.parametrize("needs, may_reserve, victim", [
    pytest.param({"first": Needs(0, 1), "second": Needs(1, 0), "executor": Needs(0, 1)}, False,
                 "two", marks=pytest.mark.full),
    ({"first": Needs(0, 2), "second": Needs(1, fractions.Fraction(1, 2)), "executor": Needs(1, 0)},
     True, "four")], ids=["single units", "pairs and halves"])
def test_nothing_is_given_twice_or_idles_and_all_runs_go_on(desk, needs, may_reserve, victim):
    """With pairs and halves of GPUs, one is kept free only for a run that has less."""
    if not (desk.build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    need_binding(desk)
    bed = Bed(desk, needs, may_reserve)
    choose = pvmtest.size(lambda jobs: jobs[0], random.Random(1).choice)
    own = needs["executor"]
    clients = [desk.popen([sys.executable, "-c", EXECUTOR % (own.cpus, float(own.gpus))])]
    for run in "first", "second":
        cpus = "--cpus %d" % needs[run].cpus if needs[run].cpus else ""
        clients.append(desk.begin("pvm run -j 8 %s --gpus %g ./job %s ::: $(seq 2000)" % (
            cpus, needs[run].gpus, run)))
    alive = bed.take_turns(choose)
    for computer in pvmtest.size([victim], ["four", "two"], ["four", "two"] * 10):
        bed.kill(computer, alive)
        alive = bed.take_turns(choose)
    assert all(client.poll() is None for client in clients)
    check(bed.lines(), needs, may_reserve)


@pytest.mark.parametrize("may_reserve", [False, True])
@planted(gpu_twice={"begin": "1 0 1,2"}, cpu_twice={"begin": "0 1 1,2"}, idle={"mark": "1"},
         absent_gpu={"begin": "1 2 1,2"}, two_for_one={"begin": "1 0,1 2"})
def test_the_judge(may_reserve, change, is_right):
    lines = ["begin 1 a two 0 0 1", "begin 2 a two " + change.get("begin", "1 1 1,2"),
             "mark two " + change.get("mark", "1 2")]
    assert accepts(check, lines, {"a": Needs(1, 1)}, may_reserve) == is_right
