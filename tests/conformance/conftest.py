# SPDX-License-Identifier: BSD-3-Clause
"""The fixture `compare`, which runs a program at the place of its case."""
import re

import pytest

import mppbed
import sides
from comparing import reason_not, story


@pytest.fixture(scope="module")
def place(request):
    return request.param


@pytest.fixture(scope="module")
def harness(request, place):
    """It compiles the programs of all chosen cases at once."""
    side = request.getfixturevalue(place.side)
    cases = [item.callspec.params for item in request.session.items
             if item.module is request.module and "harness" in item.fixturenames]
    side.build(sides.HELPERS + [case["program"].source for case in cases if case["place"] == place
                                and not reason_not(case["program"], place)])
    nodes = place.nodes and mppbed.environment(place.nodes, size=64)
    with sides.Harness(side, environment=nodes, hosts=place.hosts) as found:
        found.prove_library()
        yield found
        assert not found.stop()


@pytest.fixture
def compare(harness, place):
    def run(program):
        if reason := reason_not(program, place):
            pytest.skip(reason)
        text = story(program, harness.run(program))
        if place.nodes:  # their architecture has a name of its own
            text = text.replace("LINUX64MPP", "LINUX64")
        if place.side == "original":
            assert not re.search("CANNOT GO ON|DEADLINE PASSED|left behind|no longer answers", text)
            if sides.IS_RECORDING:
                program.expected.write_text(text)
        assert text.splitlines() == program.expected.read_text().splitlines()
    return run
