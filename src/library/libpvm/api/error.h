/* SPDX-License-Identifier: BSD-3-Clause */
/* Error reporting for public calls. An error is returned, stored as the calling thread's last
 * error, and printed as PvmAutoErr demands (CONV-3, CONV-4). The main thread's last error is
 * pvm_errno. */
#ifndef LIBPVM_ERROR_H
#define LIBPVM_ERROR_H

#include "base/hints.h"

/* Stores and prints the error |code| of |call|, and returns it. PvmAutoErr may end the program
 * instead, so the caller must not hold the lock. PVM 3.4 exports this name. */
COLD int lpvmerr(const char *call, int code);
/* Returns |status|, after reporting it if it is an error. */
static inline int result(const char *call, int status)
{
    return status < 0 ? lpvmerr(call, status) : status;
}
/* Stores an error without printing it (CONV-5). */
int result_quiet(int status);
/* As result(), for calls that count their successes. Also reports the reasons of partial
 * failures. */
int result_of_parts(const char *call, int status);

#endif
