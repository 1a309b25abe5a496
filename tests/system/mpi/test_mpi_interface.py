# SPDX-License-Identifier: BSD-3-Clause
"""The library has the symbols, sizes, constants and prototypes of the installed Open MPI."""
import re

import pytest

from mpi_tools import copy_sources, library_of, need, open_mpi_library, symbols_of

pytestmark = pytest.mark.newer

# MPI 3 has removed these, so Open MPI's header hides them from C.
REMOVED = r"MPI_(LB|UB|COMBINER_\w+_INTEGER|Address|Errhandler_(create|get|set)|" \
          r"Type_(extent|hindexed|hvector|lb|struct|ub))"
NOT_IN_C = r"MPI_(INTEGER16|REAL2)"  # optional datatypes, which only Open MPI's mpif.h has
# Open MPI 4 lacks these.
MPI_4 = r"MPI_(\w+_[cC]|F08_status|ERRORS_ABORT|(?!\w*[sS]end_|Recv_)\w+_init)\b"
# Open MPI's internals, and the Fortran bindings of its extensions.
PRIVATE = r"(?i)p?(mpix_.*(_|_f|_f08)|mpi[rou]\w*|mpiext\w*|mpi_conversion_fn_null_f)"


@pytest.fixture
def ours(build):
    return library_of(build)


@pytest.fixture
def theirs(vm):
    return open_mpi_library(vm)


def test_every_public_symbol_exists_with_its_size(vm, ours, theirs):
    found = symbols_of(vm, ours / "libmpi.so.40")
    wanted = symbols_of(vm, theirs / "libmpi.so", theirs / "libmpi_mpifh.so",
                        theirs / "libmpi_usempi_ignore_tkr.so")
    public = {name for name in wanted
              if re.match(r"P?MPIX?_|p?mpi_|OMPI_C_", name) and not re.fullmatch(PRIVATE, name) and
              not re.fullmatch(r"P?MPIX_[A-Z_]+", name)}
    handles = {name for name, size in wanted.items() if size >= 256 and re.fullmatch(
        r"ompi_(mpi_\w+|(request|message)_(null|no_proc))", name)}
    assert len(public) > 5000 and len(handles) > 90
    assert not (public | handles) - set(found)
    assert {name: found[name] for name in handles} == {name: wanted[name] for name in handles}


def test_only_the_interface_is_exported(vm, ours):
    names = symbols_of(vm, *ours.glob("libmpi.so.40"))
    assert [name for name in names if not re.match(r"(?i)([op]|po|__)?mpix?_", name)] == [
        "pvm_mpi_refuse_fatally"]


def test_only_the_header_leads_to_the_large_call_that_mpi4py_imitates(vm, ours):
    assert "MPI_Type_contiguous_c" not in symbols_of(vm, ours / "libmpi.so.40")
    vm.write("large.c", """
        #include <mpi.h>
        int main(void)
        {
            MPI_Datatype type;
            MPI_Count size;
            MPI_Init(0, 0);
            MPI_Type_contiguous_c(5000000000, MPI_BYTE, &type);
            PMPI_Type_contiguous_c(2, type, &type);
            MPI_Type_size_c(type, &size);
            return MPI_Finalize() || size != 10000000000;
        }
    """)
    vm.sh(f"{ours}/bin/mpicc large.c && ./a.out", err="")


def test_the_symbols_of_mpi_f08_exist(vm, ours, theirs):
    found = symbols_of(vm, ours / "libmpi.so.40", ours / "libmpi_usempif08.so.40")
    wanted = {name for name in symbols_of(vm, theirs / "libmpi_usempif08.so")
              if re.match(r"p?mpi_|ompi_f08_|__mpi_f08_", name)}
    assert len(wanted) > 1000 and not wanted - set(found)


def test_each_library_that_a_program_may_need_leads_to_libmpi(vm, ours):
    for name in ["cxx"] + [name + compiler for name in ("mpifh", "usempi_ignore_tkr", "usempif08")
                           for compiler in ("", "-gfortran")]:
        needs = vm.sh(f"env -u LD_LIBRARY_PATH ldd {ours}/libmpi_{name}.so.40").out
        assert "not found" not in needs and "libgfortran" not in needs and "libstdc++" not in needs
        assert re.search(r"libmpi\.so\.40 => " + re.escape(str(ours)), needs)
    assert not symbols_of(vm, *(ours / f"stubs/libopen-{name}.so.40" for name in ("pal", "rte")))


def test_the_constants_of_c_are_equal(vm, ours, theirs):
    names = [name for name in re.findall(r"(?m)^#define (MPI_[A-Z0-9_]+) ",
                                         (ours / "include/mpi.h").read_text())
             if not re.fullmatch(f"{REMOVED}|{NOT_IN_C}|{MPI_4}", name)]
    numbers = [*names, *(f"sizeof(MPI_{name})" for name in ("Status", "Aint", "Offset", "Count")),
               *(f"offsetof(MPI_Status, MPI_{name})" for name in ("SOURCE", "TAG", "ERROR"))]
    vm.write("constants.c", """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <mpi.h>
        #include <stddef.h>
        #include <stdio.h>
        static void show(const char *name, long value)
        {
            Dl_info found;
            if (dladdr((void *)value, &found)) printf("%%s %%s\\n", name, found.dli_sname);
            else printf("%%s %%ld\\n", name, value);
        }
        int main(void) { %s }
    """ % " ".join(f'show("{number}", (long){number});' for number in numbers))
    wanted, found = (vm.sh(f"{mpicc} -w -fPIC constants.c && ./a.out").out.splitlines()
                     for mpicc in ("mpicc.openmpi", ours / "bin/mpicc"))
    assert len(found) > 300 and found == wanted


def test_the_constants_of_fortran_are_equal(vm, ours, theirs):
    need("gfortran")
    names = re.findall(r"parameter \((\w+)=", (ours / "include/mpif.h").read_text())
    names = [name for name in names if not re.fullmatch(MPI_4, name)]
    vm.write("constants.f90", "\n".join(
        ["include 'mpif.h'", *(f"print *, '{name}', {name}" for name in names), "end"]))
    wanted, found = (vm.sh(f"{mpifort} constants.f90 && ./a.out").out.split()
                     for mpifort in ("mpifort.openmpi", ours / "bin/mpifort"))
    assert len(names) > 250 and found == wanted


def test_the_prototypes_agree(vm, ours, theirs):
    """The compiler refuses a second declaration of another type."""
    prototypes = [line for line in re.findall(r"(?m)^\w+ MPI_\w+\(.*;$",
                                              (ours / "include/mpi.h").read_text())
                  if not re.search(rf" {REMOVED}\(|{MPI_4}", line)]
    vm.write("again.c", "\n".join(["#include <mpi.h>", *prototypes]))
    assert len(prototypes) > 400
    vm.sh("mpicc.openmpi -w -fsyntax-only again.c")


@pytest.mark.parametrize("compiler", ["mpicc -std=c89", "mpicxx -std=c++98 -Wold-style-cast -xc++"])
def test_the_header_suits_strict_and_old_compilers(vm, ours, compiler):
    need("c++")
    vm.write("strict.c", """
        #include <mpi.h>
        static MPI_Datatype types[] = {MPI_INT, MPI_DATATYPE_NULL};
        int main(void)
        {
            int zero = 0;
            MPI_Comm comm;
            MPI_Dist_graph_create_adjacent(MPI_COMM_SELF, 0, &zero, MPI_UNWEIGHTED, 0, &zero,
                                           MPI_WEIGHTS_EMPTY, MPI_INFO_NULL, 0, &comm);
            return MPI_Recv(MPI_BOTTOM, 1, types[0], 0, 0, comm, MPI_STATUS_IGNORE);
        }
    """)
    vm.sh(f"{ours}/bin/{compiler} -O2 -Wall -Wextra -pedantic -Werror -c strict.c", err="")


def test_a_program_built_with_open_mpi_runs(vm, ours, theirs):
    """Without position-independent code, the executable has copies of the predefined handles."""
    copy_sources(vm, "bookkeeping.c")
    vm.sh("mpicc.openmpi -w -fno-pie -no-pie -include stdint.h -o bookkeeping bookkeeping.c")
    for part in "attributes", "handlers", "handles", "environment":
        vm.sh(f"LD_LIBRARY_PATH={ours} ./bookkeeping {part}", err="")


def test_a_cxx_program_built_with_open_mpi_binds_all_its_symbols(vm, ours, theirs):
    need("c++")
    vm.write("plain.cpp", """
        #include <mpi.h>
        int main() { return MPI_Init(0, 0) + MPI_Barrier(MPI_COMM_WORLD) + MPI_Finalize(); }
    """)
    vm.sh(f"mpicxx.openmpi -w plain.cpp && LD_BIND_NOW=1 LD_LIBRARY_PATH={ours} ./a.out", err="")
