# SPDX-License-Identifier: BSD-3-Clause
"""The bytes that a real link carries for a folder, and a host's full disk.

PVM_TEST_MEGABYTES sets the size of the data that a cut link interrupts. With 20000 the disk needs
about twice as much."""
import contextlib
import os
import re
import shlex
import sys

import pytest

import mppbed
import pvmtest
import sshbed

pytestmark = [pytest.mark.root, pytest.mark.full, pytest.mark.seconds(60)]

MB = 10 ** 6
RUN = "pvm run -j1 --no-local -S south --copy-folder"
JOB = "'cksum data >{}' ::: sum"
POOL = """import os, pvm
with pvm.Executor(1, hosts=["south"], copy_folder=True) as pool:
    pool.submit(os.system, "cksum data >sum").result()"""
WAYS = [f"{RUN} {JOB}",
        f"{RUN} --detach --name a {JOB} && pvm runs a wait && pvm runs a remove",
        "pvm --copy-folder -np 2 sh -c '[ $(hostname) = north ] || cksum data >sum'",
        f"{sys.executable} -c '{POOL}'"]


class User:
    def __init__(self, machine, bed):
        self.machine, self.bed = machine, bed
        machine.env.update(PATH=f"{machine.build.bin}:{machine.env['PATH']}",
                           PYTHONPATH=str(machine.build.folder / "python"))
        self.data = bed.home("north") / "project/data"
        bed.sh("north", "mkdir project; : >project/data")

    def sh(self, line, status=0, limit_s=pvmtest.STEP_LIMIT_S):
        outcome = self.machine.run(["bash", "-c", "cd project; " + line], limit_s)
        assert outcome.status == status, outcome
        return outcome

    def make_data(self, megabytes):
        noise = os.urandom(MB - 8)
        with open(self.data, "wb") as file:
            for number in range(megabytes):
                file.write(number.to_bytes(8, "big") + noise)

    def link_bytes(self):
        counts = pvmtest.read_proc(self.bed.first_pid("south"), "net/dev").decode()
        counts = re.search(r"eth0:(.*)", counts)[1].split()
        return int(counts[0]) + int(counts[8])

    def cost_of(self, line):
        before = self.link_bytes()
        self.sh(f"{line} && cksum data | cmp - sum && rm sum")
        return self.link_bytes() - before


@pytest.fixture
def user(build):
    if reason := sshbed.reason_not():
        pytest.skip(reason)
    with contextlib.ExitStack() as stack:
        machine = stack.enter_context(pvmtest.Machine(build, name="north"))
        bed = stack.enter_context(sshbed.Bed(["north", "south"], machine, shares_product=True))
        yield User(machine, bed)


def test_all_ways_share_one_mirror_and_send_only_what_has_changed(user):
    user.make_data(20)
    user.machine.start()
    user.machine.add("south")
    assert user.cost_of(WAYS[1]) < 22 * MB
    for way in WAYS:
        assert user.cost_of(way) < 2 * MB, way
        user.data.write_bytes(b"a new first line\n" + user.data.read_bytes())
        assert user.cost_of(way) < MB, way
    assert int(user.bed.sh("south", "du -sb .cache/pvm/folders").split()[0]) < 21 * MB


@pytest.mark.parametrize("way", WAYS[:2], ids=["run", "detached"])
def test_a_result_is_not_sent_back_to_the_host_that_made_it(user, way):
    user.machine.start()
    user.machine.add("south")
    user.sh(way.replace(JOB, "'head -c 20M /dev/urandom >{}' ::: data"))
    assert user.data.stat().st_size == 20 << 20 and user.cost_of(way) < 2 * MB


def test_the_nodes_of_a_host_get_the_data_once(user):
    user.make_data(20)
    pool = [f"{name}={value}" for name, value in
            mppbed.environment("far", size=4, fabric="off").items()]
    profile = user.bed.home("south") / ".pvmprofile"
    profile.write_text(shlex.join(["export", *pool]) + "\n")
    pvmtest.give(profile)
    user.machine.start()
    user.machine.add("south")
    job = ("touch ~/node$PVM_NODE; for n in 0 1 2 3; do "
           "until [ -e ~/node$n ]; do sleep 0.1; done; done; cksum data >{}")
    assert user.cost_of(f"{RUN} --per-host 'node*' '{job}' ::: sum b c d") < 22 * MB


def test_a_transfer_goes_on_after_a_cut_link(user):
    megabytes = pvmtest.setting("MEGABYTES", 60)
    limit_s = 2 * pvmtest.STEP_LIMIT_S + megabytes / 10
    bed, said = user.bed, user.bed.home("north") / "said"
    user.make_data(megabytes)
    user.machine.env["PVM_DEAD_AFTER"] = "5"
    bed.in_network("north", *f"tc qdisc add dev eth0 root tbf rate {megabytes * 2}mbit".split(),
                   *"burst 1mb latency 100ms".split())
    line = f"cd project; {RUN} --read-only data {JOB} 2>../said"
    run = user.machine.popen(["bash", "-c", line])
    pvmtest.wait_until(lambda: user.link_bytes() > megabytes * MB / 2, "half has come", limit_s)
    bed.in_network("switch", "ip", "link", "set", "v-south", "down")
    pvmtest.wait_until(lambda: "to come back" in said.read_text(), "the host is lost", limit_s)
    bed.in_network("switch", "ip", "link", "set", "v-south", "up")
    assert run.wait(limit_s) == 0, said.read_text()
    user.sh("cksum data | cmp - sum", limit_s=limit_s)
    pvmtest.figure("link_megabytes", user.link_bytes() / MB)
    print(said.read_text())
    assert user.link_bytes() < (1.1 * megabytes + 2) * MB


@pytest.mark.parametrize("way", WAYS[:3], ids=["run", "detached", "tasks"])
def test_a_host_without_the_room_says_so_before_any_file_comes(user, way):
    for folder in sshbed.HOME + "/.cache", sshbed.HOME + "/pvm-work", sshbed.HOME + "/.local":
        user.bed.run("south", "mount", "-t", "tmpfs", "-o",
                     f"X-mount.mkdir,size=20m,mode=700,uid={pvmtest.UID}", "none", folder)
    for folder in "/tmp", "/var/tmp":
        user.bed.run("south", "mount", "-o", "remount,size=20m", folder)
    os.truncate(user.data, 201 << 20)
    user.machine.start()
    user.machine.add("south")
    assert "it needs 201.0 MiB for this directory" in user.sh(f"! ({way})").err
    assert user.link_bytes() < 2 * MB
    user.make_data(2)
    user.cost_of(way)
