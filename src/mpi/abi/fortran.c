/* SPDX-License-Identifier: BSD-3-Clause */
/* Fortran's common blocks, strings and statuses, and the calls that only adapt those of C. */
#include "abi/fortran.h"

#include "calls/api.h"
#include "runtime/error.h"

/* Fortran's special arguments are common blocks, which are known by their addresses. An executable
 * has its own, in its compiler's spelling, and they take the place of these. The linker warns if a
 * definition is less aligned than gfortran's. */
#define COMMON_BLOCK(name, NAME, bytes)                                                            \
    EXPORTED _Alignas(32) char mpi_fortran_##name[bytes], mpi_fortran_##name##_[bytes],            \
        mpi_fortran_##name##__[bytes], MPI_FORTRAN_##NAME[bytes]
#define IS_BLOCK(address, name, NAME)                                                              \
    ((const char *)(address) == mpi_fortran_##name##_ ||                                           \
     (const char *)(address) == mpi_fortran_##name ||                                              \
     (const char *)(address) == mpi_fortran_##name##__ ||                                          \
     (const char *)(address) == MPI_FORTRAN_##NAME)

COMMON_BLOCK(bottom, BOTTOM, sizeof(MPI_Fint));
COMMON_BLOCK(in_place, IN_PLACE, sizeof(MPI_Fint));
COMMON_BLOCK(unweighted, UNWEIGHTED, sizeof(MPI_Fint));
COMMON_BLOCK(weights_empty, WEIGHTS_EMPTY, sizeof(MPI_Fint));
COMMON_BLOCK(errcodes_ignore, ERRCODES_IGNORE, sizeof(MPI_Fint));
COMMON_BLOCK(status_ignore, STATUS_IGNORE, sizeof(MPI_Status));
COMMON_BLOCK(statuses_ignore, STATUSES_IGNORE, sizeof(MPI_Status));
COMMON_BLOCK(argv_null, ARGV_NULL, 1);
COMMON_BLOCK(argvs_null, ARGVS_NULL, 1);

MPI_Fint *MPI_F_STATUS_IGNORE = (void *)mpi_fortran_status_ignore_;
MPI_Fint *MPI_F_STATUSES_IGNORE = (void *)mpi_fortran_statuses_ignore_;
MPI_F08_status *MPI_F08_STATUS_IGNORE = (void *)mpi_fortran_status_ignore_;
MPI_F08_status *MPI_F08_STATUSES_IGNORE = (void *)mpi_fortran_statuses_ignore_;

void *fortran_buffer(const void *buffer)
{
    if (IS_BLOCK(buffer, in_place, IN_PLACE))
        return MPI_IN_PLACE;
    return IS_BLOCK(buffer, bottom, BOTTOM) ? MPI_BOTTOM : (void *)buffer;
}

int *fortran_weight(const int *weights)
{
    if (IS_BLOCK(weights, unweighted, UNWEIGHTED))
        return MPI_UNWEIGHTED;
    return IS_BLOCK(weights, weights_empty, WEIGHTS_EMPTY) ? MPI_WEIGHTS_EMPTY : (int *)weights;
}

int *fortran_errcode(int *codes)
{
    return IS_BLOCK(codes, errcodes_ignore, ERRCODES_IGNORE) ? MPI_ERRCODES_IGNORE : codes;
}

bool fortran_lacks_arguments(const char *strings)
{
    return IS_BLOCK(strings, argv_null, ARGV_NULL) || IS_BLOCK(strings, argvs_null, ARGVS_NULL);
}

bool fortran_ignores(const MPI_Fint *status)
{
    return IS_BLOCK(status, status_ignore, STATUS_IGNORE) ||
           IS_BLOCK(status, statuses_ignore, STATUSES_IGNORE);
}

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
    if (!f_status || fortran_ignores(f_status))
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

int api_status_c2f08(const MPI_Status *c_status, MPI_F08_status f08_status[])
{
    return api_status_c2f(c_status, (MPI_Fint *)f08_status);
}

int api_status_f082c(const MPI_F08_status f08_status[], MPI_Status *c_status)
{
    return api_status_f2c((const MPI_Fint *)f08_status, c_status);
}

int api_status_f082f(const MPI_F08_status f08_status[], MPI_Fint f_status[])
{
    MPI_Status status;
    TRY(api_status_f082c(f08_status, &status));
    return api_status_c2f(&status, f_status);
}

int api_status_f2f08(const MPI_Fint f_status[], MPI_F08_status f08_status[])
{
    MPI_Status status;
    TRY(api_status_f2c(f_status, &status));
    return api_status_c2f08(&status, f08_status);
}

int api_fortran_init(void)
{
    return api_init(NULL, NULL);
}

int api_fortran_init_thread(int required, int *provided)
{
    return api_init_thread(NULL, NULL, required, provided);
}

/* Only mpi_f08 can receive the address. */
int api_fortran_buffer_detach(void *buffer, MPI_Count *size)
{
    void *address;
    return api_buffer_detach(&address, size);
}
