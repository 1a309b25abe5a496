#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs share the processors, take turns by priority, obey limits that change, and serve Make."""
import json
import shutil
import sys

from detach_lib import kill_controller
from run_lib import Skip, tell
import transcripts  # run_lib has put its folder into the path

TWO = "pvm run --hosts 2/: "  # whatever this computer has


def prepare(desk, *names):
    """`./job NAME` notes its start and its end in `events`, and waits for the gate NAME."""
    desk.script("job", 'echo +$1 >>events; : >$1.on; %s; echo -$1 >>events' % desk.passing("$1"))
    for name in names:
        desk.shut(name)


def starts(desk):
    """The jobs in the order of their starts, and the most that ran at a time."""
    events = (desk.tmp / "events").read_text().split()
    counts = [sum(1 if event[0] == "+" else -1 for event in events[:end + 1])
              for end in range(len(events))]
    return "".join(event[1:] for event in events if event[0] == "+"), max(counts)


def in_line(desk, options):
    """Returns when the run's worker has its place in the line."""
    run = desk.begin(TWO + "--json " + options)
    events = (json.loads(line)["event"] for line in run.stdout)
    assert next((event for event in events if event != "progress"), None) == "host"
    return run


def pass_on(desk, *pairs):
    for ended, begun in pairs:
        desk.go(ended)
        desk.wait_for(begun + ".on")


def sharing(desk):
    """three runs have two jobs on two processors; priority decides, then who has least"""
    prepare(desk, *"abcdef")
    runs = [desk.begin(TWO + "./job ::: a b c")]
    desk.wait_for("a.on", "b.on")
    runs += [in_line(desk, "--name low ./job ::: d"), in_line(desk, "--priority 1 ./job ::: e f")]
    desk.sh(TWO + "-j1 --priority 1 echo ::: free", "free\n", err="--priority has no effect")
    pass_on(desk, "ae", "bf", "ed", "fc")
    desk.go("c")
    desk.go("d")
    for run in runs:
        desk.end(run)
    order, most = starts(desk)
    assert (order[2:], most) == ("efdc", 2), (order, most)


def no_deadlock(desk):
    """a run neither waits for the job that has started it, nor for a run whose output it reads"""
    desk.script("inner", TWO + '-k echo ::: "$1" "$1$1"')
    desk.sh(TWO + "-k ./inner ::: a b", "a\naa\nb\nbb\n")
    desk.env["PVM_PATIENCE"] = "1"
    desk.sh("pvm run --hosts 1/: -u --once seq 900000 | pvm run --hosts 1/: -k --pipe --block 300k "
            "tail -1 | tail -1", "900000\n")


def limits(desk):
    """--max-running holds over all hosts, and set changes it and -j while the run goes on"""
    prepare(desk, *"abcde")
    run = desk.begin("pvm run --name r -S local -j1 --max-running 1 ./job ::: a b c d e")
    desk.wait_for("a.on")
    desk.sh("pvm runs r set --max-running 0", "r: -j 1, no --max-running, --priority 0\n")
    desk.wait_for("b.on")
    assert starts(desk) == ("ab", 2)
    desk.sh("pvm runs r set -j 3 --max-running=3")
    desk.wait_for("c.on")
    desk.sh("pvm runs r set -j x", status=1, err="--jobs takes a number")
    desk.sh("pvm runs r set --max-running 1")
    desk.go("a")
    desk.go("b")
    pass_on(desk, "cd", "de")
    desk.go("e")
    desk.end(run)
    events = (desk.tmp / "events").read_text().split()
    assert events[-4:] == ["+d", "-d", "+e", "-e"] and starts(desk)[1] == 3, events


def limits_are_kept(desk):
    """the limits of a detached run are in its journal, for the next controller"""
    prepare(desk, *"abc")
    desk.sh("pvm run --detach --name r -S local --no-local -j1 ./job ::: a b c")
    desk.wait_for("a.on")
    desk.sh("pvm runs r set -j 3 --max-running 2")
    desk.wait_for("b.on")
    kill_controller(desk, "r")
    desk.sh("pvm runs r set", "r: -j 3, --max-running 2, --priority 0\n")
    pass_on(desk, "ac")
    assert starts(desk)[1] == 2
    desk.sh("pvm runs r set 3", status=255, err="set takes -j N")


def drives(desk, command, name, failure_status):
    """|command| reads the file |name| of the guide."""
    (desk.tmp / name).write_text(transcripts.file_of("docs/run.md", name))
    desk.script("simulate", 'test -n "$PVM_WORKER" && test ! -e "bad$2" && echo "seed $2"')
    (desk.tmp / "bad2").touch()
    desk.sh(command, status=failure_status)
    assert not (desk.tmp / "2.out").exists() and not (desk.tmp / "all.txt").exists()
    (desk.tmp / "bad2").unlink()
    desk.sh(command)
    assert (desk.tmp / "all.txt").read_text() == "seed 1\nseed 2\nseed 3\n"


def make(desk):
    """the guide's Makefile stops at a job that fails, and then goes on"""
    if not shutil.which("make"):
        raise Skip("install make")
    for name in "MAKEFLAGS", "MFLAGS", "MAKELEVEL":
        desk.env.pop(name, None)
    drives(desk, "make -j 50", "Makefile", 2)


if __name__ == "__main__":
    sys.exit(tell([sharing, no_deadlock, limits, limits_are_kept, make]))
