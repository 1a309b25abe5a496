/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls that describe the library and the computer, and allocate memory. */
#include "calls/api.h"

#include "base/str.h"
#include "base/version.h"
#include "runtime/error.h"

#include <stdlib.h>
#include <sys/utsname.h>

enum { CACHE_LINE_BYTES = 64 };

int api_get_version(int *version, int *subversion)
{
    *version = MPI_VERSION;
    *subversion = MPI_SUBVERSION;
    return MPI_SUCCESS;
}

int api_get_library_version(char *version, int *length)
{
    *length = (int)str_format(version, MPI_MAX_LIBRARY_VERSION_STRING, "PVM %s", PVM_RELEASE);
    return MPI_SUCCESS;
}

int api_get_processor_name(char *name, int *length)
{
    struct utsname system;
    if (uname(&system) < 0)
        return FAIL(MPI_ERR_OTHER, "the system does not report the name of this computer");
    *length = (int)str_format(name, MPI_MAX_PROCESSOR_NAME, "%s", system.nodename);
    return MPI_SUCCESS;
}

int api_alloc_mem(MPI_Aint size, struct info *info, void *baseptr)
{
    if (size < 0)
        return FAIL(MPI_ERR_ARG, "the size %td is negative", size);
    if (posix_memalign(baseptr, CACHE_LINE_BYTES, (size_t)size) != 0)
        return FAIL(MPI_ERR_NO_MEM, "there is not enough memory for %td bytes", size);
    return MPI_SUCCESS;
}

int api_free_mem(void *base)
{
    free(base);
    return MPI_SUCCESS;
}
