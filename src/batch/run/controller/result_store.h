/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The place from which a controller gets its jobs, and in which it keeps their results. An attached
 * run reads inputs and prints results (run/controller/attached.h). A detached run has both in its
 * journal, which is a layer above this one.
 *
 * The controller calls open() once. In each turn of its loop it calls turn(), carries out the
 * queue's actions, and asks supply() whether to go on; then it calls wait_for() and sleeps. After
 * the loop it may end the running jobs, and goes on calling turn() until their files have come.
 * Then come stop(), the commits of the jobs that have just finished, and close().
 */
#ifndef RUN_CONTROLLER_RESULT_STORE_H
#define RUN_CONTROLLER_RESULT_STORE_H

#include "run/controller/remote.h"
#include "run/protocol/job.h"
#include "run/verdict/judge.h"

/* Texts that results and reports keep. */
#define HALT_REASON "--halt-on-error has stopped it"
#define NO_HOST_NAME "no host" /* of a job that was cancelled before it had a host */

struct pvmjobs_summary;
struct run_status;

enum job_supply {
    SUPPLY_OPEN,      /* more jobs may come */
    SUPPLY_EXHAUSTED, /* the run ends with the jobs in the queue */
    SUPPLY_OVER       /* the run ends at once */
};

enum kept_files { KEPT_IN_FOLDER, KEPT_ON_THEIR_WAY, KEPT_OUT_OF_REACH };

struct result_store {
    void *self;                      /* the first argument of each function */
    bool keeps_order;                /* commit() gets the jobs in the order of their numbers */
    const struct spool_file *spools; /* has the STREAM_FILES of a job that may be repeated */
    struct judge *judge;             /* NULL = no job is watched */

    /* ---- the loop ---- */

    /* Calls run_status_open(). |run_status| and its dispatch are valid until close(). */
    void (*open)(void *self, struct run_status *run_status);
    /* Adds the jobs that the dispatch wants. |is_settled| if the gateway is starting no worker;
     * |is_readable| if the descriptor of wait_for() has woken the controller. */
    void (*turn)(void *self, bool is_settled, bool is_readable);
    /* Is not asked once the dispatch is stopping. */
    enum job_supply (*supply)(void *self);
    /* Lowers |due_us| to the time of the store's next turn. Returns a descriptor, or -1. */
    int (*wait_for)(void *self, uint64_t *due_us);
    /* The loop has ended, because of |failure| unless that is NULL. */
    void (*stop)(void *self, const char *failure);
    /* May be NULL. */
    void (*close)(void *self);

    /* ---- results ---- */

    void (*take_output)(void *self, struct job *job, uint32_t stream, struct rd bytes);
    /* Forgets the output of the job's latest attempt. */
    void (*discard)(void *self, struct job *job);
    /* The latest attempt is the job's result. */
    void (*commit)(void *self, struct job *job, enum pvmjobs_state state);
    /* The latest attempt has ended and does not count, but its files are not to be lost. */
    void (*keep_files)(void *self, struct job *job, enum attempt_fate fate);
    /* Where the files of FATE_CONTINUED are. NULL if keep_files() puts them in the folder. */
    enum kept_files (*find_files)(void *self, const struct job *job);
    /* Tells a worker how much of its output is stored; without that it stops reading its jobs. */
    void (*acknowledge)(void *self, struct remote *remote);
    /* Takes a RECORD_CLAIM. NULL if no worker outlives its controller. */
    void (*adopt)(void *self, struct remote *remote, struct record claim);
    /* A bad verdict on |job|, and evidence that the judge has deferred. Both are NULL if the judge
     * is at home, and no controller takes over. */
    void (*keep_verdict)(void *self, const struct remote *remote, uint64_t job,
                         enum verdict verdict, const char *text);
    void (*keep_evidence)(void *self, const struct remote *remote, uint64_t job,
                          struct rd evidence);
    /* Changes the |first_host| of the options. Only a detached run needs it. */
    void (*note_first_host)(void *self, const char *name, bool shares_folder);

    /* ---- `pvm runs` ---- */

    /* Returns NULL, or why the order is refused. |id| is a job or PVMJOBS_ALL. */
    const char *(*obey)(void *self, enum pvmjobs_order order, uint64_t id);
    /* The user's |words| have changed the run's limits to |limits|. */
    void (*set_limits)(void *self, const char *words, const struct limits *limits);
    /* Sets the total of a report, and where the results are. It may replace the remark. */
    void (*summarise)(void *self, struct pvmjobs_summary *summary);
};

#endif
