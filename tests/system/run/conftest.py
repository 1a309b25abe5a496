# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `corner`, for the many cheap lines that need no virtual machine of their own."""
import pathlib
import tempfile

import pytest

import pvmtest
from desk import Desk


@pytest.fixture(scope="module")
def common_desk(build):
    with Desk(build) as desk:
        yield desk.start()


@pytest.fixture
def corner(common_desk):
    """A desk that the cases of a file share. Its daemon runs, and its folder is new and empty."""
    common_desk.folder = pathlib.Path(tempfile.mkdtemp(dir=common_desk.home))
    pvmtest.give(common_desk.folder)
    return common_desk
