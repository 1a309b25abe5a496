/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects the job queue (pvmjobs.h) to workers and store: records of workers become calls of the
 * queue, and its actions become records and results.
 */
#ifndef RUN_CONTROLLER_DISPATCH_H
#define RUN_CONTROLLER_DISPATCH_H

#include "base/arena.h"
#include "run/controller/description.h"
#include "run/controller/handover.h"
#include "run/controller/health.h"
#include "run/controller/host_folders.h"
#include "run/controller/host_states.h"
#include "run/controller/notes.h"
#include "run/controller/pacing.h"
#include "run/controller/result_store.h"
#include "run/controller/verdicts.h"
#include "run/util/median.h"

/* For run/controller/clusters.h. */
struct clusters {
    struct map by_host;
    struct map suspects; /* the numbers of jobs */
    struct map told;     /* path_key() of the warnings on scripts */
    size_t lookahead;  /* more jobs that the queue holds, so that the demand is known */
    bool is_any;       /* such a host may bring workers, says the gateway */
    bool is_under_way; /* Slurm has queued or granted a request, or none is needed */
};

struct dispatch {
    const struct plan *plan;
    const struct options *options;
    const struct result_store *store;
    struct display *display;
    struct strbuf *error;
    struct pvmjobs *queue;
    struct pacing pacing;
    struct health health;
    /* Is called with the store's |self| when run/controller/health.h sets a failure aside, and with
     * false when a job starts. May be NULL. */
    void (*observe_aside)(void *self, struct job *job, bool is_aside);
    struct median median; /* of the jobs that succeeded, for a --timeout in percent */
    uint64_t timeout_us;  /* from the median; 0 = none yet */
    uint64_t start_us;    /* with --delay, of the next job at the earliest */
    uint64_t due_us;      /* of the next dispatch_act() */
    struct map workers;
    struct host_states host_states;
    struct arena names;
    size_t preparing_count; /* workers that are neither ready nor unfit yet */
    size_t adopting_count;  /* those among them that have jobs from an earlier controller */
    uint64_t done_count, failed_count; /* as committed */
    uint64_t unrun_count;              /* of those failed, the jobs that were given up */
    uint64_t retried_count;            /* failures that dispatch_retry() has taken back */
    uint64_t edition;                  /* of dispatch_renew_files() */
    struct notes notes;
    struct host_folders folders;
    struct handover handover;
    struct verdicts verdicts;
    size_t folderless_count; /* of those preparing, the workers that wait for the inventory */
    struct description program;
    struct misfits misfits;
    struct clusters clusters;
    bool has_other_computers;
    bool has_assigned;
    bool is_settled;  /* no worker is being started; the caller keeps it current */
    bool is_paused;   /* by dispatch_pause() */
    bool is_stopping; /* no job starts any more */
    bool is_interrupted;
    bool is_halted;   /* by --halt-on-error */
    int halt_status;  /* of the job that has caused the halt, as a shell has it */
};

void dispatch_init(struct dispatch *dispatch, const struct plan *plan,
                   const struct result_store *store, struct display *display, struct strbuf *error);
/* Commits the jobs that have finished, and drops the others. */
void dispatch_fini(struct dispatch *dispatch);
/* True if another job should be added now. With |lacks_memory| for the results that -k holds back,
 * no more of them may pile up than there are slots. */
bool dispatch_wants_job(const struct dispatch *dispatch, bool lacks_memory);
/* Takes over the values, and |block|, which may be NULL. A skipped job is only counted. */
void dispatch_add(struct dispatch *dispatch, struct binding binding, struct block *block,
                  bool is_skipped);
/* Lets |remote| go on with the waiting job |id|, which an earlier controller has given it. Returns
 * the job, or NULL if it does not wait. */
struct job *dispatch_adopt(struct dispatch *dispatch, const struct remote *remote, uint64_t id);
/* Takes the result that stands in |job|. */
void dispatch_end_attempt(struct dispatch *dispatch, struct remote *remote, struct job *job);
/* |remote| has finished preparing, and enters the queue unless it is a standby. */
void dispatch_admit(struct dispatch *dispatch, struct remote *remote);
/* Gives |remote| no further job. */
void dispatch_retire(struct dispatch *dispatch, struct remote *remote);
/* Ends the jobs of |remote|, which has got a |verdict|, and gives it no more. */
void dispatch_reject_host(struct dispatch *dispatch, struct remote *remote);
/* A RECORD_BATCH, RECORD_WORKER_NEW, _OLD or _END, or RECORD_DELETED. */
void dispatch_take(struct dispatch *dispatch, struct record *record);
/* Carries out the queue's actions; the batches for workers are appended to |out|. */
void dispatch_act(struct dispatch *dispatch, struct strbuf *out);
/* The jobs that have failed, also those that wait for their turn in the output. */
uint64_t dispatch_failures(const struct dispatch *dispatch);
/* Hosts and compute nodes that take jobs. */
size_t dispatch_host_count(const struct dispatch *dispatch);
/* Sends the files for all jobs again to the workers that may have an earlier |edition|. */
void dispatch_renew_files(struct dispatch *dispatch, uint64_t edition);
/* Running jobs go on, even if they are too many now. */
void dispatch_limit(struct dispatch *dispatch, const struct limits *limits);
/* While paused no job starts. */
void dispatch_pause(struct dispatch *dispatch, bool is_paused);
/* Queues a job again whose failure is committed. Takes over the values. */
void dispatch_retry(struct dispatch *dispatch, struct binding binding);
/* Cancels the jobs that have not started. */
void dispatch_stop(struct dispatch *dispatch);
/* All workers are out of reach, and their jobs are not to blame. */
void dispatch_drop_workers(struct dispatch *dispatch);

#endif
