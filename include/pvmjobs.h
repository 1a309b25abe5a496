/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libpvmjobs: a job queue for workers that come and go. Link with -lpvmjobs.
 *
 * The queue decides which worker gets which job, which jobs run again, and when a job is done. It
 * sends nothing, reads no clock and never blocks. The caller reports what happened, then calls
 * pvmjobs_next() until that returns false and carries out each action. Every job that was added
 * ends in exactly one PVMJOBS_DONE.
 *
 * A worker runs as many jobs at a time as it has slots, and starts them in the order received. It
 * gets one job a slot. While its jobs prove short it also gets a backlog, which at most doubles
 * with each result and is refilled when half of it is used, so that jobs travel in batches.
 *
 * The caller chooses the numbers of jobs and workers. One thread at a time may use a queue. Only
 * the calls that return int, and pvmjobs_create(), allocate memory.
 */
#ifndef PVMJOBS_H
#define PVMJOBS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { PVMJOBS_NO_MEMORY = -1, PVMJOBS_INVALID = -2 };
#define PVMJOBS_UNLIMITED UINT32_MAX

struct pvmjobs;

struct pvmjobs_config {
    uint32_t backlog_us;  /* a slot's backlog is about this much work; 0 = no backlog */
    uint32_t backlog_max; /* and at most this many jobs */
    bool recall;          /* workers can give jobs back: PVMJOBS_RECALL */
    bool keep_order;      /* PVMJOBS_DONE comes in the order in which the jobs were added */
};

struct pvmjobs_job {
    uint64_t id;
    void *data;       /* the caller's; the queue never reads or frees it */
    uint32_t place;   /* only workers of this place run it, and it waits for one; 0 = any worker */
    uint32_t retries; /* repetitions after a failure, on another worker if there is one */
    /* Repetitions after the loss of the worker that ran it. With 0 the job enters no backlog,
     * because a lost worker may have started jobs of its backlog unnoticed. */
    uint32_t loss_retries;
};

enum pvmjobs_state {
    PVMJOBS_WAITING, /* no worker has it */
    PVMJOBS_BACKLOG, /* a worker has it, behind the jobs in its slots */
    PVMJOBS_RUNNING, /* in a slot, as far as the results so far show */
    PVMJOBS_SUCCEEDED,
    PVMJOBS_FAILED,
    PVMJOBS_LOST, /* its loss_retries are used up */
    PVMJOBS_CANCELLED
};

struct pvmjobs_status {
    struct pvmjobs_job job;
    enum pvmjobs_state state;
    uint64_t worker; /* that has it or had it last; 0 before the first */
    uint32_t failures;
    uint32_t losses;
};

enum pvmjobs_action {
    PVMJOBS_ASSIGN, /* send the job to the worker */
    PVMJOBS_RECALL, /* another worker is idle: ask for the job back, unless it has started */
    PVMJOBS_DONE    /* the state is final, and the queue forgets the job */
};

struct pvmjobs_counts {
    size_t jobs; /* added, and not yet handed out by PVMJOBS_DONE */
    size_t waiting, backlog, running;
    size_t workers, slots; /* without the workers that drain */
    size_t wanted;         /* workers could take this many more jobs now: read that much input */
    uint64_t succeeded, failed, lost, cancelled; /* jobs that reached these states */
    uint64_t skipped;                            /* because of pvmjobs_mark_done() */
    uint64_t interrupted;                        /* attempts that ended with their worker */
};

/* NULL without memory. */
struct pvmjobs *pvmjobs_create(const struct pvmjobs_config *config);
/* Calls |release|, unless it is NULL, with the data of each job that is left. */
void pvmjobs_destroy(struct pvmjobs *queue, void (*release)(void *data));
/* The next action and the job it concerns; false if there is none. */
bool pvmjobs_next(struct pvmjobs *queue, enum pvmjobs_action *action,
                  struct pvmjobs_status *status);
struct pvmjobs_counts pvmjobs_count(const struct pvmjobs *queue);

/* ---- jobs ---- */

/* To resume: an earlier run did job |id|, so pvmjobs_add() skips it. Dense ids cost a bit each.
 * 0 or PVMJOBS_NO_MEMORY. */
int pvmjobs_mark_done(struct pvmjobs *queue, uint64_t id);
/* 1 = queued, 0 = skipped, PVMJOBS_NO_MEMORY, or PVMJOBS_INVALID if the id is in use. */
int pvmjobs_add(struct pvmjobs *queue, const struct pvmjobs_job *job);
/* NULL if there is no such job. Valid until the queue changes. */
const struct pvmjobs_status *pvmjobs_find(const struct pvmjobs *queue, uint64_t id);
/* |worker| ran job |id| in |run_us|. True if this is the result that counts: keep it for
 * PVMJOBS_DONE. False if the job will run again or the worker does not have it: drop it. */
bool pvmjobs_result(struct pvmjobs *queue, uint64_t worker, uint64_t id, bool succeeded,
                    uint64_t run_us);
/* |worker| gave job |id| back without running it. */
void pvmjobs_returned(struct pvmjobs *queue, uint64_t worker, uint64_t id);
/* The job is not assigned again. True if it was waiting and is cancelled now. If a worker has it,
 * it is cancelled when the worker returns it or is removed; a result that comes first counts. */
bool pvmjobs_cancel(struct pvmjobs *queue, uint64_t id);
void pvmjobs_cancel_all(struct pvmjobs *queue);

/* ---- workers ---- */

/* |place| is usually its host. 0, PVMJOBS_NO_MEMORY, or PVMJOBS_INVALID if the number is in use or
 * |slots| is 0. */
int pvmjobs_worker_add(struct pvmjobs *queue, uint64_t worker, uint32_t slots, uint32_t place);
/* The worker gets no more jobs, and finishes those it has. */
void pvmjobs_worker_drain(struct pvmjobs *queue, uint64_t worker);
/* The worker is gone; its jobs go to the front of the queue. With |is_loss| each running job uses
 * up one of its loss_retries. An unknown worker is ignored. */
void pvmjobs_worker_remove(struct pvmjobs *queue, uint64_t worker, bool is_loss);
/* How many jobs the worker has. The first |capacity| ids go to |ids|, the oldest first. */
size_t pvmjobs_worker_jobs(const struct pvmjobs *queue, uint64_t worker, uint64_t *ids,
                           size_t capacity);

#ifdef __cplusplus
}
#endif

#endif
