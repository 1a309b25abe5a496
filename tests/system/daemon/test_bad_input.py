# SPDX-License-Identifier: BSD-3-Clause
"""User errors and a broken environment give a clear message and a failure status, and a running
daemon survives them."""
import os
import signal
import socket

import pytest

import pvmtest

pytestmark = [pytest.mark.sanitize, pytest.mark.generic, pytest.mark.newer, pytest.mark.faults]


# ---- the daemon's start ----

@pytest.mark.parametrize("line, words", [
    ("pvmd -z", ["unknown option", "usage: pvmd"]),
    ("pvmd one two", ["only one hostfile"]),
    ("pvmd /no/such/hostfile", ["/no/such/hostfile", "No such file"]),
    ("pvmd -dx", ["whole number"]),
    ("pvmd -s", ["-j"]),
    ("pvmd -s -nx", ["-j and -m"]),
    ("PVM_VMID=../x pvmd", ["PVM_VMID"]),
    ("PVMNETSOCKPORT=zero pvmd", ["PVMNETSOCKPORT"]),
    ("PVM_SEAL=maybe pvmd", ["PVM_SEAL"]),
    ("PVM_TMP=relative pvmd", ["PVM_TMP"]),
    ("PVM_TMP=~/nowhere pvmd", ["nowhere"])])
def test_pvmd_says_what_is_wrong(vm, line, words):
    said = vm.sh(line, status=1).err
    for word in words:
        assert word in said
    assert not vm.processes()


def test_a_pvm_tmp_too_long_for_the_name_of_a_socket_works(vm):
    deep = vm.tmp / ("d" * 100) / ("e" * 100)
    deep.mkdir(parents=True)
    vm.env["PVM_TMP"] = str(deep)
    assert len(vm.start().socket) > 200
    directory = os.open(os.path.dirname(vm.socket), os.O_RDONLY)
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(f"/proc/self/fd/{directory}/sock")
    os.close(directory)
    vm.master.terminate()
    vm.wait_for_master()


def test_a_second_daemon_is_refused_and_the_first_goes_on(vm):
    vm.start()
    assert str(vm.master.pid) in vm.sh("pvmd -nh0", status=1, err="already runs here").err
    assert vm.master.poll() is None and os.path.exists(vm.socket)
    assert vm.host_names() == ["h0"]


def test_the_files_of_a_killed_daemon_and_watchdog_are_in_nobodys_way(vm):
    pvmtest.wait_until(vm.start().watchdogs, "it has a watchdog")
    vm.master.send_signal(signal.SIGSTOP)  # or it would start another
    pvmtest.wait_until(lambda: pvmtest.is_stopped(vm.master.pid), "it has stopped")
    for pid in [*vm.watchdogs(), vm.master.pid]:
        os.kill(pid, signal.SIGKILL)
    vm.master.wait()
    assert os.path.exists(vm.socket)
    old = vm.log()
    assert os.path.exists(vm.start().socket)
    pvmtest.wait_until(lambda: "(port " in vm.log().replace(old, "", 1), "it writes a log too")
    assert vm.host_names() == ["h0"]


# ---- hosts ----

def test_each_bad_line_of_a_hostfile_is_logged_and_the_machine_runs(vm):
    # The resolver refuses a name with an empty label at once, without asking the network.
    vm.start(vm.write("hosts", """
        # a comment
        * ep=/bin
        good-name ip=no-such..host
        bad zz=1
    """))
    vm.await_log("no-such..host")
    assert "zz=" in vm.log()
    assert vm.host_names() == ["h0"]


@pytest.mark.parametrize("command, words", [
    ("add no-such..host", ["0 successful", "No such host"]),
    ("add far", ["0 successful", "Permission denied (publickey)."]),
    ("add 'other zz=1'", ["Bad parameter"]),
    ("spawn no-such-program", ["No such file"])])
def test_a_failed_command_names_its_cause_and_leaves_the_machine_whole(vm, command, words):
    vm.env["PVM_RSH"] = str(vm.write("ssh", """
        #!/bin/sh
        echo 'a banner' >&2
        echo 'somebody@far: Permission denied (publickey).' >&2
        exit 255
    """))
    said = vm.start(vm.write("hosts", "&$far ip=127.0.0.1\n")).console(command).out
    for word in words:
        assert word in said
    if "zz=" in command:
        assert "zz=" in said + vm.log()
    assert vm.host_names() == ["h0"]
    vm.halt()
    vm.expect_nothing_left()


# ---- tasks ----

@pytest.fixture
def connection(vm):
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(pvmtest.STEP_LIMIT_S)
        client.connect(vm.start().socket)
        yield client
    vm.halt()
    vm.expect_nothing_left()


def test_what_is_no_frame_ends_only_its_own_connection(vm, connection):
    connection.sendall(b"\xff" * 100)
    assert connection.recv(1) == b""
    assert vm.host_names() == ["h0"]


def test_a_message_of_2_gib_is_an_error_and_the_next_goes_through(vm):
    assert "code -" in str(vm.start().sh(f"{vm.build.helpers}/big"))
    vm.halt()
    vm.expect_nothing_left()


def test_a_program_without_a_machine_is_told_so(vm):
    vm.start().halt()
    assert vm.sh(f"{vm.build.examples}/hosts", status=None, err="Can't contact local daemon").status
    vm.expect_nothing_left()


def test_a_full_disk_costs_log_lines_and_nothing_else(vm, mount):
    vm.env["PVM_TMP"] = str(vm.folder)
    mount('mount -t tmpfs -o size=64k,nr_inodes=64 small "$PVM_TMP"')
    said = vm.sh(rf"""
        set -e
        read -r _ < <(pvmd -nh0)
        ! cat /dev/zero >"$PVM_TMP/filler"
        for _ in {{1..20}}; do
            printf 'conf\nspawn no-such-program\nversion\n' | pvm >&2 || true
        done
        pvm conf
        {vm.build.examples}/hosts
        pvm halt
        find "$PVM_TMP" -name lock -o -name sock -o -name here""", err="No space left").out
    assert "1 host," in said and " h0 " in said and str(vm.folder) not in said
    vm.expect_nothing_left()
