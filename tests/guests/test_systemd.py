# SPDX-License-Identifier: BSD-3-Clause
"""Under a real systemd a detached run outlives its login, and a job that runs out of memory."""
import pytest

import guestbed

KILL_AT_LOGOUT = """mkdir -p /etc/systemd/logind.conf.d
printf '[Login]\\nKillUserProcesses=yes\\nUserStopDelaySec=0\\n' >/etc/systemd/logind.conf.d/k.conf
systemctl restart systemd-logind"""
AWAIT_LOGOUT = "while ls -d /sys/fs/cgroup/user.slice/*/session-*; do sleep 1; done"
DETACH = "pvm run --detach --name d --results out 'until [ -e {} ]; do sleep 1; done' ::: go 2>&1"
EAT = """exec systemd-run -q --user --scope -p MemoryMax=100M pvm run -j1 \\
    'g=$(cut -d: -f3 /proc/self/cgroup); cat /sys/fs/cgroup$g/memory.max;
     systemctl --user show -p OOMPolicy $(basename $g);
     dd if=/dev/zero of=/dev/null count=1 status=none bs={}M' ::: 300 1"""

SMALL = """pvm </dev/null >/dev/null; systemd-run -q --user --scope -p MemoryMax=200M \\
    pvm run 'cat /sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup)/{}' ::: memory.max"""


@pytest.fixture(scope="module")
def g1(build):
    with guestbed.Bed(build) as (guest,):
        yield guest


def test_command_that_detach_names_keeps_the_run_over_a_logout_that_kills(g1):
    g1.root(KILL_AT_LOGOUT)
    assert "type `loginctl enable-linger` on g1" in g1.login(DETACH + "; loginctl enable-linger")
    g1.root(AWAIT_LOGOUT)
    g1.user("touch go; pvm runs d wait")


def test_daemon_has_its_callers_limit_and_only_the_job_that_exceeds_it_ends(g1):
    outcome = g1.login(EAT, check=False)
    assert outcome.status == 1 and "when memory ran out" in outcome.err, outcome
    assert outcome.out == "104857600\nOOMPolicy=continue\n" * 2


def test_under_a_daemon_that_runs_already_jobs_keep_to_their_callers_limit(g1):
    outcome = g1.login(SMALL + "; pvm halt >&2", check=False)
    assert outcome.out == "209715200\n", outcome
