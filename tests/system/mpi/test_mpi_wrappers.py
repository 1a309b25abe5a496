# SPDX-License-Identifier: BSD-3-Clause
"""`pvm mpicc` and its kin, by hand and from build systems, in an installation that was moved."""
import shlex
import sys

import pytest

from computers import SYSTEM_PATH
from mpi_tools import library_of, need

pytestmark = pytest.mark.newer

HELLO = """
    #include <mpi.h>
    #include <stdio.h>
    int main(void)
    {
        char version[MPI_MAX_LIBRARY_VERSION_STRING];
        int length, rank, size;
        MPI_Init(NULL, NULL);
        MPI_Comm_rank(MPI_COMM_WORLD, &rank);
        MPI_Comm_size(MPI_COMM_WORLD, &size);
        MPI_Get_library_version(version, &length);
        if (rank == 0) printf("%.3s %d\\n", version, size);
        return MPI_Finalize();
    }
"""
HELLO_F90 = """
    use mpi
    character(len=MPI_MAX_LIBRARY_VERSION_STRING) :: version
    call MPI_Get_library_version(version, length, ierr)
    print '(a)', version(1:3)
    end
"""
SETTING = 'export PATH="$(pvm mpicc --showme:bindir):$PATH"'


@pytest.fixture
def user(vm, prefix):
    library_of(vm.build)
    for name in "LD_LIBRARY_PATH", "PVM_DPATH", "PVM_PATH":
        del vm.env[name]
    vm.env["PATH"] = f"{prefix}/bin:{SYSTEM_PATH}"
    for name, text in ("hello.c", HELLO), ("hello.cpp", HELLO), ("hello.f90", HELLO_F90):
        vm.write(name, text)
    return vm


def test_nothing_shadows_the_mpi_of_the_system(user, prefix):
    found = {path.relative_to(prefix) for pattern in ("mpi*", "libmpi*", "libopen-*")
             for path in prefix.rglob(pattern)}
    assert {"mpicc", "mpi.h", "mpif.h", "libmpi.so.40"} <= {path.name for path in found}
    assert not [path for path in found if "/pvm3/mpi" not in str(path)]


@pytest.mark.parametrize("command, compiler, source, out", [
    ("mpicc", "cc", "hello.c", "PVM 1\n"), ("mpicxx", "c++", "hello.cpp", "PVM 1\n"),
    ("mpifort", "gfortran", "hello.f90", "PVM\n")])
def test_a_program_builds_in_two_steps_and_runs_by_itself(user, command, compiler, source, out):
    need(compiler)
    user.sh(f"pvm {command} -c {source} && pvm {command} hello.o && ./a.out", out=out, err="")


def test_the_compiler_gets_its_words_and_gives_its_status(user):
    user.write("compiler", '#!/bin/sh\nprintf "%s\\n" "$@"\nexit 3\n')
    line = "OMPI_CC='./compiler first' pvm mpicc "
    words = user.sh(line + "-c '-DA=b  c' '' '*' --json", status=3).out.splitlines()
    assert words[:1] + words[2:] == ["first", "-c", "-DA=b  c", "", "*", "--json"]
    assert "-lmpi" not in user.sh(line + "--version", status=3).out
    shown = shlex.split(user.sh(line + "--showme '-DA=\"b c\"' a.c").out)
    assert shown[:2] + shown[4:6] == ["./compiler", "first", '-DA="b c"', "a.c"]
    assert shown[-1] == "-lmpi"
    user.sh("OMPI_CC=absent pvm mpicc a.c", status=127, err="the compiler absent is missing")
    user.sh("pvm mpicc --showme:all", status=1, err="--showme:all is unknown")


def test_the_run_path_yields_to_the_library_path_with_any_linker(user):
    user.env["OMPI_CC"] = "cc -Wl,--disable-new-dtags"
    for line, tag in (("pvm mpicc hello.c", "RUNPATH"),
                      ("$OMPI_CC hello.c $(pvm mpicc -showme:compile; pvm mpicc -showme:link)",
                       "RUNPATH"), ("pvm mpicc hello.c -Wl,--disable-new-dtags", "RPATH")):
        user.sh(f"{line} && readelf -d a.out | grep -oE 'R(UN)?PATH' && ./a.out", f"{tag}\nPVM 1\n")


def test_one_setting_makes_cmake_build_and_test_with_pvm(user):
    need("cmake", "make", "gfortran")
    user.write("CMakeLists.txt", """
        cmake_minimum_required(VERSION 3.18)
        project(hello C Fortran)
        find_package(MPI 3.1 REQUIRED)
        add_executable(hello hello.c)
        target_link_libraries(hello MPI::MPI_C)
        add_executable(fortran hello.f90)
        target_link_libraries(fortran MPI::MPI_Fortran)
        file(WRITE test.sh "${MPIEXEC_EXECUTABLE} -n 2 --oversubscribe b/hello")
    """)
    user.sh(f"{SETTING}; cmake -B b && cmake --build b")
    user.sh("b/fortran && sh test.sh", out="PVM\nPVM 2\n")


def test_one_setting_gives_configure_and_make_the_usual_names(user):
    names = "mpicc mpicxx mpic++ mpifort mpif77 mpif90 mpiexec mpirun"
    paths = user.sh(f"{SETTING}; command -v {names}").out.splitlines()
    assert len(paths) == 8 and all("/pvm3/mpi/bin/" in path for path in paths)
    user.sh(f"{SETTING}; mpicc hello.c && ./a.out", out="PVM 1\n")


def test_the_files_of_a_wheel_build_programs_without_links_or_a_module(user, build):
    need("gfortran")
    user.write("unpack.py", f"""
        import pathlib, sys
        sys.path.insert(0, "{build.source}/python")
        import bundle
        bundle.copy_mpi(pathlib.Path("{library_of(build)}"), pathlib.Path("my env/lib/pvm3/mpi"))
    """)
    user.sh(f"{sys.executable} -B unpack.py && cd 'my env/lib' && "
            f"cp {build.lib}/libpvm3.so.3 . && rm pvm3/mpi/include/mpi.mod && find -type l", out="")
    user.sh("'my env/lib/pvm3/mpi/bin/mpifort' hello.f90 && ./a.out", out="PVM\n", err="")
