# SPDX-License-Identifier: BSD-3-Clause
"""The rows of the benchmarks that need root run. No time is judged."""
import re
import subprocess
import sys

import pytest

import contestants
import folders
import large_folders
import pvmtest
import reach
import sshbed
import wallbed
from test_quick_run import bench

pytestmark = [pytest.mark.full, pytest.mark.root, pytest.mark.seconds(110)]


def test_each_row_of_reach_has_its_figure_and_that_of_its_peer(build):
    wallbed.require()
    if reach.absent():
        pytest.skip(reach.absent())
    # The rows of the longest line repeat those of the other.
    keys = [key for key in reach.ROWS if pvmtest.NIGHT or not key.endswith("100")]
    text = subprocess.check_output([sys.executable, reach.__file__, build.folder, "--seconds",
                                    "0.05", "--only", *keys], text=True, timeout=800)
    for key in keys:
        row = re.escape(reach.ROWS[key].title) + r" +[\d.]+ +[\d.]+ .*(met|MISSED)$"
        assert re.search(row, text, re.M)


def test_each_row_of_folders_has_a_verdict(build, tmp_path):
    if reason := sshbed.reason_not() or contestants.missing("rsync", "parallel", "sshfs"):
        pytest.skip(reason)
    text = bench(build, tmp_path, "--only", folders.TOPIC.key)
    for goal in folders.TOPIC.goals:
        assert re.search(re.escape(goal.title) + " .*(met|MISSED)$", text, re.M)


def test_a_large_folder_meets_the_goals_for_link_and_disk(build):
    if reason := sshbed.reason_not() or contestants.missing("rsync", "parallel", "mkfs.xfs"):
        pytest.skip(reason)
    text = subprocess.check_output([sys.executable, large_folders.__file__, build.folder, "--only",
                                    "large", "--scales", "0.01"], text=True, timeout=800)
    assert len(re.findall(r"\| --.*\| (processor)? \|$", text, re.M)) == 6, text
