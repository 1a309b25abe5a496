# SPDX-License-Identifier: BSD-3-Clause
"""Counts the calls of stat with which a repeated run looks at a directory that has not changed."""
import re
import shutil

import pytest

pytestmark = pytest.mark.full

FILES = 600


def test_an_unchanged_file_is_looked_at_three_times(vm, hosts):
    """That is when the directory is listed, in the host's mirror, and when the run ends."""
    if not shutil.which("strace"):
        pytest.skip("needs strace")
    hosts.make("north")
    for number in range(FILES):
        vm.write(f"data/{number}", f"{number}\n")
    run = "pvm run -j1 -S north --no-local --copy-folder --read-only data cat ::: data/7"
    for _ in range(2):  # the first may find the files too new to remember their digests
        vm.sh(run, "7\n")
    vm.sh(f"strace -f -qq -o ../calls -e trace=%%stat {run}", "7\n")
    calls = (vm.home / "calls").read_text()
    here = len(re.findall(r'"([^"]*data/)?\d+"', calls))
    there = len(re.findall(r'/files/[^"]', calls))
    assert 2 * FILES <= here < 2.5 * FILES and FILES <= there < 1.5 * FILES
