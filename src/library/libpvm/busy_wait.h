/* SPDX-License-Identifier: BSD-3-Clause */
/* The first part of a wait: the task spins or yields for a bounded time (wait/budget.h) before it
 * sleeps (wait/wait.h). It reads the socket of a sender on another host before it yields. */
#ifndef LIBPVM_BUSY_WAIT_H
#define LIBPVM_BUSY_WAIT_H

#include "libpvm/common/want.h"

#pragma GCC visibility push(hidden)

/* Returns true if there is input. The caller holds the lock. A single-threaded program releases it
 * meanwhile, so that a signal handler may call the library as during a sleep. */
bool busy_wait(const struct want *want);

#pragma GCC visibility pop

#endif
