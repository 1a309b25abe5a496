# SPDX-License-Identifier: BSD-3-Clause
"""Adding hosts in each way: where an earlier virtual machine has a daemon, for one job, and
while the login waits for the user. A script replaces ssh."""
import os
import select

import pytest

import fakessh
import pvmtest
from computers import LINE_LIMIT_S, VirtualMachine

pytestmark = [pytest.mark.generic, pytest.mark.seconds(25)]

HOSTS = ["north", "south"]
ADD = "pvm -nlaptop add north south"
JOB = "/bin/sh -c 'basename $PVM_TMP'"
NOTICE = 'printf "Approve at https://sso.invalid/7\\033[2J\\n" >&2; cat "$top/gate" >/dev/null'


class Laptop(VirtualMachine):
    def said(self, line, status=0):
        outcome = self.sh(line, status=status)
        return outcome.out + outcome.err

    def daemon(self, host, vmid="t"):
        folder = self.tmp / host if host in HOSTS else self.tmp
        lock, = folder.glob(f"pvm-*/{vmid}/{host}/lock")
        return int(lock.read_text())

    def sleeper(self, host):
        self.sh(f"pvm spawn -{host} /bin/sleep 600")
        return pvmtest.wait_until(lambda: self.spawned("sleep", host), "it runs")[0]

    def reboot(self, is_silent=False):
        """Its watchdog spares the others the wait, unless that dies too."""
        pids = [*(self.watchdogs("laptop") if is_silent else ()), self.daemon("laptop")]
        for pid in pids:
            pvmtest.end_pid(pid)
        pvmtest.await_end(*pids)


@pytest.fixture
def vm(build):
    with Laptop(build, folder="", name="laptop") as vm:
        vm.write("hosts", fakessh.host_lines(HOSTS))
        vm.env.update(PVM_RSH=str(vm.write("rsh", fakessh.script(shares_home=True))),
                      PVMHOSTFILE=str(vm.write("known", fakessh.host_lines(HOSTS, "&"))))
        yield vm


def test_after_a_reboot_add_replaces_an_idle_machine(vm):
    vm.sh(ADD)
    old = list(map(vm.daemon, HOSTS))
    vm.reboot()
    said = vm.said(ADD)
    assert "2 successful" in said and "another" not in said
    pvmtest.await_end(*old)


def test_a_second_computer_starts_beside_a_machine_whose_founder_is_up(vm):
    vm.sh(ADD)
    said = vm.said("mkdir desk; PVM_TMP=~/desk pvm -ndesk add north")
    assert "first host is still up" in said and "beside-1" in said
    vm.sh("PVM_TMP=~/desk pvm halt")
    assert "3 hosts" in vm.said("pvm conf")


def test_a_task_on_any_host_keeps_the_machine_and_a_run_beside_it_is_found_again(vm):
    vm.sh(ADD)
    task, old = vm.sleeper("south"), list(map(vm.daemon, HOSTS))
    vm.reboot()
    said = vm.said("pvm -nlaptop hosts")
    assert said.count("which has tasks") == 2 and f"kill {old[0]}" in said
    assert "3 hosts" in vm.said("pvm conf") and all(map(pvmtest.is_alive, [task, *old]))
    assert vm.daemon("north", "beside-1") not in old
    vm.sh("pvm run --detach --name night --no-local -S north,south "
          "'until [ -e go ]; do sleep 0.2; done; echo got {}' ::: 7")
    vm.reboot()
    assert "running" in vm.said("pvm runs night")
    vm.sh("touch go; pvm runs night wait")
    assert "got 7" in vm.said("pvm runs night fetch --all") and pvmtest.is_alive(task)


def test_a_host_without_a_majority_is_replaced_with_the_task_that_waited_there(vm):
    vm.sh("PVM_DEAD_AFTER=5 pvm -nlaptop add north")
    task, old = vm.sleeper("north"), vm.daemon("north")
    vm.reboot(is_silent=True)
    assert "another" not in vm.said("pvm -nlaptop add north")
    pvmtest.await_end(task, old)


def test_a_hostfile_brings_hosts_for_one_job_and_their_machine_ends(vm):
    lines = ["# ours", ":", "", *fakessh.host_lines(HOSTS).splitlines(), "local speed=3"]
    vm.write("typed", "\ufeff" + "\r\n".join(lines))
    said = vm.said(f"TMPDIR=~ pvm -np 3 -H typed {JOB}")
    assert set(HOSTS) < set(said.split()) and "typed:6: " in said
    pvmtest.eventually(vm.daemons, {}, "the daemons")
    assert not list(vm.tmp.glob("pvm-hosts*"))


@pytest.mark.parametrize("option", ["--hostfile=hosts", "-S north,south"])
def test_of_a_machine_that_runs_only_the_hosts_of_the_job_go_again(vm, option):
    vm.sh("pvm -nlaptop add north")
    assert set(vm.said(f"pvm {option} -np 3 {JOB}").split()) == {*HOSTS, vm.tmp.name}
    assert vm.host_names() == ["laptop", "north"]


def test_add_names_the_way_for_a_file(vm):
    assert "`pvm ./hosts </dev/null`" in vm.start().said("pvm add ./hosts", status=1)


def test_a_job_runs_without_a_host_that_fails_but_not_without_all(vm):
    vm.sh("pvm -nlaptop add north; echo 'exit 255' >south.env")
    said = vm.said(f"pvm -np 2 -H hosts {JOB}")
    assert '"south"' in said and "north" in said.split()
    said = vm.said("pvm -np 2 -S laptop,south /bin/echo RAN", status=1)
    assert '"south"' in said and "none of the other hosts" in said and "RAN" not in said


def test_a_job_without_any_of_its_hosts_ends_the_machine_that_it_has_started(vm):
    vm.write("south.env", "exit 255")
    vm.write("typed", "localhost\n" + fakessh.host_lines(["south"]))
    said = vm.said("pvm -np 2 -H typed /bin/echo RAN", status=1)
    assert '"south"' in said and "none of the other hosts" in said and "RAN" not in said
    pvmtest.eventually(vm.daemons, {}, "the daemons")


@pytest.mark.parametrize("words", [
    "check north", pytest.param("-np 1 -H hosts /bin/true", marks=pytest.mark.full),
    "run -S north true ::: 1", pytest.param("add north", marks=pytest.mark.full)])
def test_what_a_login_says_is_shown_while_it_waits(vm, words):
    vm.env["PVM_PATIENCE"] = "1"
    vm.write("north.env", NOTICE)
    os.mkfifo(vm.tmp / "gate")
    child, said = vm.begin("pvm " + words), b""
    while b"sso.invalid/7" not in said:
        assert select.select([child.stderr], [], [], LINE_LIMIT_S)[0], said
        said += (more := os.read(child.stderr.fileno(), 4096))
        assert more, said
    (vm.tmp / "gate").write_text("")
    said += vm.end(child).err.encode()
    assert b'"north"' in said and b"\033" not in said


def test_patience_keeps_the_banner_of_a_slow_login_quiet(vm):
    vm.write("north.env", "echo Welcome >&2; sleep 2")
    assert "Welcome" not in vm.said("pvm add north")
