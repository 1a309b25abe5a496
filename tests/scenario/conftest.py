# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `pvmsim`, which runs the simulator and returns its output."""
import subprocess

import pytest

import pvmtest


@pytest.fixture(scope="session")
def pvmsim():
    def run(*words, program=pvmtest.Build().folder / "sim/pvmsim"):
        return subprocess.check_output([program, *map(str, words)], stdin=subprocess.DEVNULL,
                                       text=True)
    return run
