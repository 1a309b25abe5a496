/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A slot of a worker runs one job at a time: it starts the process, enforces the limits, and turns
 * output, returned files and the end into records.
 *
 * A job is over when its first process has ended, its output is closed and its process group is
 * empty. The rest may be a daemon, so the slot waits for it in rounds of --linger. It gives up
 * after a round in which nothing wrote or computed, or after six. The job then fails, since a part
 * of its results may be missing, unless --linger is 0.
 * Processes that jobs have detached into other sessions are waited for in the same way, by the last
 * job that the worker has. They are meant to outlive their job, so they fail none.
 */
#ifndef RUN_WORKER_SLOT_H
#define RUN_WORKER_SLOT_H

#include "run/worker/eviction.h"
#include "run/worker/job_folder.h"
#include "run/worker/job_processes.h"
#include "run/worker/job_watch.h"
#include "run/files/collect.h"
#include "run/worker/stdin_pipe.h"
#include "run/worker/workplace.h"

#include <sys/resource.h>

struct outbox {
    struct strbuf batch;
    uint64_t unacknowledged_bytes;
    bool has_given_up;      /* on a process that a job left */
    bool sends_changes;     /* by RECORD_CHANGES */
    struct told_of_files told_of_files;
    struct eviction eviction;
    struct watcher watcher;
};

struct slot {
    struct workplace *place;
    struct outbox *outbox;
    struct binding job; /* number 0 = the slot is free */
    pid_t pid;          /* of the first process; 0 once it has ended */
    pid_t session;      /* 0 once the job is over */
    /* By stream; -1 = closed. The write ends stay open while |pid| runs, which saves wake-ups. */
    int pipes[2][2];
    struct stdin_pipe stdin_pipe;
    uint64_t started_us;
    uint64_t look_us;      /* when to see whether the job is over, or to go on with its result */
    uint64_t round_end_us; /* of --linger */
    unsigned round_count;
    bool has_written;    /* in this round */
    size_t signal_count; /* steps of --term-seq that were taken, */
    uint64_t signal_us;  /* and when the next is due */
    uint8_t notice_count; /* of Slurm's signals, as far as the job has had them */
    uint64_t resident_bytes, peak_bytes;
    uint64_t oom_kills; /* the kernel's count before the job */
    struct result result;
    struct collection collection;
    struct job_folder folder;
    struct job_watch watch;
    struct sender changes; /* STREAM_CHANGES */
};

/* Makes |slot|, which began as zeros, a free slot. */
void slot_init(struct slot *slot, struct workplace *place, struct outbox *outbox);
/* Takes over |job| and starts it. False if it did not, because the host has become unfit,
 * its scratch folder is damaged, or it lacks resources and |may_wait|; other failures become the
 * job's result. */
bool slot_start(struct slot *slot, const struct binding *job, bool may_wait);
/* Reads the pipe of |stream| once; true if more may be there. */
bool slot_read(struct slot *slot, int stream);
/* Writes more of the job's block, after taking |record| unless that is NULL. */
void slot_feed(struct slot *slot, const struct record *record);
/* Sets each |resident_bytes| to the sum over the job's processes, which may count a page many
 * times. */
void slot_measure_all(struct slot *slots, uint32_t count);
void slot_check_memory(struct slot *slot);
/* Ends the job as a timeout does, unless it is over or being ended. */
void slot_cancel(struct slot *slot);
/* Cuts the job if Slurm has sent a signal since its start, or since the last call. */
void slot_heed_eviction(struct slot *slot);
void slot_ended(struct slot *slot, int wait_status, const struct rusage *usage);
/* When slot_advance() is due. While the outbox |is_full|, only signals are due. */
uint64_t slot_due_us(const struct slot *slot, bool is_full);
/* Does the step that was due. True if the result is sent and the slot is free. A job in a
 * damaged scratch folder gets no result. */
bool slot_advance(struct slot *slot, bool has_backlog);
/* True if processes of the job's session are left. */
bool slot_has_processes(const struct slot *slot);

#endif
