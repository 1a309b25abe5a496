/* SPDX-License-Identifier: BSD-3-Clause */
/* libmpi_cxx. Open MPI's header makes every C++ program import a few symbols of the C++ bindings,
 * which MPI 3 has removed, even if the program uses only the calls of C. */
#include "abi/fortran.h"

/* These functions cannot return an error. */
static void refuse(const char *function)
{
    pvm_mpi_refuse_fatally(function, "the C++ bindings");
}

static void construct_comm(void)
{
    refuse("MPI::Comm::Comm");
}
ALIAS(construct_comm, "_ZN3MPI4CommC1Ev");
ALIAS(construct_comm, "_ZN3MPI4CommC2Ev");

static void free_datatype(void)
{
    refuse("MPI::Datatype::Free");
}
ALIAS(free_datatype, "_ZN3MPI8Datatype4FreeEv");

static void free_window(void)
{
    refuse("MPI::Win::Free");
}
ALIAS(free_window, "_ZN3MPI3Win4FreeEv");

static void create_op(void)
{
    refuse("MPI::Op::Init");
}
ALIAS(create_op, "ompi_mpi_cxx_op_intercept");
ALIAS(create_op, "ompi_op_set_cxx_callback");
