# SPDX-License-Identifier: BSD-3-Clause
"""A long sum on two hosts with five members each, whose processors are made up. The simulator
checks the plans; here the members must agree on one."""
import pytest

import pvmtest

HOSTS, EACH = ["h0", "h0-1"], 5


def play(vm, order, cores):
    """Returns the digest of the sum, and how many members have a route to the other host."""
    members = [vm.popen([vm.build.helpers / "long_sum", instance, 2 * EACH, order], env=vm.env | {
        "PVMSOCK": str(vm.host_folder(HOSTS[instance // EACH]) / "sock"), "PVM_SPIN_US": "0",
        "LD_PRELOAD": str(vm.build.helpers / "libfalse_cores.so"),
        "ASAN_OPTIONS": vm.env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
        "CORES": str(cores[instance // EACH])}) for instance in range(2 * EACH)]
    answers = [vm.end(member).out.split() for member in members]
    digest, = {digest for digest, _ in answers}
    pvmtest.wait_until(lambda: not vm.tasks("long_sum"), "the members have ended")
    return digest, sum(routes != "0" for _, routes in answers)


@pytest.mark.parametrize("order", ["free", "ordered"])
def test_all_members_share_a_long_sum_only_if_each_has_a_core(vm, order):
    if not (vm.build.lib / "libpvm3seal.so").exists():
        pytest.skip("this build has no direct routes")
    vm.start().add("local")
    digest, few = play(vm, order, [EACH, EACH - 1])
    shared_digest, many = play(vm, order, [EACH, EACH])
    assert shared_digest == digest
    assert few < many
