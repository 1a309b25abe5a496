# SPDX-License-Identifier: BSD-3-Clause
"""Measures what the recorder costs empty jobs and calls on a host that lacks the user's files.

The same work runs with and without `--per-host '*'`, which turns the recorder off.
"""
# mypy: allow-untyped-calls
from typing import Any, Optional

import folders
import pools
from contestants import Lacking
from goals import OURS, Base, Goal, Measure, Scale, Topic
import sshbed  # type: ignore  # contestants has put it on the path

HOST = folders.HOSTS[0]
WAIVERS = {"watched": "", "unwatched": "'*'"}
# It prints the seconds of $1 calls, after a first one. Further arguments are for per_host=.
CALLS = f"""
import pvm, sys, time
with pvm.Executor(4, per_host=sys.argv[2:]) as pool:
    there = pool.options(host="{HOST}")
    there.submit(abs, 0).result()
    began = time.monotonic()
    numbers = range(int(sys.argv[1]))
    assert [call.result() for call in [there.submit(abs, n) for n in numbers]] == list(numbers)
    print(time.monotonic() - began)
"""


def absent(build: Any, measure: Measure) -> Optional[str]:
    """Returns the reason why a measure cannot run here, or None."""
    if measure.words == "calls" and (reason := pools.absent(OURS, build.folder)):
        return reason
    return sshbed.reason_not() or None


def rate_of_jobs(project: folders.Project, waiver: str, count: int) -> float:
    option = waiver and "--per-host " + waiver
    return count / project.seconds(
        f"pvm run -S {HOST} --no-local {option} /bin/true ::: $(seq {count})", [])


def rate_of_calls(project: folders.Project, waiver: str, count: int) -> float:
    return count / float(project.output(f"PYTHONPATH={project.machine.build.folder}/python "
                                        f"{pools.PYTHON} calls.py {count} {waiver}"))


def play(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    """The first run, which fills the caches, does not count."""
    if reason := absent(player.build, measure):
        raise Lacking(reason)
    rate, count = ((rate_of_jobs, scale["run_jobs"]) if measure.words == "jobs" else
                   (rate_of_calls, 20 * scale["pool_calls"]))
    with folders.on_hosts(False, player.build, [HOST]) as (project, _meeting):
        project.fill(1, 0, {"calls.py": CALLS})
        project.machine.start()
        project.machine.add(HOST)
        rate(project, "", 1)
        return {name: rate(project, waiver, count) for name, waiver in WAIVERS.items()}


TITLES = {"jobs": "empty jobs of pvm run", "calls": "empty calls of an executor"}
TOPIC = Topic(
    "recorder", "The recorder's cost on another host",
    [Measure("watched_" + kind, title, play, kind, {name: name + ", 1/s" for name in WAIVERS},
             (OURS,)) for kind, title in TITLES.items()],
    [Goal(title + ", a second", "watched_" + kind, "watched", 0.9,
          Base("watched_" + kind, "unwatched", "unwatched"), "", at_least=True)
     for kind, title in TITLES.items()])
