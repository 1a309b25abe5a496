/* SPDX-License-Identifier: BSD-3-Clause */
/* Fortran's common blocks, strings and statuses, and the calls that only adapt those of C. */
#include "abi/fortran.h"

#include "calls/api.h"
#include "runtime/error.h"

/* The linker warns if a definition is less aligned than gfortran's common block. */
#define COMMON_BLOCK __attribute__((aligned(32)))
COMMON_BLOCK MPI_Fint mpi_fortran_bottom_, mpi_fortran_in_place_, mpi_fortran_unweighted_,
    mpi_fortran_weights_empty_, mpi_fortran_errcodes_ignore_,
    mpi_fortran_status_ignore_[FORTRAN_STATUS_SIZE],
    mpi_fortran_statuses_ignore_[FORTRAN_STATUS_SIZE];
COMMON_BLOCK char mpi_fortran_argv_null_, mpi_fortran_argvs_null_;

MPI_Fint *MPI_F_STATUS_IGNORE = mpi_fortran_status_ignore_;
MPI_Fint *MPI_F_STATUSES_IGNORE = mpi_fortran_statuses_ignore_;
EXPORTED void *MPI_F08_STATUS_IGNORE = mpi_fortran_status_ignore_;
EXPORTED void *MPI_F08_STATUSES_IGNORE = mpi_fortran_statuses_ignore_;

int fortran_read_string(const char *string, int length, char **text)
{
    while (length > 0 && string[length - 1] == ' ')
        length--;
    for (; length > 0 && string[0] == ' '; length--)
        string++;
    *text = strndup(string, (size_t)length);
    return *text ? MPI_SUCCESS : FAIL_NO_MEMORY();
}

void fortran_write_string(char *string, int length, const char *text)
{
    memset(string, ' ', (size_t)length);
    memcpy(string, text, strnlen(text, (size_t)length));
}

int api_status_c2f(const MPI_Status *c_status, MPI_Fint *f_status)
{
    if (fortran_ignores(f_status))
        return entry_invalid(MPI_ERR_ARG, "f_status");
    fortran_copy_statuses(f_status, c_status, 1);
    return MPI_SUCCESS;
}

int api_status_f2c(const MPI_Fint f_status[], MPI_Status *c_status)
{
    if (!f_status || fortran_ignores(f_status))
        return entry_invalid(MPI_ERR_ARG, "f_status");
    fortran_copy_statuses(c_status, f_status, 1);
    return MPI_SUCCESS;
}

int api_fortran_init(void)
{
    return api_init(NULL, NULL);
}

int api_fortran_init_thread(int required, int *provided)
{
    return api_init_thread(NULL, NULL, required, provided);
}

/* Fortran cannot receive the address. */
int api_fortran_buffer_detach(void *buffer, int *size)
{
    void *address;
    return api_buffer_detach(&address, size);
}
