/* SPDX-License-Identifier: BSD-3-Clause */
/* The variables and small functions that only the binary interface of Open MPI has. */
#include "abi/fortran.h"

/* Fortran's special arguments are common blocks. An executable has its own, in its compiler's
 * spelling, and they take the place of these. The linker warns if a definition is less aligned than
 * gfortran's. */
#define COMMON_BLOCK(name, NAME, bytes)                                                            \
    EXPORTED _Alignas(32) char mpi_fortran_##name[bytes], mpi_fortran_##name##_[bytes],            \
        mpi_fortran_##name##__[bytes], MPI_FORTRAN_##NAME[bytes]
#define SPELLINGS(name, NAME)                                                                      \
    [FORTRAN_##NAME] = {mpi_fortran_##name##_, mpi_fortran_##name, mpi_fortran_##name##__,         \
                        MPI_FORTRAN_##NAME}

COMMON_BLOCK(bottom, BOTTOM, sizeof(MPI_Fint));
COMMON_BLOCK(in_place, IN_PLACE, sizeof(MPI_Fint));
COMMON_BLOCK(status_ignore, STATUS_IGNORE, sizeof(MPI_Status));
COMMON_BLOCK(statuses_ignore, STATUSES_IGNORE, sizeof(MPI_Status));
COMMON_BLOCK(unweighted, UNWEIGHTED, sizeof(MPI_Fint));
COMMON_BLOCK(weights_empty, WEIGHTS_EMPTY, sizeof(MPI_Fint));
COMMON_BLOCK(errcodes_ignore, ERRCODES_IGNORE, sizeof(MPI_Fint));
COMMON_BLOCK(argv_null, ARGV_NULL, 1);
COMMON_BLOCK(argvs_null, ARGVS_NULL, 1);

static const void *const blocks[FORTRAN_SPECIALS][4] = {
    SPELLINGS(bottom, BOTTOM),
    SPELLINGS(in_place, IN_PLACE),
    SPELLINGS(status_ignore, STATUS_IGNORE),
    SPELLINGS(statuses_ignore, STATUSES_IGNORE),
    SPELLINGS(unweighted, UNWEIGHTED),
    SPELLINGS(weights_empty, WEIGHTS_EMPTY),
    SPELLINGS(errcodes_ignore, ERRCODES_IGNORE),
    SPELLINGS(argv_null, ARGV_NULL),
    SPELLINGS(argvs_null, ARGVS_NULL),
};

MPI_Fint *MPI_F_STATUS_IGNORE = (void *)mpi_fortran_status_ignore_;
MPI_Fint *MPI_F_STATUSES_IGNORE = (void *)mpi_fortran_statuses_ignore_;
MPI_F08_status *MPI_F08_STATUS_IGNORE = (void *)mpi_fortran_status_ignore_;
MPI_F08_status *MPI_F08_STATUSES_IGNORE = (void *)mpi_fortran_statuses_ignore_;

bool fortran_is(const void *address, enum fortran_special special)
{
    const void *const *spellings = blocks[special];
    return address == spellings[0] || address == spellings[1] || address == spellings[2] ||
           address == spellings[3];
}

/* The predefined callbacks for attributes in C. */
#define C_CALLBACKS(prefix, type)                                                                  \
    int OMPI_C_##prefix##_NULL_COPY_FN(type owner, int keyval, void *state, void *in, void *out,   \
                                       int *flag)                                                  \
    {                                                                                              \
        *flag = false;                                                                             \
        return MPI_SUCCESS;                                                                        \
    }                                                                                              \
    int OMPI_C_##prefix##_DUP_FN(type owner, int keyval, void *state, void *in, void *out,         \
                                 int *flag)                                                        \
    {                                                                                              \
        *(void **)out = in;                                                                        \
        *flag = true;                                                                              \
        return MPI_SUCCESS;                                                                        \
    }                                                                                              \
    int OMPI_C_##prefix##_NULL_DELETE_FN(type owner, int keyval, void *value, void *state)         \
    {                                                                                              \
        return MPI_SUCCESS;                                                                        \
    }

C_CALLBACKS(MPI, MPI_Comm)
C_CALLBACKS(MPI_COMM, MPI_Comm)
C_CALLBACKS(MPI_TYPE, MPI_Datatype)
C_CALLBACKS(MPI_WIN, MPI_Win)

/* The only session of MPI 4 is the null handle. */
EXPORTED extern struct pvm_mpi_win ompi_mpi_instance_null;

static MPI_Fint session_c2f(void *session)
{
    return session == &ompi_mpi_instance_null ? 0 : -1;
}
C_NAMES(session_c2f, "MPI_Session_c2f");

static void *session_f2c(MPI_Fint session)
{
    return session == 0 ? &ompi_mpi_instance_null : NULL;
}
C_NAMES(session_f2c, "MPI_Session_f2c");
