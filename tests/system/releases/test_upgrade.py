# SPDX-License-Identifier: BSD-3-Clause
"""An upgrade loses nothing: neither under a running daemon, nor beside one of another protocol."""
import copy
import pathlib
import re
import shutil
import sys

import pytest

import pvmtest

HERE = pathlib.Path(__file__).resolve().parent
WHICH = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pvm3.h>
#include <stdio.h>
int main(void)
{
    Dl_info library;
    dladdr(pvm_version(), &library);
    printf("=%s=\n", library.dli_fname);
    return pvm_mytid() < 0 || pvm_exit() < 0;
}
"""


@pytest.fixture(autouse=True)
def on_linux(vm):
    if not vm.build.is_linux():
        pytest.skip("only Linux tells that a program was replaced")


def replace(path, content):
    path.unlink()
    path.write_bytes(content)
    path.chmod(0o755)


def make_foreign(library):
    replace(library, re.sub(rb"pvmi_protocol_\d\d", b"pvmi_protocol_00", library.read_bytes()))


def copy_libraries(vm, directory):
    directory.mkdir(parents=True)
    return pathlib.Path(shutil.copy(vm.build.lib / "libpvm3.so.3", directory))


def link_with(vm, library):
    vm.write("which.c", WHICH)
    vm.sh(f"cc which.c -o which -I{vm.build.include} {library} "
          f"-Wl,--enable-new-dtags,-rpath,{library.parent}")


def printed(vm, command, variable=""):
    """The text that a task prints between two equals signs."""
    exported = f"PVM_EXPORT=LD_LIBRARY_PATH LD_LIBRARY_PATH={variable}" if variable else ""
    return re.search("=(.*)=", vm.sh(f"{exported} pvm spawn --follow {command}").out)[1]


# ---- the daemon's own files ----

def test_a_daemon_keeps_its_helpers_and_its_library_when_they_are_replaced(vm, hosts):
    hosts.make("north").at_login("unset LD_LIBRARY_PATH")
    prefix = vm.home / "installed"
    library = copy_libraries(vm, prefix / "lib")
    (prefix / "lib/pvm3/mpi").mkdir(parents=True)
    shutil.copy(vm.build.lib / "pvm3/mpi/libpvm-opens.so", prefix / "lib/pvm3/mpi")
    (prefix / "bin").mkdir()
    programs = [pathlib.Path(shutil.copy(vm.build.bin / name, prefix / "bin"))
                for name in ("pvmd", "pvm-run", "pvm")]
    link_with(vm, library)
    vm.build = copy.copy(vm.build)
    vm.build.pvmd = programs[0]
    vm.env.update(LD_LIBRARY_PATH="", PVM_DPATH="")
    vm.ordinary.append(".*(was replaced; continuing|copied pvmd)")
    vm.start()
    assert printed(vm, "./which") == str(library) and not (vm.home / ".cache").exists()

    make_foreign(library)
    for program in programs:
        replace(program, b"#!/bin/sh\nexit 1\n")
    kept = pathlib.Path(printed(vm, "/bin/sh -c $PWD/which"))
    assert vm.home / ".cache/pvm" in kept.parents
    vm.sh("pvm run echo ::: here; pvm run -S north --no-local echo ::: there", "here\nthere\n")
    assert "1 successful" in vm.sh("pvm add local").out


def test_a_task_gets_its_daemons_library_only_in_place_of_one_of_another_protocol(vm):
    same, other = (copy_libraries(vm, vm.home / name) for name in ("same", "other"))
    link_with(vm, other)
    make_foreign(other)
    ours = vm.build.lib / "libpvm3.so.3"
    vm.env["LD_LIBRARY_PATH"] = ""
    vm.start()
    assert ours.samefile(printed(vm, "./which"))
    assert printed(vm, "./which", same.parent) == str(same)
    show = "/bin/sh -c 'echo =$LD_LIBRARY_PATH='"
    assert printed(vm, show, "/a:/b") == "/a:/b"
    vm.halt()
    vm.env["LD_LIBRARY_PATH"] = f"/a:{other.parent}:/b"
    vm.start().env["LD_LIBRARY_PATH"] = ""
    assert printed(vm, show) == f"/a:{vm.host_folder('h0')}:{other.parent}:/b"
    vm.halt()
    pvmtest.wait_until(lambda: not vm.host_folder("h0").exists(), "the links are removed")


# ---- a daemon of another protocol ----

def disguise(vm, number=9, manner="accepts"):
    """By default the daemon then answers as that of 4.5.0 does."""
    real, path = pvmtest.protocol_version(), vm.host_folder("h0") / "sock"
    proxy = vm.popen([sys.executable, HERE / "other_protocol.py", path, real, number, manner])
    assert pvmtest.Lines(proxy).next() == "ready"


@pytest.mark.faults
@pytest.mark.parametrize("number, manner", [(9, "accepts"), (99, "refuses")])
def test_halt_stops_a_daemon_of_any_protocol(vm, number, manner):
    vm.start().add("local")
    disguise(vm, number, manner)
    for words in "conf", "add local", "-np 1 true", "run true ::: 1":
        done = vm.sh(f"pvm {words}", status=None, err="the virtual machine runs")
        assert done.status != 0 and "no daemon" not in done.err
        assert ("collect such results" in done.err) == (manner == "accepts")
    vm.sh("pvm halt")
    pvmtest.wait_until(lambda: not vm.daemons(), "both daemons end")


def start_foreign_run(desk):
    desk.start()
    desk.sh("pvm run --detach --name s -j1 -k 'echo {} >>starts; [ {} = a ] || ./hold {}' ::: a b")
    desk.wait_for("b.on")
    pvmtest.wait_until(lambda: "1/2" in desk.sh("pvm runs s").out, "the first job is stored")
    disguise(desk)


def test_a_run_of_another_protocol_is_awaited_and_fetched_by_its_journal(desk):
    start_foreign_run(desk)
    assert '"state":"running"' in desk.sh("pvm runs s --json").out
    desk.sh("pvm runs s fetch", "", err="1 of 2 jobs")
    waiter, follower = desk.begin("pvm runs s wait"), desk.begin("pvm runs s follow")
    for order in "pause", "cancel", "resume", "remove --force":
        said = desk.sh(f"pvm runs s {order}", status=255, err="pvm halt` on h0").err
        assert "keeps its finished jobs" in said and "first collect" in said
    assert waiter.poll() is None and follower.poll() is None
    desk.go()
    desk.end(waiter)
    desk.end(follower, "b\n")
    assert desk.read("starts") == "a\nb\n"


def test_after_the_advised_halt_such_a_run_resumes_with_this_release(desk):
    start_foreign_run(desk)
    desk.sh(re.search("run `(.*?)` on", desk.sh("pvm runs s cancel", status=255).err)[1])
    desk.wait_for_master()
    desk.go()
    desk.sh("pvm runs s resume >&2 && pvm runs s follow", "b\n")
    assert desk.read("starts") == "a\nb\nb\n"


def test_waiting_for_a_paused_run_of_another_protocol_names_the_way_out(desk):
    desk.start()
    desk.sh("pvm run --detach --name s -j1 ./hold ::: a b")
    desk.wait_for("a.on")
    desk.sh("pvm runs s pause")
    disguise(desk)
    waiter = desk.begin("pvm runs s wait 2>said")
    pvmtest.wait_until(lambda: "another release" in desk.sh("cat said || true").out, "the advice")
    desk.sh("pvm halt")
    assert desk.end(waiter, status=None).status != 0
