# SPDX-License-Identifier: BSD-3-Clause
"""A failed test shows the logs of `vm`. `net` lies between its daemons, and `cabled` has cables."""
import pytest

import injection
import netbed
from cables import HOSTS


@pytest.fixture
def vm(vm):
    yield vm
    print(*vm.logs.follow(), sep="\n")


@pytest.fixture
def net(vm):
    """The relay of lib/injection.py."""
    if reason := injection.Net.reason_not(vm.build):
        pytest.skip(reason)
    with injection.network(vm.build, 1) as relay:
        vm.env.update(relay.environment())
        yield relay


@pytest.fixture
def network():
    """The namespaces of lib/netbed.py."""
    if reason := netbed.reason_not():
        pytest.skip(reason)
    with netbed.Network(HOSTS) as namespaces:
        yield namespaces


@pytest.fixture
def cabled(build, network):
    """A machine in `network` that is not yet started."""
    with netbed.NetworkedMachine(build, network, injection.SETTINGS) as machine:
        yield machine
        print(*machine.logs.follow(), sep="\n")
