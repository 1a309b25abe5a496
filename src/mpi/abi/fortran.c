/* SPDX-License-Identifier: BSD-3-Clause */
/* Fortran's special arguments, strings and statuses, and the calls that only adapt those of C. */
#include "abi/fortran.h"

#include "calls/api.h"
#include "runtime/error.h"

void *fortran_buffer(const void *buffer)
{
    if (fortran_is(buffer, FORTRAN_IN_PLACE))
        return MPI_IN_PLACE;
    return fortran_is(buffer, FORTRAN_BOTTOM) ? MPI_BOTTOM : (void *)buffer;
}

int *fortran_weight(const int *weights)
{
    if (fortran_is(weights, FORTRAN_UNWEIGHTED))
        return MPI_UNWEIGHTED;
    return fortran_is(weights, FORTRAN_WEIGHTS_EMPTY) ? MPI_WEIGHTS_EMPTY : (int *)weights;
}

int *fortran_errcode(int *codes)
{
    return fortran_is(codes, FORTRAN_ERRCODES_IGNORE) ? MPI_ERRCODES_IGNORE : codes;
}

bool fortran_lacks_arguments(const char *strings)
{
    return fortran_is(strings, FORTRAN_ARGV_NULL) || fortran_is(strings, FORTRAN_ARGVS_NULL);
}

bool fortran_ignores(const MPI_Fint *status)
{
    return fortran_is(status, FORTRAN_STATUS_IGNORE) || fortran_is(status, FORTRAN_STATUSES_IGNORE);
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
