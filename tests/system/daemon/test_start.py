# SPDX-License-Identifier: BSD-3-Clause
"""A daemon's start: its files, its surroundings, and the refusal of root."""
import os
import stat

import pytest

import pvmtest

pytestmark = [pytest.mark.root, pytest.mark.newer, pytest.mark.generic]


def mode_of(path):
    return stat.S_IMODE(path.lstat().st_mode)


def test_the_files_of_a_daemon_are_private(vm):
    folder = vm.start().host_folder("h0")
    assert vm.socket == str(folder / "sock")
    assert [mode_of(path) for path in (folder, *folder.parents[:2])] == [0o700] * 3
    modes = {path.name: mode_of(path) for path in folder.iterdir()}
    assert modes == {"sock": 0o600, "log": 0o600, "lock": 0o600}
    assert os.readlink(folder.parent / "here") == "h0"
    assert len(vm.watchdogs()) == 1
    line = pvmtest.wait_until(vm.log, "a line in the log").splitlines()[0]
    assert line.startswith("[") and "h0 (port " in line


def test_option_t_shows_the_versions_and_ends(vm):
    said = vm.sh("env -u PVM_ALLOW_ROOT pvmd -t -nh0").out
    assert "OpenSSL 3." in said and "libuv 1." in said and "3.4.6" in said
    assert not vm.processes()


def test_it_starts_without_any_variable(vm):
    """Only what makes the test private, and what it needs for being root, stays."""
    vm.env = {name: vm.env[name] for name in ("PVM_TMP", "PVM_ALLOW_ROOT", "LD_LIBRARY_PATH")}
    assert "/default/h0/sock" in vm.start().socket


@pytest.mark.faults
def test_a_full_disk_is_told_once_and_does_not_stop_it(vm, mount):
    vm.env["PVM_TMP"] = str(vm.folder)
    mount('mount -t tmpfs -o size=64k small "$PVM_TMP"; ! cat /dev/zero >"$PVM_TMP/fill"')
    vm.start("-d0xff").master.terminate()
    vm.wait_for_master()
    assert vm.master_errors().count("cannot write the log") == 1
    vm.expect_nothing_left()


@pytest.mark.faults
def test_it_counts_on_the_memory_of_its_own_cgroup(vm, mount):
    """The limit stands in the group of a batch job, not at the root of the mount."""
    if not vm.build.is_linux():
        pytest.skip("only Linux has cgroups")
    mount("mount -t tmpfs groups /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir -p job/step\n"
          "echo 314572800 >job/memory.max; echo 0::/job/step >own\n"
          "mount --bind own /proc/$$/cgroup")
    vm.start().await_log(" 300 MiB of memory")


@pytest.fixture
def root(vm):
    """`vm`, whose commands are root's."""
    vm.wrap, vm.as_user = ["unshare", "--map-root-user"] if os.geteuid() else [], []
    del vm.env["PVM_ALLOW_ROOT"]
    if vm.run(["true"]).status:
        pytest.skip("neither root nor user namespaces here")
    return vm


@pytest.mark.parametrize("line, status", [
    ("echo conf | pvm", 1), ("pvmd -nh0", 1), ("PVM_ALLOW_ROOT=no pvmd", 1),
    ("PVM_ALLOW_ROOT=0 pvm add local", 1), ("PVM_ALLOW_ROOT=0 pvm run true ::: 1", 255)])
def test_root_is_refused_before_anything_is_made(root, line, status):
    assert "root" in root.sh(line, "", status, "PVM_ALLOW_ROOT").err
    assert list(root.tmp.rglob("*")) == [root.folder]


def test_an_empty_pvm_allow_root_allows_root(root):
    root.sh("PVM_ALLOW_ROOT= pvm run true ::: 1", err="")
