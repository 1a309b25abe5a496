# SPDX-License-Identifier: BSD-3-Clause
"""Judges the times of faults and stalls, which the system tests measure but do not judge.

A measure's words are a file of tests/system, then words in the names of its cases and settings:
KILLS=8 stands for PVM_TEST_KILLS=8. The cases print lines "# figure NAME VALUE", and the worst
value of a name counts.
"""
# mypy: allow-untyped-calls
import os
import re
import subprocess
import sys
import time
from typing import Any, Mapping

from contestants import HERE, Lacking, failure_of, stop
from goals import OURS, Goal, Measure, Scale, Topic
import mppbed  # type: ignore  # contestants has put it on the path

TESTS = HERE.parent / "tests" / "system"
# As in tests/meson.build: the system's Python has its package of pytest.
PYTHON = "/usr/bin/python3" if os.path.exists("/usr/bin/python3") else sys.executable
LIMIT_S = 600
ROUNDS = 3


def play_script(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    name, *words = measure.command(scale)
    settings = {"BUILD": player.build.folder, "FULL": scale["full"], "SEEDS": int(time.time())}
    settings.update(word.partition("=")[::2] for word in words if "=" in word)
    env = {**os.environ, **{"PVM_TEST_" + key: str(value) for key, value in settings.items()}}
    cases = " and ".join(word for word in words if "=" not in word)
    with subprocess.Popen([PYTHON, "-B", "-m", "pytest", "-qs", "-ra", TESTS / name, "-k", cases],
                          text=True, env=env, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        try:
            out = process.communicate(timeout=LIMIT_S)[0]
        except subprocess.TimeoutExpired:
            out = f"not done after {LIMIT_S} s"
        finally:
            stop(process)
    figures: dict[str, float] = {}
    for metric, value in re.findall(r"^# figure (\w+) (\S+)$", out, re.M):
        figures[metric] = max(figures.get(metric, 0), float(value))
    if "No module named pytest" in out:
        raise Lacking("no pytest")
    skip = re.search(r"^SKIPPED .*?: (.*)", out, re.M)
    if skip and not figures:
        raise Lacking(skip[1])
    # A loss fails the test, but here it is a missed goal.
    if process.returncode != 0 and not figures.get("lost"):
        raise failure_of(name, process.returncode,
                         "\n".join(re.findall(r"^(?:FAILED|ERROR) .*", out, re.M)) or out)
    return figures


def play_nodes(player: Any, measure: Measure, scale: Scale) -> dict[str, float]:
    """Sends to a task on another compute node that sleeps, as `post` of the tests' node.c."""
    with mppbed.Multiprocessor(player.build, "far", size=2) as machine:
        tids = machine.leader.spawn(2)

        def post(*numbers: int) -> list[str]:
            return str(machine.leader.ask("post", *tids, *(f"{n:x}" for n in numbers))).split()
        machine.leader.ask("pong", *tids, "64", "8")
        return {"send_s": int(post(20, 100000, scale["nap_ms"])[0]) / 1e6,
                "receive_ms": int(post(1, 1000, 100)[1]) / 1e3}


def script(key: str, title: str, words: str, metrics: Mapping[str, str],
           rounds: int = ROUNDS) -> Measure:
    return Measure(key, title, play_script, words, metrics, (OURS,), rounds=rounds)


FAULTS = Topic("faults", "Faults and stalls: the worst case of a run", (
    script("crash", "8 hosts, until all are told",
           "faults/test_crash.py KILLS={kills} DEAD_AFTERS={dead_afters}",
           {"daemon_ms": "daemon killed, ms", "master_ms": "master killed, ms",
            "task_ms": "task ended, ms", "silent": "daemon silent, of PVM_DEAD_AFTER"}),
    script("masterkill", "master killed, until add and spawn work",
           "faults/test_masterkill.py drawn {variants}", {"again_s": "s"}),
    script("whole", "random faults, until all is whole",
           "faults/test_injection.py drawn five {faults}", {"whole_s": "s"}, 1),
    script("away", "a daemon stopped for 0.6 of its time",
           "faults/fault_figures.py away DEAD_AFTER={dead_after}", {"lost": "tasks lost"}),
    script("busy_spawn", "a large spawn on a short lease",
           "faults/test_outage.py large_spawn DEAD_AFTER={short_lease} TASKS={spawn_many}",
           {"lost": "hosts lost"}),
    script("busy_mailbox", "large mailboxes on a short lease",
           "messages/test_mailbox_size.py DEAD_AFTER=5", {"lost": "hosts lost"}, 1),
    script("lossy", "a stream with 5 % loss", "messages/test_across.py lossy", {"lossy_s": "s"}, 1),
    script("many", "64 hosts, 256 tasks",
           "hosts/test_scale.py HOSTS={hosts_many} TASKS={many_tasks} WATCH_S={watch_s}",
           {"add_s": "added, s", "idle_percent": "idle, % of a core",
            "notice_ms": "notice of a task's end, ms", "halt_s": "halt, s"}),
    script("stubborn", "halt with tasks that ignore SIGTERM", "daemon/test_end.py ignore_sigterm",
           {"halt_s": "s"}),
    script("late", "pvm_trecv returns late", "messages/test_threads.py times", {"late_ms": "ms"}),
    Measure("nap", "to a node that sleeps", play_nodes, "",
            {"send_s": "20 sends of 100 kB, s", "receive_ms": "its receive of 1 kB, ms"}, (OURS,),
            rounds=ROUNDS),
), (
    Goal("a killed daemon is known on 8 hosts", "crash", "daemon_ms", 100, unit="ms"),
    Goal("the same, the master's", "crash", "master_ms", 100, unit="ms"),
    Goal("the same, the end of a task", "crash", "task_ms", 100, unit="ms"),
    Goal("the same, a silent host, of PVM_DEAD_AFTER (5 s, 1 s)", "crash", "silent", 1, unit=""),
    Goal("add and spawn work after the master's death", "masterkill", "again_s", 5, unit="s"),
    Goal("5 hosts are whole after a random fault", "whole", "whole_s", 30, unit="s"),
    Goal("tasks lost by a stop of 3 s, dead after 5 s", "away", "lost", 0, unit=""),
    Goal("hosts lost by a spawn of 1,000, dead after 2 s", "busy_spawn", "lost", 0, unit=""),
    Goal("hosts lost by a mailbox of 100 MB, dead after 5 s", "busy_mailbox", "lost", 0, unit=""),
    Goal("1 GB and 100,000 messages with 5 % loss", "lossy", "lossy_s", 60, unit="s"),
    Goal("64 local hosts are added", "many", "add_s", 5, unit="s"),
    Goal("they use while idle, of a core", "many", "idle_percent", 10, unit="%"),
    Goal("a task's end is known on another of them", "many", "notice_ms", 100, unit="ms"),
    Goal("they halt", "many", "halt_s", 5, unit="s"),
    Goal("halt ends tasks that ignore SIGTERM", "stubborn", "halt_s", 10, unit="s"),
    Goal("pvm_trecv returns after its timeout", "late", "late_ms", 500, unit="ms"),
    Goal("20 sends of 100 kB to a node that sleeps", "nap", "send_s", 2, unit="s"),
    Goal("its receive of 1 kB that is waiting", "nap", "receive_ms", 50, unit="ms"),
))
