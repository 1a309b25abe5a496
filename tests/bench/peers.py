#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The costs that each task of a large job pays stay small: TAP. All are counts, none is a time."""
import pathlib
import re
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
import pvmtest  # noqa: E402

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
        pvmtest.skip_all("this valgrind cannot read this compiler's debug information")
    assert outcome.status == 0, outcome
    return int(re.search(r"Collected : (\d+)", outcome.err).group(1)), int(outcome.out)


def main():
    pvmtest.end_on_signals()
    build = pvmtest.require_build()
    if not shutil.which("valgrind"):
        pvmtest.skip_all("valgrind is not installed")
    (few, opened), (many, _) = count(build, FEW), count(build, MANY)
    tap = pvmtest.Tap()
    tap.ok(0 < many <= GROWTH_MAX * few,
           f"sleeps cost {few} instructions with {FEW} peers, and {many} with {MANY}")
    tap.ok(opened == 0, f"a task that seldom waits opens {opened} files for it")
    relocations = subprocess.check_output(["readelf", "-rW", build.lib / "libpvm3.so.3"])
    eager = relocations.count(b"_GLOB_DAT")
    tap.ok(eager <= EAGER_SYMBOLS_MAX, f"the loader looks up {eager} symbols at each start")
    return tap.done()


if __name__ == "__main__":
    sys.exit(main())
