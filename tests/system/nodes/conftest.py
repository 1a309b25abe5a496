# SPDX-License-Identifier: BSD-3-Clause
"""The fixtures `enter`, and `site` with the fake Slurm of lib/fakeslurm.py."""
import contextlib

import pytest

from fakeslurm import Cluster


@pytest.fixture
def enter():
    """Starts a Multiprocessor, which then ends with the test."""
    with contextlib.ExitStack() as stack:
        yield stack.enter_context


@pytest.fixture
def site(build):
    """A login node whose daemon is not yet started."""
    site = Cluster(build)
    del site.env["PVM_POOL"]
    yield site
    site.__exit__()
