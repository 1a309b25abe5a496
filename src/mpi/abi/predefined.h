/* SPDX-License-Identifier: BSD-3-Clause */
/* The objects behind the predefined handles, whose symbols are generated. */
#ifndef ABI_PREDEFINED_H
#define ABI_PREDEFINED_H

#include "abi/handle.h"
#include "datatype/op.h"
#include "runtime/comm.h"
#include "runtime/error.h"
#include "runtime/info.h"

extern struct message message_no_proc;

struct predefined {
    void *object;
    void *symbol;    /* NULL in MPICH's interface */
    MPI_Fint number; /* or -1 */
};

/* Has no null handles, and ends with an entry without an object. */
extern const struct predefined predefined_handles[];
extern const MPI_Fint predefined_nulls[OBJECT_KINDS];

#endif
