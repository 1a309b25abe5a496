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
POOL = """
    import multiprocessing, os, sys, pvm

    def libc_of_child():
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            return pool.apply(os.confstr, ["CS_GNU_LIBC_VERSION"])

    with pvm.Executor(2, hosts=%r) as ex:
        assert list(ex.map(lambda x: x ** 2, range(10))) == [x ** 2 for x in range(10)]
        print(*(ex.options(host=name).submit(libc_of_child).result() for name in %r), sep=",")
"""


@pytest.fixture(autouse=True)
def project(vm):
    del vm.env["PVM_DPATH"]
    vm.ordinary += [".*copied pvmd", ".*were sent too"]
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


def run_python(vm, names):
    return vm.python(POOL % (names, names), interpreter=conda(vm, "python") / "bin/python").out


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
    assert run_python(vm, names).startswith("glibc 2.31,")


def test_a_host_with_glibc_2_17(vm, hosts):
    libc, = conda(vm, "sysroot_linux-64").glob("*/sysroot/lib64")
    systems.busybox(hosts.make("old"), libc.glob("*.so.?"))
    run_c(vm, ["old"])
    assert run_python(vm, ["old"]) == "glibc 2.17\n"


def test_a_host_with_musl_alone(vm, hosts):
    if not (loader := next(pathlib.Path("/lib").glob("ld-musl-*"), None)):
        pytest.skip("musl is not installed")
    systems.busybox(hosts.make("alpine"), [loader])
    run_c(vm, ["alpine"])
