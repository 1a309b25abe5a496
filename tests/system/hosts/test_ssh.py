# SPDX-License-Identifier: BSD-3-Clause
"""A virtual machine over hosts that are joined by real sshd: add them by name, work, lose one,
halt. Needs root, for the hosts; the daemons know nothing of that."""
import pytest

import pvmtest
import sshbed
import wallbed

pytestmark = [pytest.mark.root, pytest.mark.generic]

HOSTS = ["north", "south", "east"]


@pytest.fixture
def site(build):
    wallbed.require(tools=())
    with wallbed.site(HOSTS) as site:  # test_separate_hosts.py copies the daemon in `make check`
        site.machine.start()
        yield site


def test_hosts_are_added_by_name_and_work_without_ssh_and_leave_nothing(site):
    machine = site.machine
    site.add("south", "east")
    site.expect_hosts(HOSTS)
    pvmtest.wait_until(lambda: not machine.tasks("ssh"), "no ssh is left")
    outcome = machine.run([machine.build.examples / "hosts"])
    assert outcome.status == 0 and "3 hosts" in outcome.out, outcome
    site.bed.copy(across := machine.build.helpers / "across")
    assert machine.run([across, "east", 16, 1 << 20, 1000]).out.startswith("ok")
    site.delete("east")
    site.expect_hosts(HOSTS[:2])
    machine.halt()
    site.expect_empty("south")
    machine.expect_nothing_left()


def test_a_name_of_the_configuration_joins_with_login_and_port_and_no_sshd_is_told(site):
    site.add(sshbed.USER + "@sunrise:22")
    site.delete("sunrise", "east")
    site.bed.stop_server("east")
    said = site.machine.add("east").out
    assert "0 successful" in said and "refused" in said
