/* SPDX-License-Identifier: BSD-3-Clause */
/* Records which files the jobs of a worker use, and tells the controller
 * (run/controller/verdicts.h). The evidence against a job goes ahead of its first output, then
 * every half second, and last ahead of its files and its result. */
#ifndef RUN_WORKER_JOB_WATCH_H
#define RUN_WORKER_JOB_WATCH_H

#include "run/verdict/witness.h"
#include "run/watch/watch.h"
#include "run/worker/workplace.h"

/* The state that the slots share. Begins as zeros. */
struct watcher {
    enum watching watching;
    struct strbuf per_host, brief; /* of the RECORD_WATCH */
    struct strbuf variables;       /* word list: for the console of a launch */
    struct witness *witness;       /* nullptr until a job needs it */
};

/* A slot keeps it from job to job. Begins as zeros. */
struct job_watch {
    struct watch watch;
    enum watching watching; /* of the present job */
    uint64_t due_us;        /* of the next job_watch_testify(), while that job is watched */
    uint32_t change_count;  /* of the record, at the last one */
    bool has_testified;
    struct strbuf directory, real; /* of the last job, and its real path */
};

/* A job, from its start until its end. */
struct watched_job {
    struct watcher *watcher;
    struct job_watch *watch;
    struct workplace *place;
    const struct collection *collection;
    bool has_failed; /* at its end */
};

/* Takes a RECORD_WATCH. */
void watcher_take(struct watcher *watcher, const struct record *record);
/* Reports all facts anew, for a controller that may not know them. */
void watcher_forget(struct watcher *watcher);

/* Before the job starts. A failure makes the host unfit. */
void job_watch_begin(const struct watched_job *job);
void job_watch_fini(struct job_watch *watch);
/* Lets |plan| start a watched process. */
void job_watch_attach(struct job_watch *watch, struct spawn_plan *plan);
/* When job_watch_testify() is due, or NEVER. */
uint64_t job_watch_due_us(const struct job_watch *watch);
/* Sends the evidence so far. */
void job_watch_testify(const struct watched_job *job);
/* Sends the rest, and the files that the job has used since |started_us|. Returns its record, which
 * lasts until the slot's next job, or nullptr if it was not watched. */
const struct open_record *job_watch_end(const struct watched_job *job, uint64_t started_us);
/* After collection_gather(): sets |error| if --return has found only an old file of the host's. */
void job_watch_check_returns(const struct watched_job *job, struct strbuf *error);

#endif
