# SPDX-License-Identifier: BSD-3-Clause
"""The costs of a team of four, each on a local host of its own: recovery.c.

The floor of a commit is one send, and the one local copy that a rollback needs.
Open MPI's figure is a whole job that only starts and ends. A restart also reads its checkpoint.
"""
import dataclasses
from typing import Any

from goals import OPEN_MPI, OURS, Base, Figures, Goal, Measure, Scale, Topic

SIZE = 4
RESTART = ["--restart", "--checkpoint", "saved", "--checkpoint-every", "0"]


def play(player: Any, measure: Measure, scale: Scale) -> Figures:
    if player.name != OURS:
        return dict(player.play_job(dataclasses.replace(measure, words=f"hello n={SIZE}"), scale))
    program = player.program("recovery")
    with player.machine(SIZE) as machine:
        options = RESTART if measure.words.startswith("restart") else []
        return dict(player.task(machine, [player.build.pvm, *options, "-np", SIZE, program,
                                          *measure.command(scale)]))


TOPIC = Topic("teams", "A team of 4 on 4 local hosts", (
    Measure("commit", "64 MiB a member", play, "commit {large}",
            {"commit_ms": "commit, ms", "send_ms": "each sends them to a neighbour, ms",
             "floor_ms": "and copies them once, ms"}, (OURS,)),
    Measure("copies", "the peak of a member beside its 64 MiB", play, "memory {large}",
            {"copies": "whole copies", "rest_mib": "and MiB"}, (OURS,), rounds=1),
    Measure("recover", "from a kill to the next commit, at worst", play, "kill {kills}",
            {"ms": "ms"}, (OURS, *OPEN_MPI)),
    Measure("restart", "the same under --restart", play, "restart {kills}", {"ms": "ms"}, (OURS,)),
), (
    Goal("a commit of 64 MiB a member", "commit", "commit_ms", 1.25,
         Base("commit", "one send", "send_ms"), "ms"),
    Goal("its floor: a send and a copy", "commit", "floor_ms", None,
         Base("commit", "one send", "send_ms"), "ms"),
    Goal("copies that a member holds beside its state", "copies", "copies", 3, unit=""),
    Goal("and for messages under way", "copies", "rest_mib", None, unit="MiB"),
    Goal("from a kill to the next commit", "recover", "ms", 500, unit="ms"),
    Goal("the same under --restart", "restart", "ms", None, unit="ms"),
    Goal("the same; mpirun -n 4 starts and ends", "recover", "ms", None, OPEN_MPI, "ms"),
))
