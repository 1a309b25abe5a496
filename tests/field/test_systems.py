# SPDX-License-Identifier: BSD-3-Clause
"""All uses of PVM on real, minimal systems, which have neither compilers nor their libraries."""
import pathlib
import random
import re

import pytest

import environment
import pvmtest
import sites
import systems

pytestmark = pytest.mark.full

FORTRAN = """
    program norm
      double precision :: x(1000), ddot
      !$omp parallel do num_threads(2)
      do i = 1, 1000
        x(i) = sqrt(dble(i))
      end do
      print '(f0.6)', ddot(1000, x, 1, x, 1)
    end
"""
TEAM = r"""
    #include <pvm3.h>
    #include <pvmteam.h>
    #include <signal.h>
    #include <stdio.h>
    #include <sys/stat.h>
    int main(void)
    {
        int step = 0, sum = 0;
        pvm_keep("team", &step, 1, PVM_INT);
        pvm_keep("team", &sum, 1, PVM_INT);
        const int me = pvm_recover("team", 3, NULL);
        while (step < 10) {
            if (me == 1 && step == 5 && mkdir("/tmp/died", 0700) == 0)
                raise(SIGKILL);
            sum += step++;
            if (pvm_commit("team") < 0)
                pvm_recover("team", 3, NULL);
        }
        printf("%d\n", sum);
        return pvm_exit();
    }
"""
POOL = """
    import multiprocessing, os, sys, pvm

    def libc_of_child():
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            return pool.apply(os.confstr, ["CS_GNU_LIBC_VERSION"])

    with pvm.Executor(2, hosts=%r) as ex:
        assert list(ex.map(lambda x: x ** 2, range(10))) == [x ** 2 for x in range(10)]
        print(*(ex.options(host=name).submit(libc_of_child).result() for name in %r), sep=",")
"""
DIRECT = """
    import pvm

    if parent := pvm.parent():
        while pvm.recv(parent).obj:
            parent.send(len(pvm.lib.getfds()))
    else:
        pvm.lib.setopt(pvm.lib.PvmRoute, pvm.lib.PvmRouteDirect)
        task, = pvm.spawn(__file__, where=%r)
        assert any(task.send(1) or pvm.recv(task).obj > 1 for _ in range(3000)), "no direct route"
        task.send(0)
"""


@pytest.fixture(autouse=True)
def project(vm):
    del vm.env["PVM_DPATH"]
    vm.ordinary += [".*copied pvmd", ".*were sent too", ".*that came with PVM"]
    readme = (vm.build.source / "README.md").read_text()
    vm.write("sum.c", re.search(r"(?s)/\* sum.c.*?\n}", readme)[0])
    vm.sh(f"cc sum.c -o sum -I{vm.build.source}/include -L{vm.build.lib} -lgpvm3 -lpvm3")


def conda(vm, package):
    folder = pathlib.Path(pvmtest.setting("CONDA", "") or environment.folder_in(vm.build.folder))
    if environment.missing(folder, [package]):
        pytest.skip(f"{package} of conda-forge is not installed")
    return folder


def run_c(vm, names):
    there = f"-S {','.join(names)} --no-local"
    vm.sh(f"pvm run {there} -k echo seed {{}} ::: 1 2 3", "seed 1\nseed 2\nseed 3\n")
    vm.sh(f"pvm -np 4 {there} ./sum", "4 processes, sum 10\n")
    vm.write("plain.c", 'int puts(const char *); int main(void) { puts("ran"); }')
    vm.sh("cc plain.c -o plain")
    for command in "./plain", "'./plain && true'":
        vm.sh(f"pvm run {there} {command} ::: 1", "ran\n")


def run_python(vm, names):
    python = conda(vm, "python") / "bin/python"
    vm.python(DIRECT % names[0], interpreter=python)
    return vm.python(POOL % (names, names), interpreter=python).out


def test_all_ways_reach_bare_debians(vm, hosts):
    releases = [11, random.Random(sites.SEED).choice([13, 12])]
    names = [f"debian{release}" for release in releases]
    for name, release in zip(names, releases):
        traits = [trait for trait in sites.drawn(name) if trait is not sites.site_software]
        systems.debian(sites.make(hosts, name, traits), release)
    vm.write("norm.f90", FORTRAN)
    if vm.sh("gfortran -fopenmp norm.f90 -o norm -lblas", status=None).status:
        pytest.skip("gfortran or libblas-dev is not installed")
    vm.start().sh(f"pvm add {' '.join(names)}")
    run_c(vm, names)
    vm.sh(f"pvm run --nonall -S {','.join(names)} ./norm", 2 * vm.sh("./norm").out,
          err="libgfortran")
    vm.write("job", "#!/bin/sh\n./other")
    vm.sh("gfortran -O -fopenmp norm.f90 -o other -lblas")
    for name in names:
        vm.sh(f"pvm run -S {name} --no-local ./job ::: 1", vm.sh("./other").out)
    vm.sh(f"pvm -np 1 -S {names[0]} --no-local --copy-folder ./job", vm.sh("./other").out)
    assert run_python(vm, names).startswith("glibc 2.31,")


@pytest.mark.parametrize("release", [11, 13])
def test_bare_debians_use_her_software(vm, hosts, release):
    """They lack Python, and have a program that she lacks."""
    host = hosts.make("bare")
    host.allow_fuse()
    own = host.tmp.parent / "bin"
    vm.sh(f"mkdir {own} && cp {systems.ROOTS}/base-bullseye/usr/bin/tac {own}/own || true")
    systems.debian(host, release)
    host.as_root(f"mount --bind {own} /usr/local/bin")
    vm.write("s.py", """
        import os, numpy
        from mpi4py import MPI
        total = MPI.COMM_WORLD.allreduce(int(numpy.ones((9, 9)).dot(numpy.ones(9)).sum()))
        if MPI.COMM_WORLD.rank == 0:
            print(total, os.confstr("CS_GNU_LIBC_VERSION"))
    """)
    if vm.sh("/usr/bin/python3 -c 'import mpi4py, numpy'", status=None).status:
        pytest.skip("python3-mpi4py is not installed")
    expected = vm.sh("pvm mpirun --host localhost:3 -n 3 /usr/bin/python3 s.py").out
    vm.sh("pvm mpirun --host bare:2,localhost -n 3 /usr/bin/python3 s.py", expected)
    vm.write("t.py", "import numpy, os\nos.system(f'seq {numpy.int8(2)} | own')\n")
    vm.sh("pvm run -S bare --no-local --once /usr/bin/python3 t.py", "2\n1\n")


@pytest.mark.faults
def test_a_team_recovers_on_an_old_host(vm, hosts):
    systems.debian(hosts.make("old"), 11)
    vm.write("team.c", TEAM)
    vm.sh(f"cc team.c -o team -I{vm.build.source}/include -L{vm.build.lib} -lgpvm3 -lpvm3")
    vm.sh("pvm -np 3 -S old --no-local ./team", "45\n" * 3, err="has recovered")


def test_a_host_with_glibc_2_17(vm, hosts):
    libc, = conda(vm, "sysroot_linux-64").glob("*/sysroot/lib64")
    systems.busybox(hosts.make("old"), libc.glob("*.so.?"))
    vm.start().sh("pvm add old")
    run_c(vm, ["old"])
    assert run_python(vm, ["old"]) == "glibc 2.17\n"


def test_a_host_with_musl_alone(vm, hosts):
    if not (loader := next(pathlib.Path("/lib").glob("ld-musl-*"), None)):
        pytest.skip("musl is not installed")
    systems.busybox(hosts.make("alpine"), [loader])
    run_c(vm, ["alpine"])
    vm.write("tool.c", """
        #include <unistd.h>
        int main(int argc, char **argv) { return execvp(argv[1], argv + 1); }
    """)
    if vm.sh("musl-gcc tool.c -o tool", status=None).status:
        pytest.skip("musl-tools is not installed")
    vm.sh("pvm run -S alpine --no-local ./tool ::: ./plain", "ran\n")
