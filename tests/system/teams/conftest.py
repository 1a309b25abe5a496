# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `four`, which the cases of a file share."""
import pytest

from computers import VirtualMachine


@pytest.fixture(scope="module")
def four(build):
    """Four hosts on this computer."""
    with VirtualMachine(build) as vm:
        vm.start().add("local:3")
        yield vm
