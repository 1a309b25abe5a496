# SPDX-License-Identifier: BSD-3-Clause
"""The fixtures `desk`, which is `vm` with the gates of lib/desk.py, and `prefix`."""
import pytest

import installing
from desk import Desk


@pytest.fixture
def desk(build):
    with Desk(build) as machine:
        yield machine


@pytest.fixture(scope="session")
def prefix(build, tmp_path_factory):
    """An installation of the build. It is not in the configured prefix, so it is a moved one."""
    return installing.install(build, tmp_path_factory.mktemp("root"))
