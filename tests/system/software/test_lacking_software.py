# SPDX-License-Identifier: BSD-3-Clause
"""Hosts that lack the user's software, and do not get it through FUSE."""
import shutil
import sys

import pytest

from computers import write
from test_users_software import LICENCES, RANKS, RUN, STARTERS, TASKS, add_package, hide_tac, venv

pytestmark = pytest.mark.seconds(30)

MINE = "if that has caused the failure, use your software with --software mine"
FORBIDS = "That host cannot use your software, because its system forbids FUSE"
TOOL = "/usr/sbin/nologin"
LOADER = r"""
    #include <dlfcn.h>
    #include <stdio.h>
    int main(int count, char **names)
    {
        while (*++names)
            puts(dlopen(*names, RTLD_NOW) ? "loaded" : "skipped");
    }
"""


@pytest.fixture
def north(hosts):
    """It lacks the programs of /usr/sbin, and data in /usr/share."""
    host = hosts.make("north")
    host.as_root(f"mount -t tmpfs none {LICENCES}; mount -t tmpfs none /usr/sbin")
    return host


def hints(outcome):
    return [line for line in outcome.err.splitlines() if " lacks your " in line]


def fails(vm, line, err):
    outcome = vm.sh(line, status=None, err=err)
    assert outcome.status != 0, outcome
    return outcome


# ---- hints ----

@STARTERS
def test_a_failure_names_her_tool_and_her_data(vm, north, start):
    north.allow_fuse()
    vm.env["PATH"] += ":/usr/sbin"
    vm.write("job", f"#!/bin/sh\ncat /usr/share/nobodys {LICENCES}/BSD; nologin; test -z $1\n")
    vm.sh("pvm add north")
    (hint,) = hints(fails(vm, f"{start} ./job fail", MINE))
    assert f"north lacks your {TOOL} and {LICENCES}/BSD; " in hint
    assert not hints(vm.sh(f"{start} ./job"))


def test_many_jobs_get_one_hint_with_the_restriction(vm, north):
    (hint,) = hints(fails(vm, f"{RUN} cat {LICENCES}/BSD ::: - - - -", FORBIDS))
    assert f"{LICENCES}/BSD" in hint and "ask its administrator" in hint and "--s" not in hint


def test_a_job_that_succeeds_at_its_retry_gets_no_hint(vm, north):
    vm.write("job", f"#!/bin/sh\ntest $PVM_ATTEMPT = 2 || cat {LICENCES}/BSD\n")
    assert not hints(vm.sh(f"{RUN} --retries 2 --once ./job"))


def test_a_failure_of_another_kind_gets_no_hint(vm, north):
    assert not hints(fails(vm, f"{RANKS} sh -c 'cat /usr/share/nobodys'", "nobodys"))


def test_a_host_that_keeps_its_software_is_not_told_to_use_hers(vm, north):
    north.allow_fuse()
    vm.sh("pvm add 'north software=host'")
    fails(vm, f"{TASKS} cat {LICENCES}/BSD", "because it has the option software=host")


@STARTERS
def test_a_program_that_cannot_start_names_ship(vm, north, start):
    venv(vm, vm.home / "venv")
    vm.ordinary.append(".*no program ")
    assert FORBIDS in fails(vm, f"{start} {vm.home}/venv/bin/python -c 1",
                            "send your environment with --ship").err


@pytest.mark.parametrize("command", ["python3 s.py", "./job"])
def test_a_rank_that_cannot_import_names_the_package(vm, north, command):
    site = vm.home / "lib/site-packages"
    add_package(site, "units", "4.0")
    vm.env["PYTHONPATH"] = str(site)
    vm.write("s.py", "import os\nimport units\n")
    vm.write("job", "#!/bin/sh\npython3 s.py\n")
    fails(vm, f"{RANKS} --per-host '~/lib' {command}", "north lacks your Python package units; ")


def test_an_exception_of_a_call_gets_a_note(vm, north):
    north.allow_fuse()
    done = vm.python(f"""
        import socket, pvm
        def read():
            return socket.gethostname() == "north" and open("{LICENCES}/BSD")
        with pvm.Executor(hosts=["north slots=1", "localhost slots=1"]) as pool:
            while True:
                for future in [pool.submit(read) for _ in range(20)]:
                    future.result()
    """, status=1)
    assert f"north lacks your {LICENCES}/BSD; " in done.err and 'software="mine"' in done.err


@STARTERS
def test_a_failure_under_her_usr_names_the_hosts_own(vm, hosts, start):
    hosts.make("north").allow_fuse()
    hide_tac(hosts["north"])
    assert fails(vm, f"{start} tac /none", "north saw your /usr").err.count("--software host") == 1
    assert "saw your" not in fails(vm, f"{start} --software mine tac /none", "/none").err


# ---- plug-ins ----

@pytest.fixture
def plugins(vm):
    """Her program `load` has a run path into her conda environment."""
    if not shutil.which("cc"):
        pytest.skip("needs a C compiler")
    top = vm.home / "envs/work"
    write(top / "conda-meta/history", "")
    vm.write("load.c", LOADER)
    vm.sh(f"""set -e; mkdir {top}/lib; cc -o load load.c -ldl -Wl,-rpath,{top}/lib; cd {top}/lib
              cc -shared -o libdrag.so -xc /dev/null; cp libdrag.so libmkl_rt.so
              cc -shared -o libfast.so -xc /dev/null -Wl,-soname,libfast.so.1""")
    return top / "lib"


@STARTERS
def test_a_missing_plugin_fails_the_run(vm, north, plugins, start):
    vm.sh("pvm add north")
    fails(vm, f"{start} ./load libdrag.so",
          "could not load the plug-in ~/envs/work/lib/libdrag.so on north; ")
    vm.sh(f"{start} --per-host libdrag.so ./load libdrag.so", "skipped\n")


def test_so_does_a_missing_directory_of_plugins(vm, north, plugins):
    vm.write("list.c", """
        #include <dirent.h>
        int main(int count, char **names) { opendir(names[1]); }
    """)
    vm.sh(f"cc list.c -o list && mkdir {plugins}/fast && mv {plugins}/libfast.so {plugins}/fast")
    fails(vm, f"{RANKS} ./list {plugins}", "could not load the plug-in ~/envs/work/lib/libdrag.so")
    vm.sh(f"{RANKS} ./list {plugins}/fast && {RANKS} ls {plugins} 2>&1 | grep -c 'the plug-in'",
          "0\n", status=1)


def test_probes_for_optional_libraries_do_not(vm, north, plugins):
    shutil.copy(plugins / "libdrag.so", vm.folder / "libdrag.so")
    write(plugins / "libbroken.so", "no library\n")
    names = "libfast.so libmkl_rt.so libnobodys.so libbroken.so libdrag.so ./libdrag.so"
    vm.sh(f"{RANKS} ./load {names}", "skipped\n" * 5 + "loaded\n", err="")


def test_the_recorder_keeps_the_run_path_of_dlopen(vm, north, plugins):
    shutil.copy(plugins / "libdrag.so", vm.folder / "libnear.so")
    vm.sh("cc -o load load.c -ldl -Wl,-rpath,'$ORIGIN'")
    vm.sh(f"{RUN} --once ./load libnear.so", "loaded\n", err="")


def test_her_own_plugin_counts_for_an_installed_program(vm, north, plugins):
    shutil.copy(plugins / "libdrag.so", vm.home / "libmine.so")
    vm.env["LD_LIBRARY_PATH"] = str(vm.home)
    vm.write("s.py", """
        import contextlib, ctypes, sys
        with contextlib.suppress(OSError):
            ctypes.CDLL(sys.argv[1])
    """)
    vm.sh(f"pvm add north; {RANKS} python3 s.py {plugins}/libdrag.so", err="")
    fails(vm, f"{RANKS} python3 s.py libmine.so", "could not load your plug-in ~/libmine.so")


def test_a_detached_run_is_judged_at_home(vm, north, plugins):
    fails(vm, f"{RUN} --detach --name a --once ./load libdrag.so && pvm runs a follow",
          "could not load the plug-in")


# ---- --ship ----

def shipped_venv(vm, top):
    if not (vm.build.folder / "python/pvm/_core.abi3.so").exists():
        pytest.skip("the Python package needs Python's headers and a build without sanitizers")
    venv(vm, top)
    vm.ordinary.append(".*no program ")  # the sender tries her Python first
    vm.write("s.py", """
        import os, sys, units
        print(units.version, sys.prefix == os.environ["VIRTUAL_ENV"], "/pvm/python/" in sys.prefix)
    """)
    vm.write("job", "#!/bin/sh\npython s.py\n")


@pytest.mark.parametrize("start, commands", [
    (f"{RUN} --once", ["./job", ".venv/bin/python s.py"]),
    (f"{TASKS} --copy-folder", ["$PWD/.venv/bin/python s.py"]),
    (RANKS, ["python s.py"])], ids=["jobs", "tasks", "ranks"])
def test_ship_sends_her_environment(vm, north, start, commands):
    shipped_venv(vm, vm.folder / ".venv")
    for command in commands:
        vm.sh(f"{start} --ship {command}", "2.0 True True\n", err="")


def test_ship_leaves_a_host_with_fuse_to_its_mounts(vm, north):
    north.allow_fuse()
    shipped_venv(vm, vm.home / "venv")
    vm.sh(f"{RANKS} --ship python s.py", "2.0 True False\n")


@pytest.mark.parametrize("start", [f"{RUN} --once", TASKS], ids=["jobs", "tasks"])
def test_ship_is_refused_with_a_reason(vm, north, start):
    fails(vm, f"{start} --ship true", "none is active")
    vm.sh(f"{sys.executable} -m venv --without-pip {vm.home}/venv")
    fails(vm, f"PYTHONPATH= VIRTUAL_ENV=~/venv {start} --ship true", "the Python package pvm in")
    fails(vm, f"{start} --ship --detach true", "leave out --detach or --ship")


# ---- pvm check ----

def test_check_shows_what_each_host_allows(vm, hosts, north):
    hosts.make("south").allow_fuse()
    lines = vm.sh("pvm check north south").out.splitlines()
    rows = {(host, step): rest for host, step, *rest in (line.split(None, 3) for line in lines)}
    assert rows["south", "yours"][0] == rows["south", "share"][0] == "ok"
    for step in "yours", "share":
        assert rows["north", step][0] == "note" and "forbids FUSE" in rows["north", step][1]
