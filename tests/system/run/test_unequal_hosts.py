# SPDX-License-Identifier: BSD-3-Clause
"""Projects from seeds, whose jobs use paths outside their directory on hosts that have other files
there. Each run equals a shell loop on the user's computer, or fails and names such a path. It must
not fail if some host has all the right files, and the jobs write only in their directory."""
import dataclasses
import random
import shutil

import pytest

import planting
import pvmtest
from computers import write

pytestmark = [pytest.mark.seconds(10)]

HOSTS = "north", "south"
INPUTS = "1 2 3 4 5"
# Paths in the home, and the ways in which a job spells them.
PATHS = {"data/k": ["~/data/k", '"$HOME"/data/../data/k'], "data/settings": ["~/data/settings"],
         ".config/tool/rc": ["~/.config/tool/rc"], "data/deep/table": ["~/data/deep/table"]}
READS = ["cat {0} 2>/dev/null", "if [ -f {0} ]; then echo found; cat {0}; fi",
         "(read line <{0} && echo $line) 2>/dev/null", "test -e {0} && echo there",
         "ls $(dirname {0}) 2>/dev/null", "cp {0} copy.$1 2>/dev/null && cat copy.$1",
         "awk '{{print $1}}' {0} 2>/dev/null"]
HARMLESS = ["mkdir -p out; echo $1 >out/$1", "cat input", "t=$(mktemp); echo $1 >$t; cat $t; rm $t",
            "mkdir -p ~/.cache/tool; echo $1 >~/.cache/tool/last", "echo $1 >>lines"]
STRAYS = ["mkdir -p ~/results; echo $1 >~/results/$1", "echo $1 >>~/results.txt"]


@dataclasses.dataclass
class Project:
    steps: list
    homes: dict  # by host, with "" for the user's: the text of each path that it has
    options: str
    is_detached: bool

    def must_succeed(self):
        is_sound = [self.homes[host] == self.homes[""] for host in HOSTS]
        has_strays = any(stray in step for stray in STRAYS for step in self.steps)
        if "-u" in self.options.split():
            return all(is_sound) and not has_strays
        return (any(is_sound) or "--no-local" not in self.options) and not has_strays


def draw(seed):
    dice = random.Random(seed)
    hers = {path: f"{dice.randrange(100)}\n" for path in PATHS}
    homes = {"": hers}
    for host in HOSTS:
        homes[host] = dict(hers)
        for path in dice.sample(sorted(hers), dice.choice([0, 1, 3])):
            homes[host][path] = dice.choice([None, "old\n", hers[path][:-2] + "x\n"])
    steps = [dice.choice(READS).format(dice.choice(PATHS[path]))
             for path in dice.sample(sorted(PATHS), dice.randint(1, 3))]
    steps += dice.sample(HARMLESS, 2) + dice.sample(STRAYS, dice.random() < 0.2)
    if dice.random() < 0.15:
        steps.append("cat ../data/settings 2>/dev/null")
        for host in HOSTS:
            homes[host]["beside the copy"] = None
    dice.shuffle(steps)
    steps = [f"if [ $1 = {dice.randint(1, 5)} ]; then {step}; fi" if dice.random() < 0.3 else step
             for step in steps]
    options = dice.choice(["--no-local", "--no-local", ""]) + dice.choice([" -j 1", " -j 3"])
    is_detached = dice.random() < 0.3
    options += "" if is_detached else dice.choice(["", "", " -u", " --retries 2"])
    return Project(steps, homes, options, is_detached)


def state_of(vm, output):
    """The order of lines from different jobs is free."""
    paths = [*vm.folder.rglob("*"), *vm.home.glob("results*"), *vm.home.glob("results/*")]
    files = {str(path): sorted(path.read_text().splitlines()) for path in paths
             if path.is_file() and ".pvm" not in str(path)}
    return {**files, "output": sorted(output.splitlines())}


def judge(must_succeed, expected, got, status, said):
    if status == 0:
        assert got == expected, said
        return
    assert status > 0 and not must_succeed, said
    assert any(word in said for word in ("data", "settings", ".config", "results")), said


def set_up(vm, project):
    for path in [*vm.folder.iterdir(), *vm.home.glob("results*")]:
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    vm.write("input", "data\n")
    steps = "\n".join(project.steps)
    vm.write("job", f'#!/bin/sh\n{{\n{steps}\n}} | sed "s/^/$1 /"\n')


@pytest.mark.parametrize("seed", pvmtest.seeds(6, 60, 1000))
def test_a_run_equals_a_loop_or_fails(vm, hosts, seed):
    if not vm.build.is_linux():
        pytest.skip("only Linux has a recorder")
    project = draw(seed)
    for host, files in project.homes.items():
        home = hosts.make(host).home if host else vm.home
        for path, text in files.items():
            if text:
                write(home / path, text)
    set_up(vm, project)
    expected = state_of(vm, vm.sh(f"for i in {INPUTS}; do ./job $i; done").out)
    set_up(vm, project)
    line = f"pvm run -S {','.join(HOSTS)} {project.options} ./job ::: {INPUTS}"
    if project.is_detached:
        line = line.replace("run", "run --detach --name r", 1) + " >&2; pvm runs r wait >&2 && " \
               "pvm runs r fetch; status=$?; pvm runs r remove --force >&2; exit $status"
    done = vm.sh(line, status=None)
    judge(project.must_succeed(), expected, state_of(vm, done.out), done.status,
          f"{done.err}\n" + (str(project) if done.status == 0 else ""))


@planting.planted(stale={"got": {"output": ["1 old"]}}, lost={"got": {}},
                  false_alarm={"status": 1, "said": "data/k"},
                  crash={"must_succeed": False, "status": planting.CRASH, "said": "data/k"},
                  unexplained={"must_succeed": False, "status": 255, "said": "no host"})
def test_the_judge_refuses_wrong_outcomes(change, is_right):
    right = {"output": ["1 7"]}
    outcome = {"must_succeed": True, "expected": right, "got": right, "status": 0, "said": ""}
    assert planting.accepts(judge, *{**outcome, **change}.values()) == is_right
