# SPDX-License-Identifier: BSD-3-Clause
"""The messages when a daemon or host does not start, and settings left from PVM 3.4. A local script
replaces ssh, and the login name selects its behaviour."""
import re
import shutil
import socket

import pytest

import pvmtest
from computers import SYSTEM_PATH

pytestmark = pytest.mark.faults

SSH = """#!/bin/sh
case "$*" in
*"-G --"*) exec ssh -F ~/project/config "$@" ;;
*" exit 0") exit 1 ;;
*"-l slow"*) exec cat ~/project/gate ;;
*"-l walled"*) echo "$WALLED"; exit ;;
*"-l old"*) echo '[pvmd pid7] pvmbailout(0)' >&2; exit ;;
*"-l keyless"*) printf 'Permission denied (publickey).\\r\\n' >&2; exit 255 ;;
*"-l homeless"*) export PVM_TMP=$HOME/absent ;;
*"-l taken"*) echo PvmDupHost; exit 1 ;;
esac
echo "$*" >>~/project/calls
while [ $# -gt 1 ]; do shift; done
exec /bin/sh -c "$1"
"""
# The resolver refuses a name with an empty label without asking the network.
SSH_CONFIG = "Host an..alias\n HostName 127.0.0.1\nHost far..away\n ProxyCommand false\n"
OLD_PVMD = "#!/bin/sh\ntouch ~/old-started; echo 7f000001:9999; exec sleep 600\n"
BAD_LINES = [("no..such", "check the spelling"),
             ("local speed=3", "write sp=3"),
             ("$old@a ip=127.0.0.1", "the pvmd of PVM 3.4"),
             ("$keyless@b ip=127.0.0.1", "(publickey). (ssh may not ask"),
             ("$c ip=127.0.0.1 dx=/no/pvmd", "PVM_DPATH"),
             ("$taken@d ip=127.0.0.1", "in another virtual machine"),
             ("$homeless@f ip=127.0.0.1", "absent (PVM_TMP): No such file or directory; create"),
             ("$walled@e ip=127.0.0.1", "Open UDP port {port} there")]


def halt(vm):
    vm.sh("pvm halt")
    vm.expect_nothing_left()


# ---- hostfiles ----

@pytest.fixture
def ssh(vm):
    vm.env["PVM_RSH"] = str(vm.write("ssh", SSH))
    vm.write("config", SSH_CONFIG)


@pytest.fixture
def walled_port(vm):
    """The login `walled` names a port that takes packets and never answers, like a firewall."""
    with socket.socket(type=socket.SOCK_DGRAM) as wall:
        wall.bind(("127.0.0.1", 0))
        port, version = wall.getsockname()[1], re.search(r"protocol (\d+)", vm.sh("pvmd -t").out)[1]
        vm.env["WALLED"] = (f"ddpro<{version}> arch<X> dsig<1> key<{'12' * 32}> "
                            f"addr<[::ffff:127.0.0.1]:{port}>")
        yield port


def at_gate(vm):
    """The slow logins that have opened the gate; a later one would wait for a writer."""
    return [pid for pid in vm.spawned("cat")
            if any(name.endswith("/gate") for name, _ in pvmtest.open_files(pid))]


def test_slow_hosts_hold_nobody_back_and_each_bad_line_is_told_once(vm, ssh, walled_port):
    lines = [line for line, _ in BAD_LINES] + [f"$slow@s{i} ip=127.0.0.1" for i in range(5)]
    lines += ["localhost slots=4", "$me@good ip=127.0.0.1 port=222 # behind the slow", "local:2"]
    (vm.folder / "hosts").write_text("\ufeff" + "\r\n".join(lines), encoding="utf-8")
    vm.sh("mkfifo gate")
    console = vm.begin("pvm -nh0 hosts")
    with open(vm.folder / "gate", "r+b", buffering=0):
        pvmtest.wait_until(lambda: "4 hosts" in vm.run(["pvm", "conf"]).out, "four hosts", 60, 0.3)
        pvmtest.eventually(lambda: len(at_gate(vm)), 5, "the slow ones are tried")
        assert "-l me -p 222 " in vm.read("calls")
    told = vm.end(console, status=None).err.splitlines()
    for number, (_, words) in enumerate(BAD_LINES, 1):
        line, = (line for line in told if f"hosts:{number}: " in line)
        assert words.format(port=walled_port) in line
    assert len(told) == len(BAD_LINES) + 5
    halt(vm)


def test_a_name_of_this_computer_that_another_run_adds_is_not_missed(vm):
    vm.env["PVM_RSH"] = str(vm.write("ssh", "#!/bin/sh\nexec cat ~/project/gate"))
    vm.sh("mkfifo gate; pvm -nh0; echo localhost slots=2 | tee one >two; echo local:1 >>two")
    with open(vm.folder / "gate", "r+b", buffering=0):
        first = vm.begin("pvm -H one -np 1 true")
        pvmtest.wait_until(lambda: at_gate(vm), "the name is looked up")
        second = vm.begin("pvm -H two -np 1 true")
        pvmtest.wait_until(lambda: "2 hosts" in vm.run(["pvm", "conf"]).out, "the second waits")
    assert "localhost" not in vm.end(first).err + vm.end(second).err
    halt(vm)


def test_a_hostfile_given_while_the_machine_runs_adds_what_is_missing_once(vm, ssh):
    vm.sh("pvm -nh0 " + str(vm.write("hosts", "$me@good ip=127.0.0.1\nlocal:2\n")))
    vm.write("more", "good\nlocal:3\nnode:4\n")
    for words in "more: 1 host added", "more: 0 hosts added":
        outcome = vm.sh("pvm more", status=None, err=words)
        assert "more:3: " in outcome.err and outcome.out.startswith("pvmd already running.\n")
    assert len(vm.host_names()) == 5
    (vm.folder / "more").write_text("local\n", encoding="utf-16")
    vm.sh("pvm more", status=None, err="UTF-16")
    halt(vm)


@pytest.mark.skipif(not shutil.which("ssh"), reason="no ssh")
def test_names_that_only_ssh_knows_are_added_and_count_by_their_real_address(vm, ssh):
    assert "Duplicate host" in vm.start().add("an..alias").out
    assert "No such host" in vm.add("No..Such").out
    vm.write("more", "$an..alias\n$far..away\n")
    vm.sh("pvm more", status=None, err="2 hosts added")
    halt(vm)


# ---- the first daemon ----

@pytest.fixture
def old(vm):
    """PVM_ROOT has the daemon of PVM 3.4. Returns the file that it makes when it is started."""
    vm.write("old/lib/pvmd", OLD_PVMD)
    vm.write("bin/pvm", f'#!/bin/sh\nexec {vm.build.pvm} "$@"\n')  # so PATH lacks our pvmd
    vm.env.update(PVM_DPATH="", PVM_ROOT=f"{vm.folder}/old", PATH=f"{vm.folder}/bin:{SYSTEM_PATH}")
    return vm.home / "old-started"


@pytest.mark.parametrize("line, reason", [
    ("pvm wide", "UTF-16"),
    ("pvm -Q", "-Q: unknown option"),
    ("PVM_TMP=~/no/folder pvm", "no/folder"),
    ("PVM_VMID='my vm' pvm", "PVM_VMID=my vm"),
    ("PVM_DPATH=$PWD/unresponsive pvm", "unresponsive exited without a message")])
def test_the_console_says_why_no_daemon_starts(vm, old, line, reason):
    (vm.folder / "wide").write_text("local\n", encoding="utf-16")
    vm.write("unresponsive", "#!/bin/sh\nexit 1\n")
    assert "Console: Can't start pvmd\n" in vm.sh(line, status=1, err=reason).err
    vm.expect_nothing_left()


@pytest.mark.parametrize("path, reason", [("/no/pvmd", "no program here"),
                                          ("$PWD/old/lib/pvmd", "not the pvmd of this PVM")])
def test_a_wrong_pvm_dpath_is_named_and_the_machine_starts(vm, old, path, reason):
    assert "`unset PVM_DPATH`" in vm.sh(f"PVM_DPATH={path} pvm", err=reason).err
    assert vm.daemons()
    halt(vm)


def test_an_old_pvm_root_is_passed_over_and_tasks_have_the_variables_of_the_profile(vm, old):
    vm.write("../.pvmprofile", "echo hello; cd /; export SEEN='a b' PVM_VMID=other PVM_ARCH=SUN4\n")
    (vm.home / "pvm3/bin/SUN4").mkdir(parents=True)
    outcome = vm.sh("pvm spawn '->' /usr/bin/env")
    assert "SEEN=a b\n" in outcome.out and not old.exists()
    assert "PVM_VMID=other is not used" in outcome.err
    assert "PVM_ARCH=SUN4 is not used" in outcome.err
    halt(vm)


def test_tasks_learn_what_the_profile_set_also_to_a_value_that_it_had(vm, old):
    vm.write("../.pvmprofile", 'export HOME="$HOME" NEW=1 # PVM_TMP=x\nPATH=/front:$PATH:/back\n')
    lines = vm.sh("pvm spawn '->' /usr/bin/env").out
    names = set(re.search("PVMD_PROFILE_NAMES=(.*)", lines)[1].split()) - {"_", "SHLVL"}
    assert names == {"HOME", "NEW", "PATH"} and "PVMD_PROFILE_PATH=/front\n" in lines
    halt(vm)


def test_a_broken_profile_is_named_and_the_machine_starts(vm, old):
    vm.write("../.pvmprofile", "if then (\n")
    vm.sh("pvm", err=".pvmprofile is not used")
    halt(vm)


@pytest.mark.parametrize("has_library", [True, False])
def test_the_daemon_beside_the_library_comes_first_and_after_an_old_one_that_in_path(
        vm, old, has_library):
    """The program is always beside the old daemon."""
    shutil.copy(vm.build.pvm, vm.folder / "old/lib")
    shutil.copy(vm.build.lib / "libpvm3.so.3", vm.folder / "old/lib")
    variables = f"LD_LIBRARY_PATH=$PWD/old/lib PATH={vm.build.bin}:$PATH" if has_library else ""
    assert "1 host" in vm.sh(f"{variables} $PWD/old/lib/pvm", text="conf\n").out
    assert old.exists() == has_library
    halt(vm)
