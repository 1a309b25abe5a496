/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts what a task has sent to each host, for the inquiry "tasks". The task alone writes the
 * counters. Its daemon reads them in shared memory without synchronisation, for display only. */
#ifndef WIRE_SENT_H
#define WIRE_SENT_H

#include <stdint.h>

enum { SENT_HOSTS = 128, SENT_RANKS = 128 };

struct sent_counters {
    struct sent_counter {
        uint64_t messages;
        uint64_t bytes;
    } to[SENT_HOSTS]; /* by host number modulo SENT_HOSTS */
    /* A rank of MPI also counts its bytes by sent_rank_counter(), and last for all other worlds. */
    uint64_t bytes_to_ranks[SENT_RANKS + 1];
};

/* In a world of more than SENT_RANKS, each block of neighbours shares a counter. */
static inline int sent_rank_counter(int rank, int world_size)
{
    return rank / ((world_size + SENT_RANKS - 1) / SENT_RANKS);
}

#endif
