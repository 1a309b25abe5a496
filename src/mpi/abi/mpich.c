/* SPDX-License-Identifier: BSD-3-Clause */
/* The variables and small functions that only the binary interface of MPICH has. */
#include "abi/mpich_blocks.h"

#include "datatype/derive.h"

#include <stdio.h>

__attribute__((constructor)) static void choose_bounds(void)
{
    derive_follows_mpich = true;
}

#define NAMED(symbol) __asm__(symbol) EXPORTED

/* Our mpi.h has macros of these names. */
int *unweighted NAMED("MPI_UNWEIGHTED") = MPI_UNWEIGHTED;
int *weights_empty NAMED("MPI_WEIGHTS_EMPTY") = MPI_WEIGHTS_EMPTY;
/* NOLINTNEXTLINE(performance-no-int-to-ptr): the handle is a number */
MPI_T_pvar_handle all_handles NAMED("MPI_T_PVAR_ALL_HANDLES") = MPI_T_PVAR_ALL_HANDLES;

/* ---- Fortran's special arguments ---- */

#define OF_F08(name) NAMED("__mpi_f08_link_constants_MOD_mpi_" name)

EXPORTED alignas(32) MPI_Fint MPIR_F08_MPI_BOTTOM, MPIR_F08_MPI_IN_PLACE;
EXPORTED alignas(32) MPI_F08_status MPIR_F08_MPI_STATUS_IGNORE_OBJ,
    MPIR_F08_MPI_STATUSES_IGNORE_OBJ;
MPI_Fint f08_unweighted OF_F08("unweighted");
MPI_Fint f08_weights_empty OF_F08("weights_empty");
MPI_Fint f08_errcodes_ignore OF_F08("errcodes_ignore");
char f08_argv_null OF_F08("argv_null");
char f08_argvs_null OF_F08("argvs_null");

MPI_Fint *MPI_F_STATUS_IGNORE, *MPI_F_STATUSES_IGNORE;
MPI_F08_status *MPI_F08_STATUS_IGNORE = &MPIR_F08_MPI_STATUS_IGNORE_OBJ;
MPI_F08_status *MPI_F08_STATUSES_IGNORE = &MPIR_F08_MPI_STATUSES_IGNORE_OBJ;

static const void *const in_f08[FORTRAN_SPECIALS] = {
    [FORTRAN_BOTTOM] = &MPIR_F08_MPI_BOTTOM,
    [FORTRAN_IN_PLACE] = &MPIR_F08_MPI_IN_PLACE,
    [FORTRAN_STATUS_IGNORE] = &MPIR_F08_MPI_STATUS_IGNORE_OBJ,
    [FORTRAN_STATUSES_IGNORE] = &MPIR_F08_MPI_STATUSES_IGNORE_OBJ,
    [FORTRAN_UNWEIGHTED] = &f08_unweighted,
    [FORTRAN_WEIGHTS_EMPTY] = &f08_weights_empty,
    [FORTRAN_ERRCODES_IGNORE] = &f08_errcodes_ignore,
    [FORTRAN_ARGV_NULL] = &f08_argv_null,
    [FORTRAN_ARGVS_NULL] = &f08_argvs_null,
};
static const void *in_blocks[FORTRAN_SPECIALS];

void pvm_mpi_use_blocks(void *const addresses[FORTRAN_SPECIALS])
{
    for (int special = 0; special < FORTRAN_SPECIALS; special++)
        in_blocks[special] = addresses[special];
    MPI_F_STATUS_IGNORE = addresses[FORTRAN_STATUS_IGNORE];
    MPI_F_STATUSES_IGNORE = addresses[FORTRAN_STATUSES_IGNORE];
}

bool fortran_is(const void *address, enum fortran_special special)
{
    return address && (address == in_blocks[special] || address == in_f08[special]);
}

/* ---- functions ---- */

/* The predefined callback that copies any attribute in C. The other two are NULL. */
static int duplicate(int owner, int keyval, void *state, void *in, void *out, int *flag)
{
    *(void **)out = in;
    *flag = true;
    return MPI_SUCCESS;
}
ALIAS(duplicate, "MPIR_Dup_fn");

static MPI_Aint add(MPI_Aint base, MPI_Aint displacement)
{
    return MPI_Aint_add(base, displacement);
}
C_NAMES(add, "MPI_Aint_add");

static MPI_Aint subtract(MPI_Aint first, MPI_Aint second)
{
    return MPI_Aint_diff(first, second);
}
C_NAMES(subtract, "MPI_Aint_diff");

/* The only session of MPI 4 is the null handle. */
static int convert_session(int session)
{
    return session;
}
C_NAMES(convert_session, "MPI_Session_c2f");
C_NAMES(convert_session, "MPI_Session_f2c");
C_NAMES(convert_session, "MPI_Session_toint");
C_NAMES(convert_session, "MPI_Session_fromint");

/* mpi4py asks this to choose its extension. The answer means that this is not the ABI of MPI 5. */
static int get_abi_version(int *major, int *minor)
{
    *major = *minor = -1;
    return MPI_SUCCESS;
}
C_NAMES(get_abi_version, "MPI_Abi_get_version");

static int query_gpu(int kind, int *is_supported)
{
    *is_supported = false;
    return MPI_SUCCESS;
}
C_NAMES(query_gpu, "MPIX_GPU_query_support");

/* A tool registers before main(), and lets its program run alone if that fails. The usual builds of
 * MPICH lack QMPI too, and also return an error. */
static int refuse_qmpi(void)
{
    fputs("pvm: PVM does not support QMPI, so a tool that uses it stays off. Use a tool for the "
          "PMPI_ names, or run this program with an MPICH that has QMPI\n",
          stderr);
    return MPI_ERR_UNSUPPORTED_OPERATION;
}
ALIAS(refuse_qmpi, "QMPI_Register_tool_name");
ALIAS(refuse_qmpi, "QMPI_Register_tool_storage");
ALIAS(refuse_qmpi, "QMPI_Register_function");
ALIAS(refuse_qmpi, "QMPI_Get_function");
ALIAS(refuse_qmpi, "QMPI_Get_tool_storage");
ALIAS(refuse_qmpi, "QMPI_Get_calling_address");
