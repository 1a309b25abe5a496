/* SPDX-License-Identifier: BSD-3-Clause */
/* libmpifort, which has nothing but the common blocks. */
#include "abi/mpich_blocks.h"

/* The linker warns if a definition is less aligned than gfortran's. */
#define COMMON_BLOCK EXPORTED alignas(32)

COMMON_BLOCK struct {
    MPI_Fint bottom, in_place;
    MPI_Status status_ignore;
} mpipriv1_;
COMMON_BLOCK struct {
    MPI_Status statuses_ignore;
    MPI_Fint errcodes_ignore;
} mpipriv2_;
COMMON_BLOCK struct {
    char argvs_null, argv_null;
} mpiprivc_;
COMMON_BLOCK MPI_Fint mpifcmb5_, mpifcmb9_;

__attribute__((constructor)) static void announce_blocks(void)
{
    pvm_mpi_use_blocks((void *[FORTRAN_SPECIALS]){
        [FORTRAN_BOTTOM] = &mpipriv1_.bottom,
        [FORTRAN_IN_PLACE] = &mpipriv1_.in_place,
        [FORTRAN_STATUS_IGNORE] = &mpipriv1_.status_ignore,
        [FORTRAN_STATUSES_IGNORE] = &mpipriv2_.statuses_ignore,
        [FORTRAN_UNWEIGHTED] = &mpifcmb5_,
        [FORTRAN_WEIGHTS_EMPTY] = &mpifcmb9_,
        [FORTRAN_ERRCODES_IGNORE] = &mpipriv2_.errcodes_ignore,
        [FORTRAN_ARGV_NULL] = &mpiprivc_.argv_null,
        [FORTRAN_ARGVS_NULL] = &mpiprivc_.argvs_null,
    });
}
