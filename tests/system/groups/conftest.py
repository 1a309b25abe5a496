# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `machine`: the cases of a file that have the same `layout` share its daemons."""
import contextlib

import pytest

from computers import VirtualMachine


@pytest.fixture(scope="module")
def machines():
    """By layout. Nothing is left after their halt."""
    started = {}
    yield started
    with contextlib.ExitStack() as stack:
        for vm in [stack.enter_context(vm) for vm in started.values()]:
            vm.halt()
            vm.expect_nothing_left()


@pytest.fixture
def machine(build, machines, layout, request):
    if layout not in machines:
        is_calm = not layout.nodes and not request.node.get_closest_marker("faults")
        machines[layout] = VirtualMachine(build, is_calm=is_calm)
        layout.start(machines[layout])
    return machines[layout]
