# SPDX-License-Identifier: BSD-3-Clause
"""A detached run on a cluster whose name leads to one of two login nodes with one home, and which
may stop accepting the laptop's key. The hosts have real sshd. Needs root."""
import shutil
import signal

import pytest

import pvmtest
import sshbed
from computers import write
from pvmtest import wait_until

pytestmark = [pytest.mark.root, pytest.mark.seconds(40)]

JOB = """#!/bin/sh
hostname >>~/starts; until [ -e ~/go ]; do sleep 0.25; done; echo "$1" >"$1.out"
"""


class Cluster(sshbed.Bed):
    def __init__(self):
        super().__init__(["laptop", "login1", "login2"], shares_product=True)

    def make_hosts(self):
        shutil.rmtree(self.home("login2"))
        self.home("login2").symlink_to(self.home("login1"))
        super().make_hosts()

    def lead_to(self, host):
        write(self.home("laptop") / ".ssh/config",
              f"Host hpc\n    HostName {host}\n{sshbed.SSH_CONFIG}")

    def do(self, line):
        return self.sh("laptop", f"cd work; PATH={self.build.bin}:$PATH; {line}")

    def starts(self):
        path = self.home("login1") / "starts"
        return path.read_text().split() if path.exists() else []

    def crash(self, host):
        while pids := self.processes(host):
            for pid in pids:
                pvmtest.end_pid(pid, signal.SIGKILL)

    def finish(self):
        (self.home("login1") / "go").touch()
        self.do("pvm runs sweep wait")
        assert self.do("cat 1.out 2.out") == "1\n2\n"


@pytest.fixture
def cluster():
    """The run is on login1, and the laptop has rebooted since."""
    if reason := sshbed.reason_not():
        pytest.skip(reason)
    with Cluster() as bed:
        write(bed.home("laptop") / "work/job", JOB)
        pvmtest.give(bed.home("laptop"))
        bed.lead_to("login1")
        bed.do("pvm run --detach --name sweep -S hpc --no-local -j1 --per-host '~/*' "
               "./job ::: 1 2")
        wait_until(bed.starts, "a job runs")
        bed.crash("laptop")
        yield bed


def test_the_run_is_reached_through_the_node_that_answers(cluster):
    cluster.lead_to("login2")
    cluster.in_network("laptop", "ip", "route", "add", "unreachable", cluster.address("login1"))
    cluster.finish()
    assert cluster.starts() == ["login1"] * 2
    cluster.await_empty("login2")


@pytest.mark.parametrize("is_alive", [True, pytest.param(False, marks=pytest.mark.full)])
def test_a_node_that_cannot_be_reached_is_named_and_can_be_given_up(cluster, is_alive):
    cluster.lead_to("login2")
    if not is_alive:
        cluster.crash("login1")
    cluster.in_network("switch", "ip", "link", "set", "v-login1", "down")
    cluster.in_network("login2", "ip", "route", "add", "unreachable", cluster.address("login1"))
    for line in "! pvm runs sweep wait", "! pvm runs sweep resume", "pvm runs sweep":
        said = cluster.do(line)
        assert "may still run on login1" in said, said
        assert "stopped" not in said and "interrupted" not in said, said
    assert cluster.starts() == ["login1"]
    cluster.do("pvm runs sweep resume --force")
    wait_until(lambda: "login2" in cluster.starts(), "a job runs on the other node")
    cluster.crash("login1")
    cluster.finish()


def test_a_refused_login_is_not_repeated(cluster):
    keys = cluster.home("login1") / ".ssh/authorized_keys"
    keys.rename(keys.with_name("kept"))
    said = cluster.do("! pvm runs sweep wait")
    log = "".join(path.read_text() for path in cluster.folder.glob("sshd-login1-*"))
    assert log.count(f"authenticating user {sshbed.USER}") == 1
    assert "Permission denied" in said and "may still run on hpc" in said, said
    keys.with_name("kept").rename(keys)
    cluster.finish()
