# SPDX-License-Identifier: BSD-3-Clause
"""pvm.team under `pvm -np`. Each fault happens once, marked by a file of its name."""
import re
import shutil
import sys

import numpy
import pytest

from helpers import SOURCE

pytestmark = pytest.mark.generic

SCRIPT = """
import array, dataclasses, os, pickle, signal, sys
import pvm

@dataclasses.dataclass
class State:
    step: int
    sums: list

def suffer(step):
    for word in sys.argv[1:]:
        when, who, fault = word.split(":")
        if (int(when), int(who)) != (step, team.rank) or os.path.exists(word):
            continue
        open(word, "x").close()
        if fault == "revoke":
            team.revoke()
        if fault == "raise":
            raise ValueError("a bug")
        os.kill(os.getpid(), signal.SIGKILL)

def solve(kept):
    state, grown = kept[0], bytearray(kept[1])
    print("from", state.step)
    with pvm.group("other") as other:
        other.barrier(3)
        while state.step < 6:
            team.task((team.rank + 1) % 3).send(bytes([state.step + team.rank]) * 200_000)
            suffer(state.step)
            grown += pvm.recv(tag=0).obj
            state.sums.append(team.reduce(0.1 * state.step + grown[-1] / 7) + other.reduce(1))
            state.step += 1
            if state.step % 2 == 0:
                assert team.commit((state, pickle.PickleBuffer(grown))) == state.step // 2
        other.barrier()
    return state.sums, team.gather((len(grown), sum(grown[::1000])))

team = pvm.team("t")
first = State(0, []), b""
try:
    result = team.run(solve, first)
except Exception as error:
    sys.exit(f"{type(error).__name__}: {error}")
assert first[0].step == 0 and not pvm.try_recv()
print("result", result)
"""


def launch(box, *words, script=SCRIPT, options=("-np", 3)):
    path = box.write("x.py", script)
    return box.run([box.build.pvm, *options, sys.executable, path, *words], 120)


def test_a_state_that_grows_survives_kills_and_a_revoke(vm):
    outcome = launch(vm, "1:0:kill", "3:2:revoke", "5:1:kill")
    sums = [0.1 * n + (n + 2) / 7 + (0.1 * n + n / 7) + (0.1 * n + (n + 1) / 7) + 3
            for n in range(6)]
    parts = [(1_200_000, 200 * (15 + 6 * left)) for left in (2, 0, 1)]
    assert re.findall("result (.*)", outcome.out) == [str((sums, parts))] * 3, str(outcome)
    assert outcome.status == 0 and set(re.findall(r"from (\d)", outcome.out)) == set("024")
    assert "all members are on one host" in outcome.err


def test_an_exception_ends_the_team_in_all(vm):
    outcome = launch(vm, "3:1:raise", options=("-K0", "-np", 3))
    assert outcome.status == 1 and "ValueError: a bug" in outcome.err, str(outcome)
    assert len(re.findall(r"TaskEnded: .*member 1", outcome.err)) == 2, str(outcome)


def test_a_commit_flushes_files_that_were_opened_at_any_time(vm):
    script = """
import os, pvm
team = pvm.team("t")
def solve(step):
    while step < 3:
        with open(f"{team.rank}-{step}", "w") as file:  # each gets the same descriptor
            file.write("line")
            team.commit(step := step + 1)
            print(os.path.getsize(file.name))
team.run(solve, 0)
"""
    outcome = launch(vm, script=script, options=("-np", 2))
    assert (outcome.status, outcome.out) == (0, "4\n" * 6), str(outcome)


def test_members_that_wait_for_each_other_are_named(vm):
    script = """
import pvm
team = pvm.team("t")
team.run(lambda _: team.rank and (team.reduce(1) if team.rank == 1 else pvm.recv(tag=5)), 0)
"""
    job = vm.popen([vm.build.pvm, "-np", 3, sys.executable, vm.write("x.py", script)], text=True)
    said = "".join(job.stderr.readline() for _ in range(5))
    job.terminate()
    for words in ("wait for each other", "(member 0) waits in pvm_commit",
                  "(member 1) waits in a collective call", "(member 2) waits for a message"):
        assert words in said, said


def test_the_example_of_the_manual_goes_on_from_a_checkpoint(vm):
    page = (SOURCE / "docs/man/pvm.team.3").read_text()
    example = re.search(r"(?s)-offset indent\n(.*?)\.Ed", page)[1]
    script = example.replace("    while step", '    print("from", step)\n    while step')
    script = script.replace("            team.commit((step, place, random, spreads))\n", """\
            team.commit((step, place, random, spreads))
            while step == 50 and os.path.exists("hold"):
                team.barrier(), print("held", flush=True), time.sleep(0.05)
""")
    script, options = "import os, time\n" + script, ("--checkpoint", "saved", "-np", 2)
    vm.env["OPENBLAS_NUM_THREADS"] = "1"
    hold = vm.write("hold", "")
    job = vm.popen([vm.build.pvm, *options, sys.executable, vm.write("x.py", script)])
    assert any(b"held" in line for line in job.stdout)
    job.terminate()
    job.communicate(timeout=120)
    hold.unlink()
    resumed = launch(vm, script=script, options=options)
    assert resumed.status == 0 and resumed.out.count("from 50") == 2, str(resumed)
    spread, = re.findall(r"\d+\.\d+", resumed.out)
    randoms = [numpy.random.default_rng(rank) for rank in range(2)]
    assert float(spread) == sum(sum(random.normal(size=10000) for _ in range(100)).var()
                                for random in randoms) / 2


def test_a_checkpoint_of_f62fb806_goes_on(vm):
    stored = SOURCE / "tests/python/stored"
    vm.write("team.py", (stored / "team.py").read_text())
    start = vm.write("start.sh", '#!/bin/sh\nexec "$PYTHON" - <team.py\n')
    start.chmod(0o755)
    (start.parent / "saved").mkdir()
    shutil.copy(stored / "f62fb806/pvm.checkpoint", start.parent / "saved")
    vm.env.update(PYTHON=sys.executable, PYTHONUTF8="1")
    outcome = vm.run([vm.build.pvm, "--checkpoint", "saved", "-np", 2, "./start.sh"], 120)
    assert outcome.status == 0 and sorted(outcome.out.splitlines()) == [
        "member 0 from State(step=7, names=['é', 0]), 0 bytes, sum 0",
        "member 1 from State(step=7, names=['é', 1]), 70000 bytes, sum 3465000"], str(outcome)
