# SPDX-License-Identifier: BSD-3-Clause
"""Runs battery.c in a virtual machine whose tasks choose one route."""
import re

import pytest

import mppbed

SETTINGS = {
    "daemon": {"PVM_SHM_LIMIT": "0"},
    "fabric": {"PVM_SHM_LIMIT": "0", "PVM_FABRIC": "tcp;ofi_rxm", "FI_TCP_IFACE": "lo",
               "FI_OFI_RXM_ENABLE_PASSTHRU": "1", **mppbed.for_libfabric()},
}


@pytest.mark.faults
@pytest.mark.parametrize("route", ["daemon", "shm", "tcp", "fabric"])
def test_route(vm, route):
    name = "battery_nodes" if route == "fabric" else "battery"
    program = vm.build.folder / "tests/xport" / name
    if route == "fabric" and not program.exists():
        pytest.skip("libfabric is not installed")
    # Without spinning, every wait tests that the route ends a sleep.
    vm.env.update(SETTINGS.get(route, {}), PVM_SPIN_US="0")
    vm.start()
    if route == "tcp":
        vm.add("local:1")
    done = vm.run([program, route, "h0-1" if route == "tcp" else "h0"])
    assert done.status == 0 and "not ok" not in done.out and re.search(r"(?m)^1\.\.[1-9]", done.out)
    vm.halt()
    vm.expect_nothing_left()
