# SPDX-License-Identifier: BSD-3-Clause
"""The simulator tells the same story for a seed each time.

PVM_TEST_OTHER_BUILD names the build of another compiler, whose simulator must agree too."""
import re
import subprocess

import pytest

import pvmtest
from computers import write

FIRST, COUNT = 501, pvmtest.size(3, 30, 100)


def compare(pvmsim, *programs):
    one, other = (sorted(re.findall(r"(?m)^\d+ .*", pvmsim("seeds", FIRST, COUNT, "--hashes",
                                                           program=program)))
                  for program in programs)
    assert one == other and len(one) == COUNT


def test_two_runs_have_the_same_hash_of_all_that_happened(pvmsim):
    builds = pvmtest.Build(), pvmtest.Build(pvmtest.setting("OTHER_BUILD", ""))
    compare(pvmsim, *(build.folder / "sim/pvmsim" for build in builds))


@pytest.mark.parametrize("change", ["sed 1d", "sed 1p", "sed 1s/a/b/", "cat; kill -9 $$"])
def test_a_planted_difference_is_noticed(pvmsim, tmp_path, change):
    one, other = (write(tmp_path / name, "#!/bin/sh\nseq -f '%g a' $3 | " + line)
                  for name, line in (("one", "cat"), ("other", change)))
    compare(pvmsim, one, one)
    with pytest.raises((AssertionError, subprocess.CalledProcessError)):
        compare(pvmsim, one, other)
