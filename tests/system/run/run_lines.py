# SPDX-License-Identifier: BSD-3-Clause
"""Tables of shell lines in which RUN stands for `pvm run -k` or for GNU parallel."""
import functools
import pathlib

import pytest

import oracle

# Lines with these words need something of Linux.
ONLY_LINUX = {"RUN -n 1 echo <n": "shows the input of the calling shell",
              "RUN -n1 echo <<<": "shows the input of the calling shell",
              "'head -c1; >m; cat'": "lets a worker read the files of another process",
              "truncate -s 300M": "tells the holes of a file",
              **dict.fromkeys(["echo old >all; RUN --return", "echo 0 >all; RUN", "echo 1 >>n; :",
                               "RUN --transfer cp {} {}.o ::: $PWD/f", "echo k=1 >../bin/k",
                               "RUN --bf f ls ::: ."], "has a recorder")}


def table(names, rows):
    """Parameters whose ids are the first line of each row's first cell."""
    return pytest.mark.parametrize(names, rows, ids=[row[0].splitlines()[0] for row in rows])


def require_system_of(line, build):
    for words, need in ONLY_LINUX.items():
        if words in line and not build.is_linux():
            pytest.skip("only Linux " + need)


def ours(desk, line, *expected):
    require_system_of(line, desk.build)
    desk.sh(line.replace("RUN", "pvm run -k"), *expected)


def theirs(desk, line, *expected):
    if not gnu_version(desk):
        pytest.skip("GNU parallel is not installed")
    desk.sh(line.replace("RUN", "parallel -k"), *expected)


@functools.cache
def gnu_version(desk):
    """Empty without GNU parallel. Another package has a program of that name."""
    return desk.sh("parallel --version 2>&1 | grep -m1 '^GNU parallel' || :").out.strip()


@functools.cache
def gnu_recording(desk, name):
    path = pathlib.Path(__file__).with_name("expected") / (name + ".txt")
    return oracle.Recording(path, "GNU parallel", lambda: gnu_version(desk))
