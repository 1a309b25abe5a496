# SPDX-License-Identifier: BSD-3-Clause
"""Breaks the program on purpose, one place at a time, and demands that the simulator finds it.

Each mutation (mutants.py) changes one piece of one file; that file is compiled anew and linked
before the archives of the build, so that it takes the place of the sound one. A mutation that no
longer fits its file is a failure here: write it anew, for what it mutates still needs a checker
that bites.

First the recorded seed is tried, then, since another change may have moved the stories, some
hundred others. `PVM_TEST_FIND=10000 pytest -s -k WORD` searches so many from the first, also for
the rare mutations, and prints which seed to record.
"""
import os
import re
import shutil
import signal
import subprocess

import pytest

import pvmtest
from mutants import MUTANTS

pytestmark = pytest.mark.full

BUILD, SOURCE = pvmtest.Build().folder, pvmtest.Build().source
SOUND = BUILD / "sim/pvmsim"
FIND = pvmtest.setting("FIND", 0)
NEARBY = 400
LAYERS = ["core", "pool", "log", "detect", "carry", "link", "client", "wire", "durable", "jobs",
          "collective", "shm", "team", "hostfile", "base"]
ARCHIVES = ["sim/libsimulator.a", "sim/libtoycrypto.a",
            *(f"src/*/{layer}/lib{layer}.a" for layer in LAYERS)]
LINKER = ["-fuse-ld=gold"] if shutil.which("ld.gold") else []  # it takes half the time


def run(command, seconds):
    """Returns the finished process, or None after |seconds|."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, text=True, start_new_session=True) as child:
        try:
            out, _ = child.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            return None
        finally:
            if child.returncode is None:  # with its --jobs, which would slow down the next run
                os.killpg(child.pid, signal.SIGKILL)
    return subprocess.CompletedProcess(command, child.returncode, out)


def simulate(program, words, seconds, run=run):
    """Returns the finished process, or None if the mutation makes it hang. A timeout proves that
    only if the unmodified simulator passes the same seeds within the same limit."""
    done = run([program, *words], seconds)
    if done is None:
        control = run([SOUND, *words], seconds)
        assert control and control.returncode == 0, (
            f"the unmodified simulator does not pass `{' '.join(words)}` in {seconds} s either")
    return done


def build_mutant(work, mutant):
    text = (SOURCE / mutant.path).read_text()
    assert text.count(mutant.old) == 1
    if mutant.before:
        start = text.rindex("\n\n", 0, text.index(mutant.old))
        text = text[:start] + "\n\n" + mutant.before + text[start:]
    changed = work / mutant.path.split("/", 2)[2]
    changed.parent.mkdir(parents=True, exist_ok=True)
    changed.write_text(text.replace(mutant.old, mutant.new))
    # For a header: all files of its layer, which may include it.
    files = (SOURCE / mutant.path).parent.glob("*.c") if changed.suffix == ".h" else [changed]
    archives = [path for pattern in ARCHIVES for path in BUILD.glob(pattern)]
    folders = work, SOURCE, *filter(os.path.isdir, SOURCE.glob("src/*")), SOURCE / "include"
    subprocess.run([os.environ.get("CC", "cc"), "-std=c23", "-pipe", "-w", *LINKER,
                    *(f"-I{path}" for path in folders),
                    "-o", work / "mutant", *BUILD.glob("sim/pvmsim.p/*.o"), *sorted(files),
                    "-Wl,--start-group", *archives, "-Wl,--end-group"], check=True)
    return work / "mutant"


def search(program, mutant, first, count):
    """The first of these seeds that catches the mutation, or None."""
    words = ["seeds", first, count, "--scenario", mutant.mix, "--first", "--jobs", os.cpu_count()]
    if mutant.mix in ("detached", "barriers", "tokens", "plans", "teams"):
        words = [mutant.mix, first, count]
    done = simulate(program, list(map(str, words)), 60 + count)
    if done is None:  # a seed that never ends has found it too
        return first
    if done.returncode not in mutant.wanted and done.returncode >= 0:
        return None
    found = re.search(r"# seed (\d+): ", done.stdout)
    return int(found[1]) if found else first


def seed_to_record(program, mutant):
    """A seed that the program fails without the mutation, too, finds nothing."""
    seed = 0
    while seed < FIND and (seed := search(program, mutant, seed + 1, FIND - seed)):
        if not search(SOUND, mutant, seed, 1):
            print(f"record seed={seed}")
            return seed
    return None


@pytest.mark.parametrize("mutant", [mutant for mutant in MUTANTS if FIND or not mutant.rare],
                         ids=lambda mutant: mutant.what)
def test_the_simulator_finds(build, tmp_path, mutant):
    if not build.is_plain():
        pytest.skip("an instrumented build")
    program = build_mutant(tmp_path, mutant)
    if mutant.story:
        done = simulate(program, ["scenario", str(SOURCE / "tests/scenario" / mutant.story)], 60)
        assert done is None or done.returncode != 0
    elif FIND:
        assert seed_to_record(program, mutant)
    else:
        assert search(program, mutant, mutant.seed, 1) or search(program, mutant, 1, NEARBY)
    program.unlink()


def test_a_timeout_counts_only_if_the_unmodified_simulator_passes_in_time():
    def judge(control):
        outcomes = {("mutant", "7", 5): None, (SOUND, "7", 5): control}
        return simulate("mutant", ["7"], 5, lambda command, limit: outcomes[(*command, limit)])

    assert judge(run(["true"], pvmtest.STEP_LIMIT_S)) is None
    for control in run(["sh", "-c", "sleep 3600 & wait"], 0.1), run(["false"], None):
        with pytest.raises(AssertionError, match="unmodified simulator"):
            judge(control)
