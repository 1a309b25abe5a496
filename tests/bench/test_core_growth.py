# SPDX-License-Identifier: BSD-3-Clause
"""Ten times as many tasks cost the daemon's core about ten times as many instructions.

callgrind counts the instructions inside node_step() for each job of growth.c. The sizes are small,
so a quadratic function hardly shows in the sum yet; each function is therefore judged too."""
import collections
import pathlib
import re
import shutil
import subprocess
import tempfile

import pytest

pytestmark = [pytest.mark.full,
              pytest.mark.skipif(not shutil.which("valgrind"), reason="valgrind is not installed")]

USUAL = 40
GROWTH_MAX = 12.5  # leaves room for tables that double, and for sorting
# A function is quadratic if it grows so much, and by then takes this part of the job.
QUADRATIC_GROWTH, QUADRATIC_PART = 50, 0.015
# These grow by steps: the C library changes its way of copying and allocating, the larger run
# writes a snapshot, and only the larger run fills the window of open commands.
STEPWISE = re.compile("_|malloc|unlink_chunk|wr_|open_queued")


def by_function(dump):
    """Returns the instructions of each function, without those of the functions that it calls."""
    costs = collections.Counter()
    for block in re.sub(r"^calls=.*\n.*\n", "", dump, flags=re.M).split("\nfn=")[1:]:
        costs[block.split("\n")[0]] += sum(map(int, re.findall(r"^[-+*\d]+ (\d+)$", block, re.M)))
    return collections.Counter({name: costs[name] for name in costs if not STEPWISE.match(name)})


def count(program, size):
    """Returns {job: {function: instructions}}."""
    with tempfile.TemporaryDirectory(prefix="pvmt-") as folder:
        done = subprocess.run(["valgrind", "--tool=callgrind", "--toggle-collect=node_step",
                               "--dump-after=job_done", "--compress-strings=no",
                               "--callgrind-out-file=job", program, str(size)],
                              cwd=folder, capture_output=True, text=True, check=False)
        if "debuginfo reader" in done.stderr:
            pytest.skip("this valgrind cannot read this compiler's debug information")
        assert done.returncode == 0, done.stdout + done.stderr
        return {job: by_function(pathlib.Path(folder, f"job.{number}").read_text())
                for number, job in enumerate(done.stdout.splitlines(), 1) if job != "start"}


def test_no_job_and_no_function_grows_faster_than_the_tasks(build):
    usual, tenfold = (count(build.folder / "tests/bench/growth", n) for n in (USUAL, 10 * USUAL))
    assert tenfold
    for job, costs in tenfold.items():
        total = sum(costs.values())
        assert total <= GROWTH_MAX * sum(usual[job].values()), job
        for name in costs.keys() & +usual[job]:
            most = max(QUADRATIC_GROWTH * usual[job][name], QUADRATIC_PART * total)
            assert costs[name] <= most, (job, name)
