/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of the generated entry points. Those of a successful call are inline. */
#ifndef ABI_ENTRY_H
#define ABI_ENTRY_H

#include "abi/handle.h"
#include "base/hints.h"
#include "runtime/library.h"

#include <limits.h>

/* Arrays up to this length are translated on the stack. */
enum { ENTRY_FEW = 64 };

struct comm;

/* These describe an error, and return its class. */
COLD int entry_wrong_phase(void);
COLD int entry_invalid(int class, const char *parameter);

/* Invokes the error handler of |culprit|, a communicator, file or window of |kind|. If that is
 * NULL, the error goes to what error_blame() has named, else to MPI_COMM_WORLD or MPI_FILE_NULL. */
COLD void entry_fail(int code, const char *call, enum object_kind kind, void *culprit);
/* Is the whole of a call that needs the missing |feature|. */
COLD int entry_refuse(const char *call, const char *feature, struct comm *comm);
/* Ends the run whatever the error handler is, for a call that cannot return an error. */
EXPORTED void pvm_mpi_refuse_fatally(const char *call, const char *feature);

void *entry_allocate(size_t element_bytes, MPI_Count length, const void *array,
                     const char *parameter, int *error);

void entry_take_lock(const char *call);
void entry_drop_lock(void);

/* As library_lock() and library_unlock(), but these also serve runtime/recording.h. */
static inline void entry_lock(const char *call)
{
    if (turns_are_watched())
        entry_take_lock(call);
    else
        library.unwatched++;
    library.call = call;
}

static inline void entry_unlock(void)
{
    if (turns_are_watched())
        entry_drop_lock();
    else
        library.unwatched--;
}

static inline int entry_check(void)
{
    return library.phase == LIBRARY_RUNNING ? MPI_SUCCESS : entry_wrong_phase();
}

/* MPICH's MPI_STATUS_IGNORE is not NULL. */
static inline MPI_Status *entry_status(const MPI_Status *status)
{
    return status ? (MPI_Status *)status : MPI_STATUS_IGNORE;
}

static inline int entry_narrow(MPI_Count count)
{
    return count > INT_MAX ? MPI_UNDEFINED : (int)count;
}

/* Returns room for the translation of |array|: |few|, or memory that the caller frees. */
static inline void *entry_array(void *few, size_t element_bytes, MPI_Count length,
                                const void *array, const char *parameter, int *error)
{
    if (length <= 0 || (length <= ENTRY_FEW && array))
        return few;
    return entry_allocate(element_bytes, length, array, parameter, error);
}

#endif
