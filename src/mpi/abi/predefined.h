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
    void *handle;
    int number; /* in Fortran, or -1 */
};

/* Has no null handles, and ends with NULL. */
extern const struct predefined predefined_handles[];

#endif
