/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs calls that block side by side, on the calling thread and a few helper threads.
 *
 * The helpers begin with the first call that can use them, and inherit its signal mask and its
 * scheduling. On Linux renice, taskset, chrt and ionice change one thread only, so the caller works
 * alone while its scheduling differs from theirs.
 *
 * They never end, because Linux sends a child its PR_SET_PDEATHSIG when the thread that started
 * it ends. Between calls they sleep. Only one thread may call this. */
#ifndef OS_PARALLEL_H
#define OS_PARALLEL_H

#include <stddef.h>

enum { PARALLEL_LANES = 3 };

/* No two calls that run at the same time have the same |lane|, which is below PARALLEL_LANES. */
typedef void (*parallel_f)(void *context, size_t index, unsigned lane);

/* Calls |work| once for each index below |count|, and returns when all calls have. If no thread can
 * be created, the caller makes them one after the other. */
void parallel_for(size_t count, parallel_f work, void *context);

#endif
