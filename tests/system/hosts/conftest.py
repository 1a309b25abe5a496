# SPDX-License-Identifier: BSD-3-Clause
"""The fixtures `network` (lib/netbed.py) and `make_site` (lib/wallbed.py)."""
import contextlib

import pytest

import netbed
import wallbed


@pytest.fixture
def network():
    if reason := netbed.reason_not():
        pytest.skip(reason)
    with netbed.Network() as made:
        yield made


@pytest.fixture
def make_site(build):
    """wallbed.site(), for the time of the test."""
    wallbed.require()
    with contextlib.ExitStack() as stack:
        yield lambda *hosts, **options: stack.enter_context(wallbed.site(*hosts, **options))
