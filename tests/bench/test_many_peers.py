# SPDX-License-Identifier: BSD-3-Clause
"""The costs that each task of a large job pays stay small. All are counts, none is a time."""
import re
import shutil
import subprocess

import pytest

import pvmtest

pytestmark = pytest.mark.full

FEW, MANY = 4, 80
GROWTH_MAX = 1.3
EAGER_SYMBOLS_MAX = 80


def count(build, peers):
    """Returns the instructions of some sleeps, and the files that were opened for them."""
    with pvmtest.Machine(build, {"PVM_SPIN_US": "0", "PVM_SHM_LIMIT": "4m"}) as machine:
        machine.start()
        outcome = machine.run(["valgrind", "--tool=callgrind", "--toggle-collect=counted_sleeps*",
                               f"--callgrind-out-file={machine.tmp}/counts",
                               build.folder / "tests" / "bench" / "peers", peers], 60)
        machine.halt()
    if "debuginfo reader" in outcome.err:
        pytest.skip("this valgrind cannot read this compiler's debug information")
    assert outcome.status == 0
    return int(re.search(r"Collected : (\d+)", outcome.err).group(1)), int(outcome.out)


@pytest.mark.skipif(not shutil.which("valgrind"), reason="valgrind is not installed")
def test_a_sleep_costs_the_same_with_many_peers_and_opens_no_file(build):
    (few, opened), (many, _) = count(build, FEW), count(build, MANY)
    assert 0 < many <= GROWTH_MAX * few
    assert opened == 0


def test_the_loader_looks_up_few_symbols_at_each_start(build):
    relocations = subprocess.check_output(["readelf", "-rW", build.lib / "libpvm3.so.3"])
    assert relocations.count(b"_GLOB_DAT") <= EAGER_SYMBOLS_MAX
