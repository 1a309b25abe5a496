#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Collective operations give the serial result for drawn sizes, types and operators, in groups of
several sizes and layouts, also on compute nodes; members that disagree, leave or die cause an error
and no hang."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from mppbed import environment
from pvmtest import Failure, Machine, Tap, end_on_signals, require_build, size

CALLS = size(30, 50, 200)
# The hosts, and the members of each group on them.
LAYOUTS = size({1: (1, 2, 3, 7, 18), 7: (10,)},
               {1: (*range(1, 10), 16, 18, 66), 2: (2, 5, 40), 3: (3, 19), 8: (7, 8, 10, 33)})


# The kind of the nodes, their fabric and their number, and the members on them and on the front.
NODES = size([("far", "tcp", 3, (7,))],
             [(kind, fabric, count, groups) for kind in ("local", "far")
              for fabric, count, groups in (("tcp", 4, (2, 5, 19)), ("off", 7, (8, 10, 22)))])


def play(machine, survivors, *arguments):
    limit_s = max(200, 15 * survivors)  # each member computes the serial result itself
    outcome = machine.run([machine.build.helpers / "collectives", *arguments], limit_s=limit_s)
    if outcome.status != 0 or outcome.out.count("is well") != survivors:
        raise Failure(outcome)


def play_all(tap, machine, where, groups, seed):
    for members in groups:
        with tap.story(f"{members} members on {where} have the serial results"):
            play(machine, members, "drawn", members, seed + members, CALLS)
    with tap.story(f"on {where} members disagree, leave and die"):
        play(machine, groups[-1] - 2 - (groups[-1] > 6), "faults", groups[-1])
    with tap.story(f"on {where} a member may go as soon as its own call has returned"):
        play(machine, groups[-1], "leave", groups[-1])
        play(machine, groups[-1], "fail", groups[-1])
    machine.halt()


def main():
    build = require_build()
    end_on_signals()
    tap = Tap()
    for hosts, groups in LAYOUTS.items():
        with Machine(build, is_calm=True) as machine:
            machine.start()
            if hosts > 1:
                machine.add(f"local:{hosts - 1}")
            for way, name in enumerate(("the least step", "a barrier") if hosts == 1 else ()):
                with tap.story(f"survivors at different steps cannot repeat a call before {name}"):
                    play(machine, 6, "again", 7, way)
            if hosts == max(LAYOUTS) and (build.lib / "libpvm3seal.so").exists():
                with tap.story("long parts pass unconverted between hosts of one data format"):
                    play(machine, 2, "long", 2)
            play_all(tap, machine, f"{hosts} hosts", groups, 100 * hosts)
    for kind, fabric, count, groups in NODES:
        with Machine(build, environment(kind, size=count, fabric=fabric)) as machine:
            machine.start()
            play_all(tap, machine, f"{count} {kind} nodes with fabric {fabric}", groups, 1000)
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
