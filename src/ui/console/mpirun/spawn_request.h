/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads what MPI_Comm_spawn() asks of the launcher (base/ranks.h), and places those ranks beside
 * the ones that run. This file does no I/O. */
#ifndef CONSOLE_MPIRUN_SPAWN_REQUEST_H
#define CONSOLE_MPIRUN_SPAWN_REQUEST_H

#include "console/mpirun/command_line.h"
#include "console/mpirun/mapping.h"

struct spawn_program {
    struct mpirun_program command; /* its |hosts|, |hostfiles| and |lines| are empty */
    struct host_entries hosts;
    struct map_policy policy;
    const char *soft; /* the numbers of ranks that will do; NULL = only its count */
    uint32_t appnum;
};

/* It begins as zeros, and points into the words. */
struct spawn_request {
    const char *directory;
    const char *top; /* may be NULL */
    struct spawn_program *programs;
    size_t count, capacity;
};

/* Reads the word list |words|. Returns 0, or -1 with |error|. */
int spawn_request_read(struct spawn_request *request, const struct strbuf *words,
                       struct strbuf *error);
void spawn_request_fini(struct spawn_request *request);

/* The computers of a launch. The arrays are by computer. */
struct spawn_room {
    const struct computer *computers;
    size_t count;
    const uint32_t *slots; /* as from mapping_count_slots() */
    uint32_t *busy;        /* ranks that run there */
    bool forbids_oversubscription;
};

/* Places the ranks of |program|, whose hosts have their computers, and counts them as busy. Ranks
 * without named hosts take the free slots, and then those that are least oversubscribed. Returns 0,
 * or -1 with |error|. The caller frees |mapping| in both cases. */
int spawn_place(struct mapping *mapping, const struct spawn_program *program,
                const struct spawn_room *room, struct strbuf *error);

#endif
