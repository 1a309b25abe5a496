#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A Gauss elimination whose members receive their pivot rows from any sender is right in every run,
as on PVM 3.4.6. random/order.py draws other programs of this kind."""
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import Machine, Tap, require_build, size  # noqa: E402

RUNS = size(4, 100)
ROWS = 60, 200  # a row lies in the ring, or is lent


def is_right(outcome):
    return (outcome.status, outcome.out) == (0, "0 wrong\n")


def check_runs(build, hosts=1):
    with Machine(build, is_calm=True) as machine:
        machine.start()
        if hosts == 2:
            machine.add("local")
        outcomes = [machine.run([build.helpers / "gauss", str(ROWS[run % len(ROWS)])])
                    for run in range(RUNS)]
    wrong = [outcome for outcome in outcomes if not is_right(outcome)]
    assert not wrong, f"{len(wrong)} runs are wrong; the first {wrong[0]}"


def main():
    tap, build = Tap(), require_build()
    with tap.story(f"{RUNS} runs on two hosts are right"):
        check_runs(build, hosts=2)
    if not hasattr(os, "sched_setaffinity"):
        with tap.story(f"{RUNS} runs are right"):
            check_runs(build)
        return tap.done()
    allowed = sorted(os.sched_getaffinity(0))
    for words, processors in ("one processor", allowed[-1:]), ("two processors", allowed[:2]):
        with tap.story(f"{RUNS} runs on {words} are right"):
            os.sched_setaffinity(0, processors)
            check_runs(build)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
