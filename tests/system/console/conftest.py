# SPDX-License-Identifier: BSD-3-Clause
"""The console's tests meet an installation as a user does: no variable says where its parts are."""
import pytest

from computers import VirtualMachine


def as_installed(vm):
    for name in "PVM_VMID", "PVM_DPATH", "PVM_PATH", "LD_LIBRARY_PATH":
        del vm.env[name]
    vm.env.update(TERM="xterm", COLUMNS="80")
    return vm


@pytest.fixture
def vm(vm):
    return as_installed(vm)


@pytest.fixture(scope="module")
def idle(build):
    """A `vm` for all cases of a file that start no daemon."""
    with as_installed(VirtualMachine(build)) as vm:
        yield vm
        vm.sh("pvm conf", status=1, err="no daemon is running")


@pytest.fixture(scope="module")
def running(build):
    """A `vm` with a daemon, for all cases of a file that leave its hosts as they are."""
    with as_installed(VirtualMachine(build)) as vm:
        vm.sh("pvm")
        yield vm
