# SPDX-License-Identifier: BSD-3-Clause
"""Three hosts with addresses of their own, in network namespaces: they join and talk, and a cable
is pulled and plugged."""
import pytest

import netbed
from netbed import HOSTS

pytestmark = [pytest.mark.newer, pytest.mark.generic]


@pytest.fixture
def machine(build, network):
    with netbed.NetworkedMachine(build, network, {"PVM_DEAD_AFTER": "5"}) as machine:
        added = machine.start().console("\n".join(map(netbed.add_line, HOSTS[1:])))
        assert added.out.count("1 successful") == 2, machine.log()
        netbed.expect_hosts(machine, HOSTS)
        yield machine


def test_tasks_exchange_messages_with_the_master_and_past_it(machine, network):
    across = machine.build.helpers / "across"
    assert machine.run([across, "h1", 8, 1 << 20, 1000]).out.startswith("ok")
    machine.wrap = network.enter("h1")
    machine.env["PVM_TMP"] = str(machine.tmp / "h1")
    assert machine.run([across, "h2", 8, 1 << 20, 1000]).out.startswith("ok")


def test_a_pulled_cable_removes_the_host_until_it_is_plugged(machine, network):
    network.cable("h2", "down")
    netbed.expect_hosts(machine, HOSTS[:2])
    network.cable("h2", "up")
    netbed.expect_hosts(machine, HOSTS)
    machine.halt()
    machine.expect_nothing_left()
