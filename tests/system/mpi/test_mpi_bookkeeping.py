# SPDX-License-Identifier: BSD-3-Clause
"""Attributes, info objects, error handlers, refusals and the profiling interface, in one rank."""
import pytest

from computers import VirtualMachine
from mpi_tools import copy_sources, library_of

MISTAKES = """
    #include <mpi.h>
    #include <string.h>
    int MPI_Session_init(void);
    int main(int argc, char **argv)
    {
        int number;
        MPI_Comm comm;
        if (!strcmp(argv[1], "early")) MPI_Comm_rank(MPI_COMM_WORLD, &number);
        MPI_Init(&argc, &argv);
        if (!strcmp(argv[1], "null")) MPI_Barrier(MPI_COMM_NULL);
        if (!strcmp(argv[1], "window")) MPI_Win_fence(0, MPI_WIN_NULL);
        if (!strcmp(argv[1], "join")) MPI_Comm_join(0, &comm);
        if (!strcmp(argv[1], "session")) MPI_Session_init();
        if (!strcmp(argv[1], "ignored")) {
            MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN);
            if (!MPI_Session_init() || !MPI_Session_init()) return 1;
        }
        if (!strcmp(argv[1], "abort")) {
            MPI_Errhandler handler;
            MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_ABORT);
            MPI_Comm_get_errhandler(MPI_COMM_WORLD, &handler);
            if (handler == MPI_ERRORS_ABORT && handler != MPI_ERRORS_ARE_FATAL)
                MPI_Send(&number, 1, MPI_INT, 9, 0, MPI_COMM_WORLD);
        }
        if (!strcmp(argv[1], "own")) {
            MPI_Add_error_class(&number);
            MPI_Add_error_string(number, "the mesh is folded");
            MPI_Comm_call_errhandler(MPI_COMM_WORLD, number);
        }
        MPI_Finalize();
        if (!strcmp(argv[1], "late")) MPI_Barrier(MPI_COMM_WORLD);
        return 0;
    }
"""


@pytest.fixture(scope="module")
def built(build):
    mpicc = library_of(build) / "bin/mpicc"
    with VirtualMachine(build) as vm:
        copy_sources(vm, "bookkeeping.c")
        vm.write("mistakes.c", MISTAKES)
        vm.sh(f"{mpicc} -o bookkeeping bookkeeping.c && {mpicc} -o mistakes mistakes.c", err="")
        yield vm


@pytest.mark.parametrize("part", ["attributes", "info", "handlers", "handles", "environment"])
def test_the_calls_keep_their_books(built, part):
    built.sh(f"./bookkeeping {part}", out="", err="")


@pytest.mark.parametrize("mistake, status, call, cause", [
    ("early", 16, "MPI_Comm_rank", "before MPI_Init"),
    ("late", 16, "MPI_Barrier", "after MPI_Finalize"),
    ("null", 5, "MPI_Barrier", "(MPI_ERR_COMM): the argument 'comm' is null"),
    ("window", 53, "MPI_Win_fence", "(MPI_ERR_WIN): the argument 'win' is null"),
    ("join", 52, "MPI_Comm_join", "Start it with `pvm mpirun -n 1`"),
    ("abort", 6, "MPI_Send", "(MPI_ERR_RANK)"),
    ("session", 52, "MPI_Session_init", "does not support sessions"),
    ("own", 16, "MPI_Comm_call_errhandler", "the mesh is folded")])
def test_a_fatal_error_names_its_call_and_cause(built, mistake, status, call, cause):
    assert cause in built.sh(f"./mistakes {mistake}", status=status, err=f"{call} failed").err


def test_the_first_refusal_is_printed_once_also_if_errors_return(built):
    [line] = built.sh("./mistakes ignored").err.splitlines()
    assert line.startswith("pvm: MPI_Session_init failed in rank 0: PVM does not support")
    assert "another MPI" in line
    assert len(built.sh("./mistakes session", status=52).err.splitlines()) == 1


def test_a_profiler_sees_the_calls_of_the_program_and_no_others(built):
    built.write("profiled.c", """
        #include <mpi.h>
        #include <stdio.h>
        int MPI_Comm_rank(MPI_Comm comm, int *rank)
        {
            puts("rank");
            return PMPI_Comm_rank(comm, rank);
        }
        int main(void)
        {
            int rank = -1;
            MPI_Init(NULL, NULL);
            MPI_Comm_rank(MPI_COMM_WORLD, &rank);
            MPI_Barrier(MPI_COMM_WORLD);
            return MPI_Finalize() + rank;
        }
    """)
    built.sh(f"{library_of(built.build)}/bin/mpicc profiled.c && ./a.out", out="rank\n")
