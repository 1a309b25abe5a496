# SPDX-License-Identifier: BSD-3-Clause
"""Mailboxes hold up to 100,000 names and an entry of 100 MB. They outlive the host that put them,
a host that is added later has them, and no host is removed for being busy.

PVM_TEST_DEAD_AFTER=5 shortens the lease."""
import pytest

import pvmtest

NAMES, MEGABYTES = pvmtest.size((10000, 20), (20000, 100), (100000, 100))


def run_on(vm, host, job):
    vm.env["PVMSOCK"] = str(vm.host_folder(host) / "sock")
    vm.await_log('": ready', host)
    print(vm.sh(f"{vm.build.helpers}/mailbox_size {job} {NAMES} {MEGABYTES}", limit_s=300).out)


def add(vm, count):
    before = set(vm.daemons())
    vm.add(f"local:{count}")
    return sorted(set(vm.daemons()) - before)


@pytest.mark.faults
def test_large_mailboxes_outlive_the_master_and_reach_a_later_host(vm):
    if seconds := pvmtest.setting("DEAD_AFTER", ""):
        vm.env.update(PVM_DEAD_AFTER=seconds)
    run_on(vm.start(), "h0", "names")
    others = add(vm, 2)
    try:
        run_on(vm, "h0", "long")
        run_on(vm, others[0], "get")
        vm.await_voters(3)
        pvmtest.end_pid(vm.daemons()["h0"])
        run_on(vm, others[1], "get")
        others += add(vm, 1)
        run_on(vm, others[2], "get")
    finally:  # the benchmark counts the losses of a run that fails, too
        lost = [host for host in others if f'"{host}": failed' in vm.log(others[0])]
        pvmtest.figure("lost", len(lost))
    assert not lost, vm.log(others[0])
    assert sorted(vm.host_names()) == sorted(others)
