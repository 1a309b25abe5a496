/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts what a task has sent to each host, for the inquiry "tasks". The task alone writes the
 * counters. Its daemon reads them in shared memory without synchronisation, for display only. */
#ifndef WIRE_SENT_H
#define WIRE_SENT_H

#include <stdint.h>

enum { SENT_HOSTS = 128 };

struct sent_counters {
    struct sent_counter {
        uint64_t messages;
        uint64_t bytes;
    } to[SENT_HOSTS]; /* by host number modulo SENT_HOSTS */
};

#endif
