/* SPDX-License-Identifier: BSD-3-Clause */
/* The wait for the output of a process that has ended. Its pipes may be held by a filter,
 * such as tee or sort, or a daemon. So the wait has rounds. It ends after one in which nothing
 * wrote and the process group did not compute, or after six. */
#ifndef OS_LINGER_H
#define OS_LINGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define LINGER_ROUND_NS UINT64_C(5000000000)

struct lingering {
    unsigned round_count;
    size_t read_bytes; /* in this round; the caller notes it, */
    bool was_paused;   /* and this */
};

/* Ends a round. Returns true if another is due. May read all of /proc. */
bool linger_goes_on(struct lingering *linger, pid_t group);
/* Writes the line that names what is left behind, and returns its length. */
size_t linger_explain(pid_t group, char *line, size_t size_bytes);

#endif
