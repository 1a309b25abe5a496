# SPDX-License-Identifier: BSD-3-Clause
"""Drawn programs with copy_folder=True equal one computer, and destroy nothing: python_steps.py.

One client runs many cases, which keeps them cheap. `pytest -s` counts the kinds of outcome."""
import collections
import pathlib
import re
import sys

import pytest

import fakeslurm
import pvmtest

pytestmark = [pytest.mark.seconds(5), pytest.mark.faults]

CLIENT = pathlib.Path(__file__).with_name("python_steps.py")
SEEDS = pvmtest.seeds(0, 24, 500) or [1]
BATCH = 24


@pytest.mark.parametrize("first", range(0, len(SEEDS), BATCH))
def test_steps(vm, hosts, first):
    vm.python("")  # skips the test without the package
    for name in "north", "south", "gate":
        hosts.make(name)
    fakeslurm.install(slurm := hosts["gate"].home / "slurm", 6)
    hosts["gate"].at_login(f"export PATH={slurm}/bin:$PATH FAKE_SLURM={slurm} "
                           f"SLURM_CONF={slurm}/nodes")
    vm.start()
    vm.env["PYTHONPATH"] += f":{vm.build.source}/tests/lib"
    seeds = SEEDS[first:first + BATCH]
    done = vm.sh(f"{sys.executable} -u {CLIENT} {' '.join(map(str, seeds))} 2>&1",
                 limit_s=60 + 10 * len(seeds))
    stories = re.split("(?m)^seed ", done.out)[1:]
    if wrong := [story for story in stories if "\noutcome" not in story]:
        pytest.fail("seed " + "\nseed ".join(wrong), pytrace=False)
    counts = collections.Counter(re.findall(r"(?m)^outcome (.*)", done.out))
    print(dict(counts))
    assert counts.total() == len(seeds)
