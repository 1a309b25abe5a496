# SPDX-License-Identifier: BSD-3-Clause
"""Measures what long messages cost as receivers, pauses and members grow.

The multicast rows describe the daemon of the receivers' host. The sums are counted by the
simulator, because they need a core for each task: a task's work is the bytes that it sends,
receives, copies and combines.
"""
# mypy: allow-untyped-calls
import subprocess
from typing import Any

from contestants import STEP_S, Lacking, activity
from goals import KIB, MIB, OURS, Base, Goal, Measure, Scale, Topic
import pvmtest  # type: ignore  # contestants has put it on the path


def play_multicast(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    program = player.program("long_messages")
    with player.machine(2) as machine:
        daemon, = (pid for host, pid in machine.daemons().items() if host != machine.name)
        task = machine.popen([program, *measure.command(scale)], stdin=subprocess.PIPE)
        lines, ran_ns = pvmtest.Lines(task), []
        for _ in "ready", "done":
            lines.next(STEP_S)
            ran_ns.append(activity(daemon)[1])
            task.stdin.write(b"\n")
            task.stdin.flush()
        task.wait(STEP_S)
        return {"ms": (ran_ns[1] - ran_ns[0]) / 1e6,
                "mib": pvmtest.number_of(daemon, "VmHWM") * KIB / MIB}


def play_pauses(player: Any, measure: Measure, scale: Scale) -> Any:
    return player.run_program(player.program("long_messages"), measure, scale)


def play_sum(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    operation, each = measure.command(scale)
    simulator = player.build.folder / "sim/pvmsim"
    if not simulator.exists():
        raise Lacking("built without the simulator")
    hosts = ",".join("0" * int(each) + "1" * int(each))
    table = subprocess.check_output([simulator, "plan-cost", "--cores", operation, hosts, str(MIB)],
                                    text=True)
    *_, most, mean = map(float, table.splitlines()[-1].strip("| ").split("|"))
    return {"most": most / MIB, "mean": mean / MIB}


DAEMON = {"ms": "processor time, ms", "mib": "peak memory, MiB"}
SUMS = {"sum_shared": ("a sum of 1 MiB on 2x64", "allreduce 64"),
        "sum_ordered": ("a team's sum of 1 MiB on 2x48", "ordered 48")}

TOPIC = Topic("long", "Long messages", (
    Measure("mcast_few", "8 MiB to 2 workers", play_multicast, "mcast 2", DAEMON, (OURS,)),
    Measure("mcast_many", "8 MiB to 64 workers", play_multicast, "mcast {members}", DAEMON,
            (OURS,)),
    Measure("paused", "8 MiB every five seconds", play_pauses, "pause {pause_ms}",
            {"faults": "page faults"}, (OURS,), rounds=1),
    *(Measure(key, title, play_sum, words, {"most": "busiest task, MiB", "mean": "mean, MiB"},
              (OURS,), rounds=1) for key, (title, words) in SUMS.items()),
), (
    Goal("a multicast of 8 MiB to 64 workers, their daemon's memory", "mcast_many", "mib", 64,
         unit="MiB"),
    Goal("its processor time", "mcast_many", "ms", 2.5, Base("mcast_few", "2 workers"), "ms"),
    Goal("page faults of 8 MiB after pauses of five seconds", "paused", "faults", 0, unit=""),
    *(Goal(title + ", work of the busiest task", key, "most", 1.5, Base(key, "mean", "mean"), "MiB")
      for key, (title, _) in SUMS.items()),
))
