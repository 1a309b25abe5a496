/* SPDX-License-Identifier: BSD-3-Clause */
/* Under Yama's ptrace_scope 1 a program can allow the watcher (system/linux/open_watcher.h) to read
 * its memory, but its children do not inherit that. A tracer may always read. So the watcher traces
 * each thread that starts another program, and thereby all its descendants. It passes their signals
 * on, and stops them at no system call. */
#ifndef SYSTEM_LINUX_OPEN_TRACER_H
#define SYSTEM_LINUX_OPEN_TRACER_H

#include "system/linux/open_watched.h"

struct forking_call {
    int number, i386_number;
};

/* The filter must pass these on as well. */
extern const struct forking_call forking_calls[];
extern const size_t forking_call_count;

bool tracer_is_needed(void);
/* For a watcher that blocks all signals. Returns a descriptor that is readable when tracer_resume()
 * is due, or -1. */
int tracer_open(void);
/* Call it before a call goes on; |program| is the first watched process. Returns true if the call
 * is one of forking_calls[]. */
bool tracer_follow(const struct watched_call *made, pid_t program);
/* Lets all threads go on that wait for their tracer. */
void tracer_resume(int fd);

#endif
