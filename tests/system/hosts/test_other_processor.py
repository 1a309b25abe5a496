# SPDX-License-Identifier: BSD-3-Clause
"""A bare aarch64 host takes part. It has Debian's programs for that processor, under an emulator
that only its own namespace knows. The tests follow the remedies as they are printed."""
import os
import re
import shutil
import subprocess
import sys

import pytest

import fakessh
import systems

pytestmark = [pytest.mark.full, pytest.mark.faults, pytest.mark.seconds(300)]

PACKAGES = "dash", "bash", "coreutils", "libc-bin", "python3"
BINFMT = "/proc/sys/fs/binfmt_misc"
MOUNT = f"mount -t binfmt_misc none {BINFMT}"
QUICKLY = "-Doptimization=0"
EMULATED_LIMIT_S = 600  # the emulated Python compiles each module that it imports
THERE = "-S pi --no-local"
# The advised command must give char the sign that it has here.
CODE = """
    #ifdef __aarch64__
    #define CODE (-10 * (char)-1)
    #else
    #define CODE 1
    #endif
"""
# Prints the sum of the members' codes. Member argv[1] dies once, after the first commit.
SUM = r"""
    #include <pvmteam.h>
    #include <signal.h>
    #include <stdio.h>
    #include <stdlib.h>
    int main(int argc, char **argv)
    {
        int *tids, size = pvm_siblings(&tids), step = 0, me, sum;
        pvm_keep("all", &step, 1, PVM_INT);
        do {
            if ((me = pvm_recover("all", size, NULL)) < 0)
                return 1;
            if (step++ == 0 && pvm_commit("all") >= 0 && argc > 1 && me == atoi(argv[1]))
                raise(SIGKILL);
            sum = CODE;
        } while (pvm_allreduce(PvmSum, &sum, 1, PVM_INT, 1, "all") < 0 || pvm_commit("all") < 0);
        if (me == 0)
            printf("%d\n", sum);
        return pvm_exit();
    }
"""
# Each argument names the host of one more generation.
SIM = r"""
    #include <pvm3.h>
    #include <stdio.h>
    int main(int argc, char **argv)
    {
        int child, sum = 0;
        if (argc > 1 && (pvm_spawn(argv[0], argv + 2, PvmTaskHost, argv[1], 1, &child) != 1 ||
                         pvm_precv(child, 1, &sum, 1, PVM_INT, NULL, NULL, NULL) < 0))
            return 1;
        sum += CODE;
        if (pvm_parent() > 0)
            pvm_psend(pvm_parent(), 1, &sum, 1, PVM_INT);
        else
            printf("%d\n", sum);
        return pvm_exit();
    }
"""
POOL = """
    import platform, pvm
    with pvm.Executor(1, hosts=["pi"]) as ex:
        print(ex.options(host="pi").submit(platform.machine).result())
"""


def run_or_skip(*command):
    done = subprocess.run(command, text=True, capture_output=True)
    if done.returncode == 77:
        pytest.skip(done.stdout.splitlines()[-1])
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.fixture(scope="module")
def root(build):
    if os.uname().machine != "x86_64" or not shutil.which("qemu-aarch64-static"):
        pytest.skip("needs qemu-user-static on x86_64")
    if sys.base_prefix != "/usr":
        pytest.skip("the host has Debian's Python, so the client needs it too")
    if subprocess.call([*fakessh.in_namespaces("m", MOUNT), "true"]):
        pytest.skip("a namespace has emulators of its own since Linux 6.7")
    run_or_skip("env", f"MESON_OPTIONS={QUICKLY}", build.source / "tools/agents.sh",
                build.cache() / "agents")
    run_or_skip(build.source / "tools/sysroot.sh", "arm64", build.cache() / "pi", *PACKAGES)
    root = build.cache() / "pi/root"
    if not (root / "usr/login").exists():
        run_or_skip("sh", "-c", 'cd "$0"; for d in bin lib; do ! [ -d $d ] || cp -a $d usr; done',
                    root)
        systems.allow_login(root)
    return root


@pytest.fixture
def pi(vm, hosts, root):
    """The user has an installation that the host does not see."""
    prefix = vm.home / "pvm/stage"
    for name in "stage", "python":
        shutil.copytree(vm.build.folder / name, prefix.parent / name, symlinks=True)
    shutil.copytree(vm.build.source / "include", prefix / "include")
    del vm.env["PVM_DPATH"]
    vm.env.pop("LD_LIBRARY_PATH", None)
    vm.env.update(PATH=f"{prefix}/bin:{vm.env['PATH']}", PYTHONPATH=f"{prefix.parent}/python",
                  BUILD=str(vm.build.cache()), PREFIX=str(prefix), MESON_OPTIONS=QUICKLY)
    host = hosts.make("pi")
    rule = rf":arm:M:18:\xb7\x00::{shutil.which('qemu-aarch64-static')}:F"
    host.as_root(f"{MOUNT}; printf %s '{rule}' >{BINFMT}/register")
    host.at_login("unset LD_LIBRARY_PATH")
    systems.use_root(host, root)
    return host


@pytest.fixture
def joined(vm, pi):
    vm.sh("cp -R $BUILD/agents/agent $PREFIX/lib/pvm3 && pvm -nh0 </dev/null && pvm add pi")


def remedy_in(text):
    return re.search(r"`((make|mkdir|aarch64).*?)`", text)[1]


def compile_here(vm, name, source):
    vm.write(f"{name}.c", CODE + source)
    vm.sh(f"cc {name}.c -o {name} -I$PREFIX/include -L$PREFIX/lib -Wl,-rpath,$PREFIX/lib "
          "-lgpvm3 -lpvm3")


def test_the_refusal_names_the_command_after_which_jobs_and_calls_run(vm, pi):
    line = f"pvm run {THERE} uname ::: -m"
    vm.sh(remedy_in(vm.sh(line, status=255).err), cwd=vm.build.source)
    vm.sh(line, "aarch64\n")
    assert vm.python(POOL, limit_s=EMULATED_LIMIT_S).out == "aarch64\n"


def test_an_installation_on_the_host_serves_too_and_python_names_what_it_lacks(vm, pi):
    line = f"pvm run {THERE} uname ::: -m"
    vm.sh(line, status=255, err="install pvm in ~/.local there")
    vm.sh(f"cp -a $BUILD/agents/build/stage {pi.home}/.local && {line}", "aarch64\n")
    vm.sh(remedy_in(vm.python(POOL, status=1).err), cwd=vm.build.source)
    assert vm.python(POOL, limit_s=EMULATED_LIMIT_S).out == "aarch64\n"


def test_the_host_is_left_out_until_its_build_is_new_enough(vm, joined):
    compile_here(vm, "sim", SIM)
    line = f"pvm run {THERE} --once ./sim"
    vm.sh(remedy_in(vm.sh(line, status=255, err="LINUXARM64/sim, is missing").err))
    both = f"{vm.folder}/sim is for x86_64, so {vm.home}/pvm3/bin/LINUXARM64/sim runs"
    vm.sh(f"cp sim ~/before && {line} && cmp sim ~/before", "10\n", err=both)
    vm.sh(f"mkdir ../b; cd ../b; cp /bin/true sim; touch -d yesterday sim; {line}", status=255,
          err="has run for another program of that name")
    vm.sh("touch -d yesterday ~/pvm3/bin/LINUXARM64/sim")
    vm.sh(f"pvm run {THERE} --once nice ./sim", status=255, err="is older")
    vm.sh(remedy_in(vm.sh("pvm -np 2 ./sim", "1\n1\n", err="it is left out").err))
    vm.sh("pvm -np 2 --copy-folder ./sim | sort", "1\n10\n", err=both)


def test_the_fitting_build_runs_however_the_program_is_named(vm, joined):
    compile_here(vm, "sim", SIM)
    vm.sh(remedy_in(vm.sh("./sim pi", status=1).err))
    vm.sh("./sim pi pi h0 pi", "32\n")
    vm.write("job", "#!/bin/sh\n./sim; cp sim /tmp/member; /tmp/member")
    # The script starts a file for x86_64, which only seccomp can watch, and the emulator has none.
    vm.sh(f"pvm run {THERE} --per-host '*' --once ./job", "10\n10\n")
    vm.sh(f"pvm run {THERE} --once --detach --name far ./sim >&2 && pvm runs far wait >&2 && "
          "pvm runs far fetch", "10\n")
    vm.sh("cp ~/pvm3/bin/LINUXARM64/sim arm && pvm -np 2 ./arm", "10\n10\n", err="is for aarch64")
    vm.sh(f"mv sim ~/native && pvm -np 1 {THERE} sim", "10\n")
    vm.sh("install -D ~/native ~/pvm3/bin/LINUX64/sim && pvm -np 2 sim | sort", "1\n10\n")


def test_a_team_across_both_processors_replaces_its_members(vm, joined):
    compile_here(vm, "sum", SUM)
    vm.sh(remedy_in(vm.sh("pvm -np 4 ./sum 1", "4\n").err))
    vm.sh("pvm -np 4 ./sum", "22\n")
    for member in 0, 3:
        assert vm.sh(f"pvm -np 4 ./sum {member}", err="signal 9").out in ("13\n", "22\n", "31\n")
    vm.sh(f"pvm -np 2 {THERE} ./sum", "20\n")
