#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Two simulators tell the same story for each seed, by the hash of all that happened: TAP.

    same_runs.py PVMSIM PVMSIM    one program twice, or those of two compilers
"""
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))
from pvmtest import size  # noqa: E402

FIRST = 501
COUNT = size(8, 30, 100)


def hashes(pvmsim):
    done = subprocess.run([pvmsim, "seeds", str(FIRST), str(COUNT), "--hashes"], text=True,
                          stdin=subprocess.DEVNULL, capture_output=True, check=False)
    lines = sorted(line for line in done.stdout.splitlines() if line.split(" ")[0].isdigit())
    return lines if done.returncode == 0 else []


def main():
    one, other = hashes(sys.argv[1]), hashes(sys.argv[2])
    is_same = one == other and len(one) == COUNT
    print(f"{'' if is_same else 'not '}ok 1 - {COUNT} seeds run alike in both")
    for line in sorted(set(one) ^ set(other)):
        print("# only one has: " + line)
    print("1..1")
    return 0 if is_same else 1


if __name__ == "__main__":
    sys.exit(main())
