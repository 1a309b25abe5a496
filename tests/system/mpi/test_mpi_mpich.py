# SPDX-License-Identifier: BSD-3-Clause
"""Programs that were built with MPICH run unchanged, and print what they print under MPICH."""
import pathlib
import re

import pytest

import pvmtest
from mpi_tools import HERE, copy_sources, library_of, mpich_library, need, symbols_of
from mpirun_programs import LOADER, build_rank

pytestmark = pytest.mark.newer

CONSTANTS = HERE.parents[2] / "src/mpi/interface/mpich_constants.txt"
HOSTS = "", "-S local:2 --map-by node"
FORTRAN = "mpifort.mpich -O0 -w -ffree-line-length-none"
# Programs never import these, since MPICH's modules do not lead to them.
PRIVATE = (r"MPI_F_(ARGVS?_NULL|ERRCODES_IGNORE)|__mpi_f08_types_MOD_mpi_\w+_(c2f|f2c|assign_\w+)|"
           r"P?MPIX_[A-Z_]+|p?mpi(xr?|r?_delete_error)_\w+|P?MPI_\w+_FN(_NULL)?|"
           r"pmpi_\w+_fn(_null)?_*")
# Fortran spells a call in several ways. Only gfortran's spelling of a missing one is refused.
OTHER_SPELLING = r"P?MPI_[A-Z_]+|p?mpi_[a-z_]*([a-z]|__)"


@pytest.fixture(autouse=True)
def theirs(vm):
    library_of(vm.build)
    return mpich_library(vm)


def build(vm, name, options=""):
    copy_sources(vm, f"{name}.c")
    vm.sh(f"mpicc.mpich -w -pthread {options} {name}.c -o {name}")


def test_every_public_symbol_exists_with_its_size(vm, theirs):
    ours = library_of(vm.build)
    found = symbols_of(vm, ours / "libmpi.so.12", ours / "libmpifort.so.12")
    wanted = {name: size for name, size in
              symbols_of(vm, theirs / "libmpich.so", theirs / "libmpichfort.so").items()
              if re.match(r"[PQ]?MPIX?_|p?mpir?_|mpi(priv|fcmb)[^a]|MPIR_(F08|Dup)|"
                          r"__mpi_(f08|constants|sizeofs)", name)
              and not re.fullmatch(PRIVATE, name)}
    missing = {name for name in wanted if name not in found and not (
        re.fullmatch(OTHER_SPELLING, name) and name.lower().rstrip("_") + "_" in found)}
    assert len(wanted) > 5000 and not missing
    assert not {name for name, size in wanted.items() if found.get(name, size) != size}


def test_the_constants_are_those_of_mpich(vm):
    """MPICH 5 has added the names that the installed one lacks, and a number for INTEGER16."""
    entries = re.findall(r"(?m)(?:^| )([A-Z0-9_]+)(?:=| +)(-?\d\w*)", CONSTANTS.read_text())
    numbers = {name if name.startswith("MPIX") else "MPI_" + name: int(value, 0) % 2**32
               for name, value in entries if name not in ("VERSION", "SUBVERSION", "INTEGER16")}
    newer = {"MPI_REAL2", "MPI_COMPLEX4", "MPIX_BFLOAT16", "MPI_TYPECLASS_LOGICAL",
             *(f"MPI_LOGICAL{size}" for size in (1, 2, 4, 8, 16))}
    vm.write("constants.c", "#include <mpi.h>\n#include <stdio.h>\nint main(void) {\n" + "".join(
        f'printf("{name} %u\\n", (unsigned)(long){name});\n'
        for name in numbers if name not in newer) + "}")
    printed = vm.sh("mpicc.mpich -w constants.c && ./a.out").out.splitlines()
    assert len(printed) > 250
    assert printed == [f"{name} {value}" for name, value in numbers.items() if name not in newer]


@pytest.mark.parametrize("name, seeds", [("drawn", (2, 4)), ("datatypes", (100, 1000))])
def test_generated_programs_agree_with_mpich(vm, name, seeds):
    build(vm, name)
    command = f"-n 2 ./{name} 1 {pvmtest.size(*seeds)}"
    expected = vm.sh(f"mpiexec.mpich {command}").out
    assert len(set(expected.splitlines())) >= pvmtest.size(*seeds)
    # MPICH errs in this cyclic darray: it begins with item 87, whose data lie at 87 * 8 + 16.
    expected = expected.replace("251: size 64 bounds 0 1120 true 672 368",
                                "251: size 64 bounds 0 1120 true 712 328")
    vm.sh(f"pvm mpirun {command}", out=expected)


@pytest.mark.parametrize("name", ["drawn", "drawn_windows"])
def test_generated_programs_print_the_same_with_both_interfaces(vm, name):
    """Other tests compare these with Open MPI. MPICH 4.0.2 crashes in a reduction of the first, and
    differs in the second from MPICH 5 and Open MPI."""
    build(vm, name)
    words = f"1 {pvmtest.size(4, 20, 60)}"
    expected = vm.sh(f"pvm mpicc {name}.c && pvm mpirun -n 5 ./a.out {words}").out
    assert len(set(expected.splitlines())) > 20
    vm.sh(f"pvm mpirun {HOSTS[1]} -n 5 ./{name} {words}", out=expected)


def test_attributes_handlers_and_handles(vm):
    build(vm, "bookkeeping", "-include stdint.h")
    for part in "attributes", "handlers", "handles":
        vm.sh(f"LD_LIBRARY_PATH={library_of(vm.build)} ./bookkeeping {part}", err="")


def test_the_hints_and_errors_of_windows(vm):
    build(vm, "windows")
    vm.sh(f"LD_LIBRARY_PATH={library_of(vm.build)} ./windows hints errors", err="")


def test_large_counts_and_small_calls_pass_with_both(vm):
    build(vm, "large")
    for launcher in "mpiexec.mpich -n 2", "pvm mpirun -n 3":
        vm.sh(f"{launcher} ./large collectives datatypes exchanges tools", err="")


@pytest.mark.parametrize("source, options", [
    ("bindings.F90", "-DWITH_MODULE"), ("modern.F90", "-DWITH_CONVERSIONS"),
    pytest.param("bindings.F90", "-DWITH_MODULE -fno-pie -no-pie", marks=pytest.mark.full),
    pytest.param("modern.F90", "-fno-pie -no-pie", marks=pytest.mark.full)])
def test_every_kind_of_argument_in_fortran(vm, source, options):
    need("gfortran")
    copy_sources(vm, source)
    vm.sh(f"{FORTRAN} {options} {source}")
    vm.sh("LD_BIND_NOW=1 pvm mpirun -n 3 ./a.out", out="right\n", err="")


def test_mpi_f08_takes_sections_of_arrays(vm):
    need("gfortran")
    copy_sources(vm, "sections.F90")
    vm.sh(f"{FORTRAN} sections.F90")
    for where in HOSTS:
        vm.sh(f"pvm mpirun {where} -n 2 ./a.out", out="right\n", err="")


def test_fortran_that_is_loaded_after_mpi_has_its_special_arguments(vm):
    need("gfortran")
    vm.write("main.c", """
        #include <dlfcn.h>
        #include <mpi.h>
        int main(void)
        {
            MPI_Init(0, 0);
            ((void (*)(void))dlsym(dlopen("./sum.so", RTLD_NOW), "sum_"))();
            return MPI_Finalize();
        }
    """)
    vm.write("sum.f90", """
        subroutine sum()
        use mpi
        n = 2
        call MPI_Allreduce(MPI_IN_PLACE, n, 1, MPI_INTEGER, MPI_SUM, MPI_COMM_WORLD, ierr)
        if (n /= 4) error stop
        end
    """)
    vm.sh(f"mpicc.mpich main.c && {FORTRAN} -shared -fPIC sum.f90 -o sum.so")
    vm.sh("pvm mpirun -n 2 ./a.out && pvm mpirun -n 2 sh -c 'LD_LIBRARY_PATH= ./a.out'")


def test_no_run_path_or_search_path_leads_to_mpich(vm, theirs):
    """MPICH's own MPI_Init would fail in a rank."""
    need("c++")
    copy_sources(vm, "rank.c")
    vm.write("loader.c", LOADER)
    path = f"-Wl,--disable-new-dtags,-rpath,{theirs}"
    vm.sh(f"mpicxx.mpich -Wl,--no-as-needed {path} -xc++ rank.c -o program && "
          f"mpicc.mpich {path} -shared -fPIC rank.c -o module.so && cc -w loader.c -o loader -ldl")
    for command in "./program", "./loader ./module.so":
        vm.sh(f"pvm mpirun -n 2 {command}", out="size 2 sum 1\n")
        vm.sh(f"pvm mpirun -n 2 sh -c 'LD_LIBRARY_PATH={theirs} {command}'", out="size 2 sum 1\n")


def test_a_library_that_is_opened_by_a_link_keeps_its_interface(vm, theirs):
    vm.write("open.c", """
        #include <dlfcn.h>
        #include <stdio.h>
        int main(int argc, char **argv)
        {
            char text[8192];
            void *library = dlopen(argv[1], RTLD_NOW);
            ((int (*)(char *, int *))dlsym(library, "MPI_Get_library_version"))(text, &argc);
            printf("%.3s %d\\n", text, !!dlsym(library, "MPIR_Dup_fn"));
        }
    """)
    vm.sh(f"cc open.c -ldl && ln -s {theirs}/libmpich.so libmpi.so")
    for name in "./libmpi.so", "libmpich.so", "libmpi.so.12":
        vm.sh(f"pvm mpirun -n 1 ./a.out {name}", out="PVM 1\n")


@pytest.mark.faults
def test_a_host_without_mpich_gets_only_the_libraries_of_pvm(vm, hosts, theirs):
    north = hosts.make("north")
    library = (theirs / "libmpich.so").resolve()
    north.as_root(f"mount --bind /dev/null {library}")
    build(vm, "rank")
    vm.sh("pvm mpiexec -hosts north,localhost -n 3 ./rank", out="size 3 sum 3\n")
    sizes = [path.stat().st_size for path in pathlib.Path(north.home).rglob("*") if path.is_file()]
    assert library.stat().st_size not in sizes


def test_a_run_that_mixes_the_interfaces_is_refused(vm):
    build(vm, "rank", "-shared -fPIC")
    vm.sh("mv rank module.so && mpicc.mpich rank.c -o theirs")
    build_rank(vm)
    vm.sh("pvm mpirun -n 1 ./rank : -n 1 ./theirs", out="", status=1, err="for the same MPI")
    vm.write("loader.c", LOADER)
    vm.sh("pvm mpicc -w -Wl,--no-as-needed loader.c -o loader -ldl")
    vm.sh("pvm mpirun -n 1 ./loader ./module.so", out="", status=1, err="both Open MPI and MPICH")


def test_the_library_denies_having_the_abi_of_mpi_5(vm):
    ours = library_of(vm.build)
    vm.write("ask.c", "int MPI_Abi_get_version(int *, int *);\n"
             "int main(void) { int a, b; return MPI_Abi_get_version(&a, &b) || a != -1; }")
    vm.sh(f"cc ask.c {ours}/libmpi.so.12 -Wl,-rpath,{ours} && ./a.out", err="")


def test_a_program_with_a_tool_for_qmpi_runs_without_it_and_says_so(vm):
    ours = library_of(vm.build)
    vm.write("tool.c", """
        int QMPI_Register_tool_name(const char *, void *), MPI_Init(void *, void *), MPI_Finalize();
        int main(void)
        {
            return !QMPI_Register_tool_name("tool", 0) || MPI_Init(0, 0) || MPI_Finalize();
        }
    """)
    vm.sh(f"cc tool.c {ours}/libmpi.so.12 -Wl,-rpath,{ours} && ./a.out",
          err="PVM does not support QMPI")


@pytest.mark.parametrize("call, feature", [
    ("MPI_Session_init", "sessions"), ("MPI_Pready", "partitioned communication"),
    ("MPI_Buffer_flush", "the calls of MPI 4.1 and 5.0"),
    ("MPIX_Comm_revoke", "the extensions for fault tolerance")])
def test_a_missing_feature_is_named(vm, call, feature):
    ours = library_of(vm.build)
    vm.write("call.c", f"int MPI_Init(void *, void *), {call}(void);\n"
             f"int main(void) {{ return MPI_Init(0, 0) + {call}(); }}")
    vm.sh(f"cc call.c {ours}/libmpi.so.12 -Wl,-rpath,{ours} && ./a.out", status=44,
          err=f"{call} failed (MPI_ERR_UNSUPPORTED_OPERATION): PVM does not support {feature}")
