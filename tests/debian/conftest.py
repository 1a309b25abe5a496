# SPDX-License-Identifier: BSD-3-Clause
"""Runs Debian's own PVM programs, as they are packaged, on our libraries and daemon.

They were linked with the original libpvm3.so.3; here they find ours. Each test says what they must
print, as a function of the number of hosts. The place `original` proves on Debian's PVM that the
tests tell the truth. Every task leaves a note of the libraries it has mapped (helpers/witness.c).
"""
import os
import re
import subprocess

import pytest

import mppbed
import sides
from stage import DEBIAN, FONT, HERE, Stage

PACKAGES = {FONT: "xfonts-base", "Xvfb": "xvfb"}
PRELOADED = ("witness", "reopen")  # helpers that are libraries


def require(side, name):
    if not (DEBIAN / name).exists():
        pytest.skip(f"{PACKAGES.get(name, name)} is not installed")
    linked = subprocess.run(["ldd", DEBIAN / name], capture_output=True, text=True,
                            env=dict(os.environ, LD_LIBRARY_PATH=str(side.lib))).stdout
    if missing := re.findall(r"(\S+) => not found", linked):
        pytest.skip(f"{name} needs {', '.join(missing)}")


@pytest.fixture(scope="module", params=["one_host", *(
    pytest.param(name, marks=pytest.mark.full) for name in ("four_hosts", "on_nodes", "original"))])
def place(request):
    return request.param


@pytest.fixture(scope="module")
def harness(request, place):
    side = request.getfixturevalue("original" if place == "original" else "ours")
    side.build(sides.HELPERS + [path for path in HERE.glob("helpers/*.c")
                                if path.stem not in PRELOADED])
    for name in PRELOADED:
        subprocess.run([os.environ.get("CC", "cc"), "-shared", "-fPIC", "-O1", "-Wall", "-o",
                        side.bin / f"{name}.so", HERE / f"helpers/{name}.c"], check=True)
    with sides.Harness(side, hosts=4 if place == "four_hosts" else 1) as found:
        found.env.update(PVM_PATH=f"{DEBIAN}:{side.bin}", LD_PRELOAD=str(side.bin / "witness.so"),
                         PVM_TEST_WITNESS=str(found.tmp / "witness"))
        if place == "on_nodes":
            found.env.update(mppbed.environment("local", size=64))
        (found.tmp / "witness").mkdir()
        yield found
        assert not found.stop()


@pytest.fixture
def stage(request, harness, place):
    """After the test its transcript must be that in expected/, and no process may be left."""
    programs, failed = request.node.get_closest_marker("programs"), request.session.testsfailed
    for name in programs.args:
        require(harness.side, name)
    harness.surround("groups" if programs.kwargs.get("groups") else "vm")
    stage = Stage(harness)
    yield stage
    if request.session.testsfailed > failed:
        assert not harness.stop()  # the next test gets a new daemon
        return
    assert not harness.wait_for_end(harness.baseline)
    name = request.node.originalname.removeprefix("test_")
    stage.check_transcript(HERE / f"expected/{name}.txt",
                           sides.IS_RECORDING and place == "original")
