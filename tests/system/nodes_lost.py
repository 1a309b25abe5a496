#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A scheduler takes nodes back at every step, or is slow: the daemon goes on and leaks no job.

Scripts stand in for Slurm's commands; a job is a file. The stories mostly wait, so they run at
once. PVM_TEST_SLOW=1 adds those that take longer than the daemon's limit of 30 s for an answer.
"""
import os
import pathlib
import signal
import sys

# In place of this folder, whose token.py hides the standard module.
sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent / "lib")
import concurrent.futures  # noqa: E402
from mppbed import OUT_OF_RES, Multiprocessor  # noqa: E402
from pvmtest import Tap, end_on_signals, end_pid, require_build, wait_until  # noqa: E402

# A file with the name of a step is run at that step.
PRELUDE = """#!/bin/sh
cd "$PVM_TMP"; echo "${0##*/} $*" >> trace
step() { eval "$(cat "$1" 2> /dev/null)"; }
"""
COMMANDS = {
    "sinfo": "seq -f c%g 4",
    "salloc": 'while [ "$1" != -N ]; do shift; done; step queue; seq -f c%g ${2#*-} > jobs/$$\n'
              'echo "salloc: Granted job allocation $$" >&2; step prolog',
    "squeue": '[ "$2" = -j ] && exec cat "jobs/$3"; ls jobs | sed "s/.*/ & R /"',
    "scontrol": 'echo "$3"; step named',
    "srun": 'step load; [ -e "jobs/${1#*=}" ] || exit 1\n'
            'while [ "$1" != -Q ]; do shift; done; shift; "$@" & echo $! >> steps; wait $!',
    "scancel": 'rm "jobs/$2"',
    "sbatch": "echo 'sbatch: error: no such partition' >&2; exit 1",
}
UNTIL_GO = "until [ -e go ]; do sleep 0.1; done"


class Cluster(Multiprocessor):
    def __init__(self, build, policy="nodes", **steps):
        super().__init__(build, "slurm", size=4, policy=policy, partition_min=4, fabric="off")
        for folder in ("bin", "jobs"):
            (self.tmp / folder).mkdir()
        for name, text in COMMANDS.items():
            (self.tmp / "bin" / name).write_text(PRELUDE + text + "\n")
            (self.tmp / "bin" / name).chmod(0o755)
        for name, text in steps.items():
            (self.tmp / name).write_text(text)
        self.env["PATH"] = "%s/bin:%s" % (self.tmp, self.env["PATH"])
        self.env.pop("SLURM_JOB_ID", None)

    def jobs(self):
        return list((self.tmp / "jobs").iterdir())

    def work(self, count=2):
        tids = self.leader.spawn(count)
        assert OUT_OF_RES not in tids, self.log()
        assert [self.leader.who(tid)["tid"] for tid in tids] == tids
        return tids

    def take_back(self):
        for job in self.jobs():
            job.unlink()
        steps = set(map(int, (self.tmp / "steps").read_text().split()))
        for pid in steps & set(self.processes()):
            end_pid(pid, signal.SIGTERM)

    def wait_for_loss(self):
        wait_until(lambda: ": lost" in self.log() or self.trace("scancel"),
                   "the daemon lets go of the nodes", 40)
        wait_until(lambda: "lost" not in self.run([self.build.pvm, "nodes"]).out, "their tasks end")

    def finish(self):
        assert not self.master_end(), self.master_end()
        self.halt()
        assert self.master.returncode == 0, self.master_end()
        self.expect_nothing_left(20)
        assert not self.jobs(), "a job is left"


def lost_early(machine):
    machine.leader.spawn(2)
    machine.wait_for_loss()


def lost_with_tasks(machine):
    machine.work()
    machine.take_back()
    machine.wait_for_loss()


def lost_without_tasks(machine):
    machine.leader.end(machine.work())
    machine.take_back()
    machine.leader.end(machine.leader.spawn(2))
    machine.wait_for_loss()


def goes_on(machine, loss):
    loss(machine)
    machine.work()
    machine.finish()


def one_check(machine):
    tids = machine.work(1)
    first, = machine.jobs()
    tids += machine.work(1) + machine.work(1)
    first.unlink()
    machine.leader.ask("kill", tids[0])
    wait_until(lambda: ": lost" in machine.log(), "the loss is noticed")
    assert len(machine.trace("squeue -h -u")) == 1 and machine.log().count(": lost") == 1
    assert machine.leader.ask("mcast", 1000, *tids[1:]) == "2"
    machine.finish()


def ends_in_prolog(machine, number):
    machine.leader.order("spawn", 2)
    wait_until(lambda: "waiting for its nodes" in machine.log(), "the job is granted")
    machine.master.send_signal(number)
    machine.leader.process.kill()
    machine.expect_nothing_left(20)
    assert not machine.jobs()


def granted_late(machine, is_killed):
    machine.leader.order("spawn", 1)
    wait_until(lambda: machine.trace("salloc"), "nodes are asked for")
    if is_killed:
        machine.master.kill()
        machine.wait_for_master()
    else:
        assert OUT_OF_RES in machine.leader.lines.next(60)
    (machine.tmp / "go").touch()
    wait_until(lambda: machine.trace("scancel") and not machine.jobs(), "the job is cancelled")


def slow_prolog(machine):
    assert machine.leader.ask("spawn", 2, limit_s=60).split()[0] == "2"
    machine.finish()


def batch_refused(machine):
    outcome = machine.run([machine.build.pvm, "add", "slurm:2"])
    assert outcome.status == 1 and len(machine.trace("sbatch")) == 2, outcome
    machine.finish()


def own_check(machine):
    machine.leader.end(machine.leader.spawn(2))
    wait_until(lambda: ": lost" in machine.log() or machine.master_end(), "the check fails", 40)
    assert not machine.trace("free") and machine.host_names() == ["h0"], machine.master_end()


def stories(build):
    """(name, machine, function, further arguments)."""
    yield ("PVM_CHECK fails while no task is on the nodes",
           Multiprocessor(build, "far", size=2, policy="default", check="false"), own_check)
    for policy in ("nodes", "cube", "default", "partition"):
        for when, loss, steps in (
                ("by a failing prolog", lost_early, {"prolog": "rm prolog; exit 1"}),
                ("before they are named", lost_early, {"prolog": "rm jobs/* prolog"}),
                ("when they are named", lost_early, {"named": "rm jobs/* named"}),
                ("while tasks are loaded", lost_early, {"load": "rm -f jobs/* load"}),
                ("under tasks", lost_with_tasks, {}), ("after tasks", lost_without_tasks, {})):
            yield ("%s: nodes are lost %s" % (policy, when), Cluster(build, policy, **steps),
                   goes_on, loss)
    yield "one squeue checks all allocations", Cluster(build), one_check
    yield "sbatch refuses", Cluster(build), batch_refused
    for number in (signal.SIGTERM, signal.SIGKILL):
        yield (number.name + " during the prolog leaves no job", Cluster(build, prolog=UNTIL_GO),
               ends_in_prolog, number)
    yield "a job is granted to a dead daemon", Cluster(build, queue=UNTIL_GO), granted_late, True
    if os.environ.get("PVM_TEST_SLOW"):
        yield "a job is granted too late", Cluster(build, queue=UNTIL_GO), granted_late, False
        yield "a spawn waits for a prolog of 40 s", Cluster(build, prolog="sleep 40"), slow_prolog


def run(machine, story, *arguments):
    with machine:
        story(machine, *arguments)


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    prepared = list(stories(build))  # before any fork: a script that is being written cannot run
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        for name, result in [(name, pool.submit(run, *rest)) for name, *rest in prepared]:
            with tap.story(name):
                result.result()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
