# SPDX-License-Identifier: BSD-3-Clause
"""g2 has its home, and in it its daemon, from g1 by NFS with the default options."""
import re
import subprocess

import pytest

import guestbed
import pvmtest
from guestimage import HOME, NETWORK

OUTAGE_S = 30  # a silent host is removed after 20
SERVE = f"""set -e
echo "/home {NETWORK}0/24(rw,sync,no_subtree_check,fsid=0)" >/etc/exports
mkdir -p /etc/nfs.conf.d; printf "[nfsd]\\ngrace-time=10\\n" >/etc/nfs.conf.d/short.conf
systemctl start nfs-server"""
CUT = ("nft 'add table inet away; add chain inet away out { type filter hook output priority 0; };"
       " add rule inet away out tcp dport 2049 drop'")
# As an editor saves: the old file lives on under another name.
SAVE = """save() { [ ! -e $1 ] || mv $1 $1~
    printf '#!/bin/sh\\necho is-%s\\n' $2 >$1; chmod +x $1; }
renew() { [ ! -e work ] || mv work work.old; mkdir work; echo is-$1 >work/in; }
"""
RUN = "pvm run -S g2 --no-local"
PYTHON = """echo 'print(open("in").read())' >s.py
python3 -c 'import pvm, time; task, = pvm.spawn("s.py", where="g2")
while task.alive: time.sleep(0.2)'"""
CHANGES = {
    "the program of a run": ("save job", f"{RUN} ./job ::: x"),
    "a script in a run's command": ("mkdir -p sub; save sub/job", f"{RUN} sh sub/job ::: x"),
    "the input of a job": ("mkdir -p sub; save sub/in", f"{RUN} tail -1 ::: sub/in"),
    "the folder of a run": ("renew", f"cd work; {RUN} cat ::: in"),
    "a spawned program": ("save job", "pvm spawn '->' -g2 $PWD/job"),
    "a spawned script": ("save job", "pvm spawn '->' -g2 /bin/sh $PWD/job"),
    "the folder of a spawn": ("renew", "pvm spawn '->' -g2:$PWD/work /bin/cat in"),
    "the folder of `pvm PROGRAM`": ("renew", "cd work; pvm -np 2 /bin/cat in"),
    "the folder of a Python script": ("renew", f"cd work; {PYTHON}")}


@pytest.fixture(scope="module")
def guests(build):
    with guestbed.Bed(build, 2) as (g1, g2):
        g1.root(SERVE)
        g2.root("mount -t nfs4 g1:/ /home")
        g1.user("mkdir pvm; cp -a /usr/local/bin pvm; ln -s /usr/local/lib pvm; "
                f"pvm add 'g2 dx={HOME}/pvm/bin/pvmd'")
        yield g1, g2


@pytest.mark.parametrize("what", CHANGES)
def test_replacement_is_seen(guests, what):
    change, use = CHANGES[what]
    said = guests[0].user(f"{SAVE}cd $(mktemp -d -p ~); for v in old new; do {change} $v; ({use}); "
                          "echo ---; done 2>&1")
    before, after, _ = said.split("---\n")
    assert "is-old" in before and "is-new" in after and "is-old" not in after, said
    assert "differs" not in said


def stalled_s(g1):
    report = g1.user("pvm status --json")
    assert "silent host" not in report and "lost host" not in report
    return float((re.findall(r'"stalled_for": *([\d.]+)', report) or [0])[0])


def test_outage_holds_up_a_spawn_and_neither_its_host_nor_a_job_there(guests):
    g1, g2 = guests
    g2.user("mkfifo /tmp/gate")
    g1.user(f"{SAVE}save program served")
    command = "touch begun; read <gate; echo $PVM_ATTEMPT {}"
    job = g1.start("user", f"cd /tmp; {RUN} --workdir . '{command}' ::: x", stdout=subprocess.PIPE)
    g2.root("until [ -e /tmp/begun ]; do sleep 1; done")
    g2.root("echo 3 >/proc/sys/vm/drop_caches; " + CUT)
    try:
        spawn = g1.start("user", f"pvm spawn '->' -g2 {HOME}/program", stdout=subprocess.PIPE)
        pvmtest.wait_until(lambda: stalled_s(g1) > OUTAGE_S, "the spawn waits", guestbed.LIMIT_S,
                           step_s=8)
        said = g1.user("pvm status", check=False).out
        assert re.search(f"host g2 waits for a file system.* for {HOME}/program", said)
        assert "goes on" in g1.user("pvm spawn '->' -g2 /bin/echo goes on")
    finally:
        g2.root("nft delete table inet away")
    g2.user("echo >/tmp/gate")
    assert job.communicate(timeout=guestbed.LIMIT_S)[0] == b"1 x\n"
    assert b"is-served" in spawn.communicate(timeout=guestbed.LIMIT_S)[0]
