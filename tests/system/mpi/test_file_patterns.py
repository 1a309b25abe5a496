# SPDX-License-Identifier: BSD-3-Clause
"""Ranks on three hosts use files in drawn ways, one step after the other. Each pattern has a
directory, and must give the result of one computer, or an error that names a path in it."""
import os
import random
import re
import shutil

import pytest

import pvmtest
from mpi_tools import HERE, library_of

PATTERNS = 8
CHANGES = "write patch append empty remove rename replace link claim lock".split()
KINDS = [  # the deeds of a pattern's changes, and those of its other steps
    (CHANGES, "read other stat list".split()),
    (CHANGES, "hold hold pread fread map".split()),
    ("deep switch swap".split(), "follow below list".split())]


def draw_steps(draw, name):
    changes, uses = draw.choice(KINDS)
    steps = [(draw.randrange(3), draw.choice(draw.choice([changes, uses])))
             for _ in range(draw.randint(2, 5))]
    if "hold" in uses:
        rank = draw.randrange(3)
        steps = [(rank, "hold"), *steps[:3], (rank, draw.choice(uses))]
    return [f"{rank}:{deed}:{name}" for rank, deed in steps]


def furnish(folder, has_file):
    shutil.rmtree(folder, ignore_errors=True)
    for name in ["b", "d/a", "e/a"] + ["a"] * has_file:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(f"old {name},")
    (folder / "current").symlink_to("d")


def outcome_of(folder, output):
    """The lines that the steps have printed, and the files that they have left."""
    seen = sorted(line for line in output.splitlines() if line.startswith(folder.name + " "))
    left = {str(path.relative_to(folder)): os.readlink(path) if path.is_symlink() else
            path.read_text() for path in folder.rglob("*") if path.is_symlink() or path.is_file()}
    return seen, left


def find_silent_faults(right, outcomes, status, errors):
    """The patterns that differ, and that no error names. A run that was ended has no results."""
    if status != 0 and ("itself succeeded" not in errors or "further files" in errors):
        assert "separate copies" in errors, errors
        return []
    named = set(re.findall(r"^pvm: (p\d+)/.*--per-host", errors, re.M)) if status != 0 else set()
    return [name for name in right if outcomes[name] != right[name] and name not in named]


def test_the_judge_finds_planted_faults():
    right, wrong = {"p0": 1, "p1": 1}, {"p0": 1, "p1": 2}
    said = "pvm: p1/a was read; separate copies; --per-host\npvm: the program itself succeeded"
    assert find_silent_faults(right, right, 0, "") == []
    assert find_silent_faults(right, wrong, 1, said) == []
    assert find_silent_faults(right, wrong, 0, said) == ["p1"]
    assert find_silent_faults(right, wrong, 1, said.replace("p1", "p0")) == ["p1"]
    with pytest.raises(AssertionError):
        find_silent_faults(right, wrong, 139, "rank 0 has crashed")


def test_each_pattern_is_right_or_fails(vm, hosts):
    hosts.make("north")
    hosts.make("south")
    vm.sh(f"{library_of(vm.build)}/bin/mpicc {HERE}/file_patterns.c -o patterns && "
          "pvm add north south")

    def run(places, patterns, files):
        for name in patterns:
            furnish(vm.folder / name, files[name])
            for path in [vm.folder / name, *(vm.folder / name).rglob("*")]:
                pvmtest.give(path)
        steps = " ".join(step for pattern in patterns.values() for step in pattern)
        done = vm.sh("pvm mpirun --oversubscribe " + " : ".join(
            f"-n 1 --host {place} ./patterns {steps}" for place in places) + "; echo $?")
        outcomes = {name: outcome_of(vm.folder / name, done.out) for name in patterns}
        return outcomes, int(done.out.splitlines()[-1]), done.err

    for seed in pvmtest.seeds(3, 60, 2000):
        draw = random.Random(seed)
        patterns = {f"p{n}": draw_steps(draw, f"p{n}") for n in range(PATTERNS)}
        files = {name: draw.random() < 0.6 for name in patterns}
        right, status, errors = run(["localhost"] * 3, patterns, files)
        assert (status, errors) == (0, "")
        outcomes, status, errors = run(["north", "localhost", "south"], patterns, files)
        faults = find_silent_faults(right, outcomes, status, errors)
        assert not [(seed, patterns[name], files[name], right[name], outcomes[name])
                    for name in faults], errors
