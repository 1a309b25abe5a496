#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A commit covers the output and the files of a team's members, and a loss garbles no line."""
import json
import os
import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import Machine, Tap, end_on_signals, require_build, wait_until  # noqa: E402


def text_of(steps, lines):
    return "".join("%d %60d\n" % (step, i) for step in steps for i in range(lines))


def run(machine, *words, wrapper=()):
    for name in "killed", "series":
        (machine.tmp / name).unlink(missing_ok=True)
    return machine.run([machine.build.pvm, "-np", 3, *wrapper,
                        machine.build.helpers / "team_output", *words])


def kills(tap, machine):
    with tap.story("the half line of a killed member is dropped, and its file has all steps"):
        for wrapper in (), ("sh", "-c", '"$@"; true', "sh"):
            outcome = run(machine, 5, 2, "series", "kill", wrapper=wrapper)
            assert (outcome.status, outcome.out) == (0, text_of(range(1, 6), 2)), outcome
            assert (machine.tmp / "series").read_text() == "1\n2\n3\n4\n5\n"
    with tap.story("a replacement that is killed behind its script, before it enrols, is replaced"):
        script = "test -e killed && mkdir again && set -- sh -c 'kill -9 $$'; \"$@\"; exit $?"
        outcome = run(machine, 4, 1, "series", "kill", wrapper=("sh", "-c", script, "sh"))
        assert (outcome.status, outcome.out) == (0, text_of(range(1, 5), 1)), outcome
        assert (machine.tmp / "again").exists()
    with tap.story("a half line that it has committed stays, on a line of its own"):
        outcome = run(machine, 3, 1, "series", "half")
        assert outcome.out == text_of([1, 2], 1) + "begun\n" + text_of([3], 1), outcome
    with tap.story("a file that cannot be written ends the team"):
        if os.path.exists("/dev/full"):
            outcome = run(machine, 3, 0, "/dev/full")
            assert outcome.status == 1 and "member 2 could not write a file" in outcome.err, outcome
    with tap.story("a thread that waits for input holds up no commit"):
        outcome = run(machine, 3, 1, "series", "read")
        assert (outcome.status, outcome.out) == (0, text_of([1, 2, 3], 1)), outcome


def slow_reader(machine):
    """Loses the host of the member that waits for the reader."""
    steps, lines = 1200, 100
    program = machine.build.helpers / "team_output", steps, lines, os.devnull
    job = machine.popen([machine.build.pvm, "-S", "h0,h0-1,h0-2", "-np", 3, *program], text=True)

    def find_host():
        teams = json.loads(machine.run([machine.build.pvm, "status", "--json"]).out)["teams"]
        said = teams and machine.run([machine.build.pvm, "why", teams[0]["members"].split()[2]]).out
        return said and re.search(r"on (\S+) \(member 2\) .* reader of its output, for [1-9]", said)
    os.kill(machine.daemons()[wait_until(find_host, "it waits", step_s=0.3)[1]], signal.SIGKILL)
    out, err = job.communicate()
    missing = set(text_of(range(1, steps + 1), lines).splitlines()) - set(out.splitlines())
    assert job.returncode == 0 and not missing, (len(missing), err)


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    with Machine(build) as machine:
        machine.start()
        machine.add("local:3")
        kills(tap, machine)
        with tap.story("behind a slow reader, committed lines survive the loss of their host"):
            slow_reader(machine)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
