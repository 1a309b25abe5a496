# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `side`: a test runs on ours, and in `make check-all` on PVM 3.4.6 too."""
import pytest


@pytest.fixture(params=["ours", pytest.param("original", marks=pytest.mark.full)])
def side(request):
    return request.getfixturevalue(request.param)
