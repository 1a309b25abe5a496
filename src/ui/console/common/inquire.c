/* SPDX-License-Identifier: BSD-3-Clause */
/* Asks daemons for their reports. */
#include "console/common/inquire.h"

#include "console/common/console.h"
#include "console/common/out.h"

/* The original's library has no such function, and this console works with it too. */
#pragma weak pvm_inquire

const char *inquire(const char *command, const char *topic, int tid, int limit, const char *shown)
{
    char *text = NULL;
    const int result = pvm_inquire ? pvm_inquire((char *)topic, tid, limit, &text) : PvmNotImpl;
    if (result >= 0 && text)
        return text;
    out_say("%s: %s%s%s\n", command, shown, *shown ? ": " : "",
            text && *text ? text : pvm_text(result));
    if (result == PvmNoTask)
        explain_no_task(tid);
    return NULL;
}

const char *inquire_quietly(const char *topic, int tid)
{
    char *text = NULL;
    const int auto_error = pvm_setopt(PvmAutoErr, 0);
    const int result = pvm_inquire ? pvm_inquire((char *)topic, tid, 0, &text) : -1;
    pvm_setopt(PvmAutoErr, auto_error);
    return result >= 0 && text ? text : "";
}
