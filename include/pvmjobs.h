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
 *
 * The last part shows the queue in `pvm runs` and `pvm web`. Only that part needs libpvm3.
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
/* Gives the waiting job to a free slot of |worker| at once, ahead of all others. True: send it, for
 * no PVMJOBS_ASSIGN follows. False if the worker may not have it now; it then waits as before. */
bool pvmjobs_assign(struct pvmjobs *queue, uint64_t worker, uint64_t id);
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
/* While the queue is paused, pvmjobs_next() neither assigns nor recalls. */
void pvmjobs_pause(struct pvmjobs *queue, bool is_paused);

struct pvmjobs_start {
    uint64_t id, worker;
    uint64_t start_us; /* when it became PVMJOBS_RUNNING; 0 without a clock */
};
/* From now on the queue reads |now_us| whenever a job starts. */
void pvmjobs_use_clock(struct pvmjobs *queue, uint64_t (*now_us)(void));
/* Writes up to |capacity| of the running jobs to |jobs|, and returns how many. */
size_t pvmjobs_running(const struct pvmjobs *queue, struct pvmjobs_start *jobs, size_t capacity);

/* ---- workers ---- */

/* |place| is usually its host. 0, PVMJOBS_NO_MEMORY, or PVMJOBS_INVALID if the number is in use or
 * |slots| is 0. */
int pvmjobs_worker_add(struct pvmjobs *queue, uint64_t worker, uint32_t slots, uint32_t place);
/* The worker gets no more jobs, and finishes those it has. */
void pvmjobs_worker_drain(struct pvmjobs *queue, uint64_t worker);
/* The worker is gone; its jobs go to the front of the queue. With |is_loss| each running job uses
 * up one of its loss_retries. An unknown worker is ignored. */
void pvmjobs_worker_remove(struct pvmjobs *queue, uint64_t worker, bool is_loss);
/* The workers for which |is_meant| holds, also later ones, get no jobs, and their backlogs are
 * recalled. They still count as workers. Each call replaces the last, and NULL means none. It is
 * asked about each worker now, and may drain that. Returns how many jobs these workers have. */
size_t pvmjobs_withhold(struct pvmjobs *queue,
                        bool (*is_meant)(const void *context, uint64_t worker),
                        const void *context);
/* How many jobs the worker has. The first |capacity| ids go to |ids|, the oldest first. */
size_t pvmjobs_worker_jobs(const struct pvmjobs *queue, uint64_t worker, uint64_t *ids,
                           size_t capacity);

/* ---- publishing ----
 *
 * A run is a queue that others can watch and steer. It sends only when it is asked, and its memory
 * does not grow with the number of jobs. examples/farm shows the calls in their order:
 *
 *     run = pvmjobs_run_open(queue, &config);
 *     pvmjobs_run_announce(run, TAG);
 *     for each message with TAG:  pvmjobs_run_serve(run, message);
 *     for each job that ends:     pvmjobs_run_note(run, &note);
 *     pvmjobs_run_withdraw(run);
 *     pvmjobs_run_close(run);
 *
 * These calls leave the active buffers and the context as they were. They copy all texts, cut long
 * ones, and take NULL for "". */

#define PVMJOBS_ALL UINT64_MAX

struct pvmjobs_run;

enum pvmjobs_order { PVMJOBS_PAUSE = 1, PVMJOBS_RESUME, PVMJOBS_CANCEL, PVMJOBS_RETRY };

struct pvmjobs_note {
    uint64_t id;
    uint64_t count; /* of the items in the job; 0 counts as 1 */
    uint64_t run_us;
    const char *host;
    const char *command;    /* may be left out of a success unless pvmjobs_run_is_watched() */
    const char *failure;    /* such as "exit status 3"; NULL = it succeeded */
    const char *last_lines; /* of a failure */
    uint64_t ago_us;        /* since its end, if the note comes later */
};

struct pvmjobs_summary {
    uint64_t done;       /* preset to the items of all notes; add those of earlier runs */
    uint64_t total;      /* preset to these and the unfinished jobs of the queue */
    bool is_total_final; /* no further job will come */
    bool is_stopping;    /* no further job will start */
    bool has_ended;      /* preset in the last report; a run may also stay after its work */
    bool is_detached;    /* it does not depend on its user's process */
    const char *remark;  /* why it stands still or stops */
    const char *standby; /* the host of a task that would take over */
    const char *results; /* where they are kept */
    /* The hosts that get no jobs because theirs fail: |host|, and the last error in |failure|. */
    const struct pvmjobs_note *resting;
    size_t resting_count;
    /* The hosts that the run cannot use: |host|, and the reason in |failure|. */
    const struct pvmjobs_note *excluded;
    size_t excluded_count;
};

/* Each function may be NULL. The texts that one gives must last until the next is called. */
struct pvmjobs_run_config {
    const char *name;    /* for `pvm runs NAME` */
    const char *command; /* of the whole run */
    const char *kind;    /* NULL = "program" */
    uint64_t id;         /* the same for tasks that take over from each other; 0 = a new one */
    bool can_cancel, can_retry;
    bool can_drain; /* the numbers of its workers are their tids */
    void *context;
    /* Sets |host|, |command| and |count| of the running job |note->id|. */
    void (*describe)(void *context, uint64_t worker, struct pvmjobs_note *note);
    void (*summarise)(void *context, struct pvmjobs_summary *summary);
    /* Follows an order about job |id| or PVMJOBS_ALL and returns NULL, or else says why not. The
     * run pauses and resumes the queue by itself, unless this refuses. */
    const char *(*obey)(void *context, enum pvmjobs_order order, uint64_t id);
    /* The host with this tid is drained, as the run is told again and again, or takes jobs again.
     * The run withholds jobs by itself. Returns NULL, or for what else the host must wait. */
    const char *(*drain)(void *context, int host, bool is_drained);
};

/* NULL without memory. |queue| must live as long as the run, which gives it a clock. */
struct pvmjobs_run *pvmjobs_run_open(struct pvmjobs *queue,
                                     const struct pvmjobs_run_config *config);
/* Lists the run in a mailbox, for the life of this task. Questions then come as messages with |tag|
 * in the current context. It blocks as pvm_putinfo() does. 0, or an error of PVM. */
int pvmjobs_run_announce(struct pvmjobs_run *run, int tag);
/* Answers the question in the received buffer |message|. Call pvmjobs_next() afterwards. */
void pvmjobs_run_serve(struct pvmjobs_run *run, int message);
/* A job has ended for good. */
void pvmjobs_run_note(struct pvmjobs_run *run, const struct pvmjobs_note *note);
/* The failed job |id|, of one item, runs again: its note does not count. */
void pvmjobs_run_retried(struct pvmjobs_run *run, uint64_t id);
/* True if somebody has asked lately. */
bool pvmjobs_run_is_watched(struct pvmjobs_run *run);
/* Sends these a last report, and ends the listing. It blocks as pvm_delinfo() does. */
void pvmjobs_run_withdraw(struct pvmjobs_run *run);
/* Only frees the run, which may be NULL. */
void pvmjobs_run_close(struct pvmjobs_run *run);

/* ---- draining ----
 *
 * While a drain is open and its task lives, no run starts a job on its hosts, also none that begins
 * later. Look until nothing is awaited, call pvm_delhosts(), and close it. These calls block. */

struct pvmjobs_drain;

/* Sets |*made| for |count| hosts by their names. 0, or an error of PVM. */
int pvmjobs_drain_open(struct pvmjobs_drain **made, char *const *hosts, int count);
/* Returns 0 if the hosts can go, more if not, or an error of PVM. |*lines| says what is awaited,
 * and names the runs that cannot be drained. It lasts until the next call. */
int pvmjobs_drain_look(struct pvmjobs_drain *drain, const char **lines);
/* Hosts that are left take jobs again. |drain| may be NULL. */
void pvmjobs_drain_close(struct pvmjobs_drain *drain);

#ifdef __cplusplus
}
#endif

#endif
