# SPDX-License-Identifier: BSD-3-Clause
"""Logins by a real ssh that is set up for other uses, or meets a password. Needs root, for the
hosts."""
import pytest

import pvmtest
import sshbed

pytestmark = pytest.mark.root

CONFIG = """
Host gate
    HostName north
    Port 2222
    HostKeyAlias north
Host behind
    HostName north
    ProxyJump gate
Host north
    SessionType none
    ForkAfterAuthentication yes
    StdinNull yes
Host *
    BatchMode no
"""


@pytest.fixture
def site(make_site):
    site = make_site(["home", "north"], pvmtest.NEVER_SILENT, shares_product=True)
    site.configure(CONFIG)
    return site


@pytest.mark.parametrize("rsh", [{}, {"PVM_RSH": "ssh"}], ids=["by default", "PVM_RSH=ssh"])
def test_no_password_is_tried_or_asked_for_nor_at_a_jump_host(site, rsh):
    log = site.bed.launch_server("north", "-p2222", "-oPasswordAuthentication=yes",
                                 "-oPubkeyAuthentication=no", "-oKbdInteractiveAuthentication=no")
    site.bed.await_server(log)
    site.bed.sh("home", "printf '#!/bin/sh\\n>~/asked\\n' >ask; chmod +x ask")
    said = str(site.pvm("add", "gate", "behind", DISPLAY=":0", SSH_ASKPASS=sshbed.HOME + "/ask",
                        **rsh))
    assert "takes no keys" in said and "a jump host asks" in said
    assert said.count("ControlMaster") == 2
    assert "Failed" not in log.read_text() and not (site.bed.home("home") / "asked").exists()


def test_a_host_that_is_set_up_for_tunnels_joins_and_logins_that_run_nothing_are_named(site):
    site.wall("north", ["home"])
    site.machine.start()
    site.add("north")
    site.bed.sh("north", "echo 'exit 127' >.bashrc")
    for pid in site.machine.spawned("ssh"):
        pvmtest.end_pid(pid)
    site.expect_log("found no program pvmd")
    assert "add it again" in site.log()
    site.bed.sh("north", "echo 'exit 0' >.bashrc")
    said = str(site.pvm("check", "north"))
    assert "login   FAILED" in said and "~/.bashrc" in said
