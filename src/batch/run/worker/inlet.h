/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes a block (run/protocol/block.h) into the standard input of a job, as fast as the job reads.
 * That is always a pipe, as programs treat files differently. A job need not read it all.
 */
#ifndef RUN_WORKER_INLET_H
#define RUN_WORKER_INLET_H

#include "run/protocol/block.h"

/* Begins as zeros, which is closed. */
struct inlet {
    uint64_t job;
    struct strbuf *batch; /* for the controller */
    uint32_t window_bytes;
    int pipe_fd, file_fd; /* 0 = none */
    uint64_t received_bytes, block_length;
    bool is_waiting; /* for a RECORD_BLOCK */
    /* Still to be written, in this order. */
    struct range range;
    struct strbuf ranges, bytes;
    size_t ranges_done, bytes_done;
};

/* Returns the job's end of the pipe, which the caller closes; or -1 with errno. The worker has
 * |slots| inlets at most. */
int inlet_open(struct inlet *inlet, uint32_t slots);
/* The job has started: asks for its block by records in |batch|. */
void inlet_start(struct inlet *inlet, uint64_t job, struct strbuf *batch);
void inlet_close(struct inlet *inlet);
/* The descriptor whose POLLOUT calls for inlet_write(); -1 = none. */
int inlet_descriptor(const struct inlet *inlet);
/* If the block cannot be read, these two close the pipe early and set |problem|: the job must not
 * count as a success. */
void inlet_take(struct inlet *inlet, const struct record *record, struct strbuf *problem);
void inlet_write(struct inlet *inlet, struct strbuf *problem);

#endif
