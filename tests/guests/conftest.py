# SPDX-License-Identifier: BSD-3-Clause
"""Skips the tests of this folder where there can be no guests."""
import pytest

import guestbed


@pytest.fixture(scope="module", autouse=True)
def guests_can_run():
    if reason := guestbed.reason_not():
        pytest.skip(reason)
