/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A slot of a worker runs one job at a time: it starts the process, enforces the limits, and turns
 * output, returned files and the end into records. A job is over when its first process has ended.
 */
#ifndef RUN_SLOT_H
#define RUN_SLOT_H

#include "run/workplace.h"

#include <sys/resource.h>

struct outbox {
    struct strbuf batch;
    uint64_t unacknowledged_bytes;
};

struct slot {
    struct workplace *place;
    struct outbox *outbox;
    struct binding job; /* number 0 = the slot is free */
    pid_t pid;          /* 0 once it has ended */
    int pipes[2][2];    /* by stream; the write ends stay open, which saves a wake-up for each */
    uint64_t started_us;
    uint64_t due_us; /* of the next slot_advance() */
    uint64_t resident_bytes;
    struct result result;
    size_t returned_count;
    int return_fd; /* 0 = none is open */
};

/* Starts |job|, which the caller has set. False if it did not, because the host has become unfit or
 * because it lacks resources and |may_wait|; other failures become the job's result. */
bool slot_start(struct slot *slot, bool may_wait);
/* Reads the pipe of |stream| once; true if more may be there. */
bool slot_read(struct slot *slot, int stream);
void slot_check_memory(struct slot *slot);
void slot_ended(struct slot *slot, int wait_status, const struct rusage *usage);
/* Does the step that was due. True if the result is sent and the slot is free. */
bool slot_advance(struct slot *slot);

#endif
