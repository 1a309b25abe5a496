# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `desk`, which is `vm` with the gates of lib/desk.py."""
import pytest

from desk import Desk


@pytest.fixture
def desk(build):
    with Desk(build) as machine:
        yield machine
