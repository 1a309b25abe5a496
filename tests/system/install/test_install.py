# SPDX-License-Identifier: BSD-3-Clause
"""An installation is complete: it starts a virtual machine, builds and runs programs in the ways of
docs/building.md, and has its manual pages."""
import json
import pathlib
import re
import shutil

import pytest

import pvmtest
from computers import SYSTEM_PATH
from elf_needs import elf_files, needs_of_the_compiler

pytestmark = [pytest.mark.newer, pytest.mark.generic]

FILES = ["bin/pvm", "bin/pvmd", "include/pvm3.h", "include/fpvm3.h", "include/pvm3.f90",
         "include/pvmall.h", "include/pvmcoll.h", "include/pvmstate.h", "include/pvmteam.h",
         "share/man/man1/pvm.1", "share/man/man3/pvm_mcast.3", "share/man/man3/pvmfsend.3",
         "share/man/man5/pvm_hostfile.5", "share/man/man8/pvmd.8",
         "share/man/man1/pvm-runs.1", "share/man/man1/pvm-web.1"]
LIBRARIES = ["lib%s.%s" % (name, kind) for name in ("pvm3", "gpvm3", "fpvm3")
             for kind in ("so", "so.3", "a")] + ["pkgconfig/pvm3.pc", "pkgconfig/fpvm3.pc"]
EXAMPLES = pvmtest.Build().source / "examples"
HOSTS_C = EXAMPLES / "hosts.c"


def option_of(build, name):
    options = json.loads((build.folder / "meson-info/intro-buildoptions.json").read_text())
    return next(o["value"] for o in options if o["name"] == name)


@pytest.fixture
def libraries(build, prefix):
    return prefix / option_of(build, "libdir")


@pytest.fixture
def user(vm, prefix, libraries):
    """`vm` with the installation in place of the build, and started by the installed console."""
    for name in "LD_LIBRARY_PATH", "PVM_DPATH", "PVM_PATH":
        del vm.env[name]
    vm.env.update(PATH=f"{prefix}/bin:{SYSTEM_PATH}", PKG_CONFIG_PATH=f"{libraries}/pkgconfig")
    assert "1 host" in vm.sh("pvm", text="conf\nquit\n").out
    yield vm
    vm.sh("pvm halt")
    vm.expect_nothing_left()


@pytest.fixture
def compiler(build):
    if not shutil.which("pkg-config") or build.is_sanitized():
        pytest.skip("pkg-config is not installed, or the library is sanitized")


@pytest.fixture
def arch(vm, prefix):
    if not option_of(vm.build, "classic"):
        pytest.skip("built with -Dclassic=false")
    return vm.sh(f"{prefix}/lib/pvmgetarch").out.strip()


def test_everything_is_there(prefix, libraries):
    paths = [prefix / name for name in FILES] + [libraries / name for name in LIBRARIES]
    assert not [path for path in paths if not path.exists()]


def test_nothing_needs_a_library_or_a_directory_of_the_compiler(vm, prefix):
    """Hosts get these files, and have no compiler."""
    if vm.build.is_sanitized():
        pytest.skip("the sanitizers are libraries of the compiler")
    files = elf_files(prefix)
    assert {"pvmd", "pvm", "libpvm3.so.3.4.6"} <= {path.name for path in files}
    assert not needs_of_the_compiler(files)


@pytest.mark.parametrize("option, need", [
    ("-Wl,--no-as-needed,-lgcc_s", "libgcc_s.so.1"), ("-Wl,-rpath,'$ORIGIN:/opt/cc'", "/opt/cc")])
def test_such_a_need_is_found(vm, option, need):
    vm.sh(f"echo 'int main(void) {{}}' | cc -xc - {option}")
    assert ("a.out", need) in needs_of_the_compiler(elf_files(vm.folder))


@pytest.mark.parametrize("command", [
    "cc -std=c89", "cc -std=c23", "c++ -std=c++98", "c++ -std=c++26",
    "gcc-12 -std=c89", "gcc-12 -std=c2x", "g++-12 -std=c++98", "g++-12 -std=c++23"])
def test_each_header_compiles_alone_in_the_oldest_and_the_newest_standard(vm, prefix, command):
    program = command.split()[0]
    if not shutil.which(program):
        pytest.skip(f"{program} is not installed")
    headers = [*prefix.glob("include/pvm*.h"), *prefix.glob("**/mpi/include/mpi.h")]
    assert {"pvm3.h", "pvmteam.h"} <= {header.name for header in headers}
    for header in headers:
        # The times in a trace have 64 bits, for which the oldest standards have no type.
        exception = '#pragma GCC diagnostic ignored "-Wlong-long"\n' * (header.name == "pvmtrc.h")
        vm.write(header.stem + ".c", f'{exception}#include "{header}"\nextern int own;\n')
    vm.sh(f"{command} -x {'c++' if '++' in program else 'c'} -I {prefix}/include -pedantic -Wall "
          "-Wextra -Werror -fsyntax-only *.c")


@pytest.mark.skipif(not shutil.which("zsh"), reason="zsh is not installed")
def test_zsh_finds_the_completion_by_the_line_of_the_manual_also_through_a_link(vm, prefix):
    line = re.search(r"(?m)^fpath.*", (prefix / "share/man/man1/pvm.1").read_text())[0]
    (vm.folder / "pvm").symlink_to(prefix / "bin/pvm")
    vm.write("complete", f"fpath=(); {line}; head -1 $^fpath/_pvm")
    vm.sh("PATH=$PWD:$PATH zsh -f complete", "#compdef pvm\n")


def test_no_two_names_differ_only_in_case(prefix):
    names = [str(path).lower() for path in prefix.rglob("*")]
    assert sorted(names) == sorted(set(names))


def test_modules_have_their_own_directory(build, libraries):
    modules = {path.name for path in build.lib.glob("pvm3/libpvm3?*.so")}
    assert modules and modules == {path.name for path in libraries.glob("pvm3/libpvm3?*.so")}
    assert not list(libraries.glob("libpvm3?*.so"))


def test_the_installed_console_starts_the_installed_daemon(user, prefix):
    daemon, = user.daemons().values()
    assert pvmtest.executable_of(daemon) == str((prefix / "bin/pvmd").resolve())


@pytest.mark.parametrize("is_static", [False, True], ids=["shared", "static"])
def test_a_program_is_compiled_with_pkg_config_and_runs(compiler, user, libraries, is_static):
    words = user.sh("pkg-config --cflags --libs pvm3").out.split()
    if is_static:
        words[words.index("-lpvm3")] = f"{libraries}/libpvm3.a"
    assert "1 hosts" in user.sh(f"${{CC-cc}} {HOSTS_C} {' '.join(words)} && ./a.out").out


@pytest.mark.parametrize("c_compiler", ["cc", "gcc-12"])
def test_the_mpi_wrappers_join_c_and_fortran_of_different_compilers(
        compiler, user, libraries, c_compiler):
    if not (libraries / "pvm3/mpi/include/mpi.mod").exists() or not shutil.which(c_compiler):
        pytest.skip(f"built without MPI or gfortran, or {c_compiler} is not installed")
    user.write("size.c", "#include <mpi.h>\n"
                         "void count_ranks_(int *n) { MPI_Comm_size(MPI_COMM_WORLD, n); }")
    user.write("main.f90", "use mpi; call MPI_Init(i); call count_ranks(n); print '(i0)', n\n"
                           "call MPI_Finalize(i); end\n")
    user.sh(f"OMPI_CC={c_compiler} pvm mpicc -c size.c && pvm mpifort main.f90 size.o && "
            "pvm mpirun --oversubscribe -np 2 ./a.out", "2\n2\n")


def test_a_fortran_program_is_compiled_and_runs(compiler, user, prefix):
    if not (prefix / "include/pvm3.mod").exists():
        pytest.skip("built without gfortran")
    user.sh(f"gfortran {EXAMPLES}/hello.f90 $(pkg-config --cflags --libs fpvm3) && ./a.out",
            "hello, world\n")


def test_a_binary_without_a_run_path_gets_the_library_by_ld_library_path(
        compiler, user, prefix, libraries):
    user.sh(f"cc {HOSTS_C} -I {prefix}/include -L {libraries} -lpvm3")
    assert "1 hosts" in user.sh(f"LD_LIBRARY_PATH={libraries} PVM_EXPORT=LD_LIBRARY_PATH "
                                "pvm spawn --follow $PWD/a.out").out


def test_the_classic_library_path_links_when_pvm_root_is_the_prefix(compiler, user, prefix, arch):
    user.sh(f"cc {HOSTS_C} -I {prefix}/include -L {prefix}/lib/{arch} -lgpvm3 -lpvm3")
    assert "1 hosts" in user.sh("./a.out").out


def test_the_programs_that_configure_scripts_look_for_are_in_their_old_places(user, prefix, arch):
    for name in "pvm", "pvmd", "pvmgs", arch + "/pvm", arch + "/pvmd3", arch + "/pvmgs":
        user.sh(f"{prefix}/lib/{name} --version && {prefix}/lib/pvm3/lib/{name} --version")
    user.sh(f"{prefix}/lib/pvm3/bin/{arch}/pvmgs && {prefix}/bin/pvmgs")


@pytest.mark.skipif(not shutil.which("cmake") or not shutil.which("c++"),
                    reason="cmake or c++ is not installed")
@pytest.mark.parametrize("is_old", [False, True], ids=["our project", "a user's old project"])
def test_cmake_finds_it_and_cpp_with_string_literals_compiles_with_werror(compiler, user, prefix,
                                                                          is_old):
    source = shutil.copytree(pathlib.Path(__file__).parent / "cmake", user.folder / "source")
    lines = source / "CMakeLists.txt"
    if is_old:
        lines.write_text(lines.read_text().replace("(VERSION 4.4)", "(VERSION 3.13)"))
    elif [*map(int, re.findall(r"\d+", user.sh("cmake --version").out)[:2])] < [4, 4]:
        pytest.skip("needs CMake 4.4")
    user.sh(f"cmake -S {source} -B . -DCMAKE_PREFIX_PATH={prefix} && cmake --build .")
    user.sh("./literals", "instance 0\n")


def test_without_pvm_root_the_daemon_finds_programs_in_its_own_lib_pvm3_bin(user, prefix, arch):
    if option_of(user.build, "pvm_root") != "lib/pvm3":
        pytest.skip("built with another -Dpvm_root")
    user.write(prefix / "lib/pvm3/bin" / arch / "worker", "#!/bin/sh\necho found\n")
    assert "found" in user.sh("pvm spawn --follow worker").out
