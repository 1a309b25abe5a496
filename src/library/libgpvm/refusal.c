/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the invalid argument again after the call has failed. */
#include "libgpvm/plain.h"

#include "base/hints.h"
#include "libgpvm/refusal.h"
#include "libgpvm/wide.h"

#include "pvm3.h"

#include <stdio.h>

enum { CAUSE_BYTES = 128 };

/* NULL comes last, since only a root needs both buffers. */
COLD bool explain_arguments(int count, int type, int tag, bool has_memory, bool has_root)
{
    char cause[CAUSE_BYTES];
    if (count <= 0)
        snprintf(cause, sizeof(cause), "the count is %d, but must be at least 1", count);
    else if (!items_size(type) || (has_root && type > PVM_LONG))
        snprintf(cause, sizeof(cause), "the type is %d, but must be one of those in %s(3)", type,
                 has_root ? "pvm_reduce" : "pvm_allreduce");
    else if (tag < 0)
        snprintf(cause, sizeof(cause), "the tag is %d, but must be at least 0", tag);
    else if (!has_memory)
        snprintf(cause, sizeof(cause), "the data or the result is NULL, but must point to memory");
    else
        return false;
    pvmi_group_explain(PvmBadParam, cause);
    return true;
}

COLD bool explain_function(operator_f function, int type)
{
    const char *cause;
    if (!function)
        cause = "the function is NULL; all members must pass one";
    else if (type == PVM_BYTE && (function == PvmSum || function == PvmProduct))
        cause = "bytes have no sum or product; pass PVM_SHORT or PVM_INT";
    else if (type == PVM_STR && wide_operator_number(function))
        cause = "the library's functions do not take PVM_STR; pass PVM_BYTE";
    else
        return false;
    pvmi_group_explain(PvmBadParam, cause);
    return true;
}
