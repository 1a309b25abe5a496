#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Groups of many tasks, on one host and on eight: barriers and collective operations are right, and
whoever is killed, the others go on.

PVM_TEST_MEMBERS=500 PVM_TEST_BARRIERS=1000 is the full measure.
"""
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import Failure, Machine, Tap, end_on_signals, require_build, size

MEMBERS = int(os.environ.get("PVM_TEST_MEMBERS", "48"))
BARRIERS = int(os.environ.get("PVM_TEST_BARRIERS", size(50, 150)))
KILLS = 9
LIMIT_S = 100 + MEMBERS * BARRIERS / 500


def play(machine, build, what, *arguments):
    began = time.monotonic()
    outcome = machine.run([build.helpers / what, *arguments], limit_s=LIMIT_S)
    if outcome.status != 0 or outcome.out.count("all is well") != 1:
        raise Failure(outcome)
    print("# %s: %.1f s" % (" ".join(map(str, [what, *arguments])), time.monotonic() - began))


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    for hosts in (1, 8):
        with Machine(build, is_calm=True) as machine:
            machine.start()
            if hosts > 1:
                machine.add("local:%d" % (hosts - 1))
            with tap.story("%d members on %d hosts do %d barriers" % (MEMBERS, hosts, BARRIERS)):
                play(machine, build, "groups", "right", MEMBERS, BARRIERS)
            with tap.story("members settle barriers without the log, and agree on views"):
                for members in (2, 7, 10) if hosts == 1 else size((2, 10), (2, 7, 10)):
                    play(machine, build, "views", members)
            with tap.story("two members reduce, and no value is taken for another"):
                play(machine, build, "reduce")
            with tap.story("threads call in two groups with one tag, err, and leave at once"):
                for seed in range(size(1, 2, 6)):
                    outcome = machine.run([build.helpers / "overlap", 5, seed, size(120, 600)],
                                          limit_s=LIMIT_S)
                    assert outcome.status == 0 and outcome.out.count("is well") == 5, outcome
            if hosts == 1:
                with tap.story("a large group reduces, and loses no part"):
                    play(machine, build, "large_group", "large_group")
            with tap.story("%d of them are killed, the others go on" % KILLS):
                play(machine, build, "groups", "lost", MEMBERS, KILLS)
            with tap.story("a collective operation is exact or an error, whoever goes"):
                play(machine, build, "roll", *["host"][:hosts - 1])
            with tap.story("nothing stays"):
                machine.halt()
                machine.expect_nothing_left()
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
