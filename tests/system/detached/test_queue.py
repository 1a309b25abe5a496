# SPDX-License-Identifier: BSD-3-Clause
"""Runs share the processors, take turns by priority, obey limits that change, and serve Make and
Snakemake."""
import json
import shutil

import pytest

import transcripts
from detached_runs import kill_controller

pytestmark = [pytest.mark.sanitize, pytest.mark.generic]

TWO = "pvm run --hosts 2/: "  # whatever this computer has


def prepare(desk, *names):
    """`./job NAME` notes its start and its end in `events`, and waits for the gate NAME."""
    desk.script("job", 'echo +$1 >>events; : >$1.on; %s; echo -$1 >>events' % desk.passing("$1"))
    for name in names:
        desk.shut(name)


def starts(desk):
    """The jobs in the order of their starts, and the most that ran at a time."""
    events = desk.read("events").split()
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


def test_three_runs_share_two_processors_by_priority_and_then_by_who_has_least(desk):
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
    assert (order[2:], most) == ("efdc", 2)


def test_a_run_waits_neither_for_the_job_that_started_it_nor_for_a_run_whose_output_it_reads(desk):
    desk.script("inner", TWO + '-k echo ::: "$1" "$1$1"')
    desk.sh(TWO + "-k ./inner ::: a b", "a\naa\nb\nbb\n")
    desk.env["PVM_PATIENCE"] = "1"
    desk.sh("pvm run --hosts 1/: -u --once seq 900000 | pvm run --hosts 1/: -k --pipe --block 300k "
            "tail -1 | tail -1", "900000\n")


def test_max_running_holds_over_all_hosts_and_set_changes_it_and_j_while_the_run_goes_on(desk):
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
    events = desk.read("events").split()
    assert events[-4:] == ["+d", "-d", "+e", "-e"] and starts(desk)[1] == 3


def test_the_limits_of_a_detached_run_are_in_its_journal_for_the_next_controller(desk):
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


@pytest.mark.parametrize("command, name, failure_status", [
    ("make -j 50", "Makefile", 2),
    pytest.param("snakemake --cores 50", "Snakefile", 1, marks=pytest.mark.full)])
def test_the_guides_file_stops_at_a_failed_job_and_goes_on(desk, command, name, failure_status):
    if not shutil.which(tool := command.split()[0], path=desk.env["PATH"]):
        pytest.skip("install " + tool)
    command = "env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL " + command
    page = "docs/run.md" if tool == "make" else "docs/reference/pvm-run.1.md"
    (desk.tmp / name).write_text(transcripts.file_of(page, name))
    desk.script("simulate", 'test -n "$PVM_WORKER" && test ! -e "bad$2" && echo "seed $2"')
    (desk.tmp / "bad2").touch()
    desk.sh(command, status=failure_status)
    assert not (desk.tmp / "2.out").exists() and not (desk.tmp / "all.txt").exists()
    (desk.tmp / "bad2").unlink()
    desk.sh(command)
    assert desk.read("all.txt") == "seed 1\nseed 2\nseed 3\n"
