# SPDX-License-Identifier: BSD-3-Clause
"""Explores tests/model/log.pml with spin: every state of a few small worlds, none of which may
break a rule; then the same worlds with one rule taken out, of which each must."""
import os
import pathlib
import re
import shutil
import subprocess

import pytest

import pvmtest

pytestmark = pytest.mark.skipif(not shutil.which("spin"), reason="spin is not installed")

MODEL = pathlib.Path(__file__).with_name("log.pml")
IN_EACH_CHECK = "two become three", "votes twice in a term"
OPTIMISATION = pvmtest.size("-O0", "-O1")  # small worlds take longer to compile than to explore
# what it is, SET, TERMS, LENGTH, more
WORLDS = [
    ("elections among three", 0, 3, 3, []),
    ("elections among three, four terms", 0, 4, 2, []),
    ("elections among three, with pre-votes", 0, 2, 3, ["PREVOTE"]),
    ("two become three", 1, 2, 4, []),
    ("two become three, with pre-votes", 1, 2, 4, ["PREVOTE"]),
    ("the tie-holder of three is replaced", 2, 2, 4, []),
    ("the tie moves among four", 3, 2, 3, []),
]
BROKEN = [
    ("votes twice in a term", 0, 3, 3, "BREAK_VOTE"),
    ("votes for older logs", 0, 3, 3, "BREAK_LOG_CHECK"),
    ("counts entries of older terms", 0, 4, 2, "BREAK_OLD_TERM"),
    ("counts as if both of two held the tie", 1, 2, 4, "BREAK_TIE"),
    ("changes voters without the joint step", 1, 2, 4, "BREAK_JOINT"),
    ("changes voters so when the tie moves", 3, 2, 3, "BREAK_JOINT"),
    ("asks the new set alone while they are joint", 2, 2, 4, "BREAK_JOINT_QUORUM"),
    ("stands on in a term whose entries it got from a parent", 1, 2, 4, "BREAK_REPLICATE"),
]


def worlds(rows):
    return pytest.mark.parametrize("change, terms, length, more", [
        pytest.param(*world, id=what, marks=() if what in IN_EACH_CHECK else pytest.mark.full)
        for what, *world in rows])


def count_errors(folder, change, terms, length, more):
    subprocess.run(["spin", "-a", f"-DSET={change}", f"-DTERMS={terms}", f"-DLENGTH={length}",
                    *("-D" + name for name in more), MODEL], cwd=folder, check=True)
    subprocess.run([os.environ.get("CC", "cc").split()[-1], OPTIMISATION, "-w", "-DSAFETY",
                    "-DNOREDUCE", "-DMEMLIM=2000", "-o", "pan", "pan.c"], cwd=folder, check=True)
    told = subprocess.check_output(["./pan", "-m100000"], cwd=folder, text=True)
    assert "max search depth too small" not in told
    assert int(re.search(r"(\d+) states, stored", told)[1]) > 0
    return int(re.search(r"errors: (\d+)", told)[1])


@worlds(WORLDS)
def test_no_state_breaks_a_rule(tmp_path, change, terms, length, more):
    assert count_errors(tmp_path, change, terms, length, more) == 0


@worlds(BROKEN)
def test_a_missing_rule_is_noticed(tmp_path, change, terms, length, more):
    assert count_errors(tmp_path, change, terms, length, [more]) == 1
