/* SPDX-License-Identifier: BSD-3-Clause */
/* Follows the runs of the virtual machine (publish/viewer.h), and keeps those that have ended.
 *
 * A run sends its last report only to those who asked lately. So a thread goes on asking, less
 * often, while no page looks. Without a run it sleeps until one appears. All functions but
 * runs_start() need the lock.
 *
 * A detached run is shown by its own reports while it gives any, and else by its files
 * (web/stored.h). These also have its jobs and controllers from before we looked. */
#ifndef WEB_RUNS_H
#define WEB_RUNS_H

#include "base/str.h"
#include "health/survey.h"
#include "jobs/stored_run.h"

enum { ENDED_RUNS_MAX = 20 };

/* The state of a `pvm mpirun`, from web/mpi_runs.h. */
struct mpi_run {
    uint64_t id;
    int launcher;
    bool has_ended;
    const char *json;                        /* for its card */
    const char *name, *failure, *last_lines; /* as in struct surveyed_run */
};

void runs_start(void);
/* Before we leave a machine that halts: gives last reports a moment to be taken, without the
 * lock. */
void runs_await_ends(void);
/* After we have left it. */
void runs_leave(void);
/* Appends the JSON member "runs", with the changes after |serial|. */
void runs_add(uint64_t serial, struct strbuf *json);
/* Returns the runs for a survey, which the caller frees with mem_free(). */
struct surveyed_run *runs_survey(size_t *count);
uint64_t runs_running_jobs(void);
/* Forgets the run |id|. Returns false unless it has ended. */
bool runs_dismiss(uint64_t id);

/* The same for its loss, or else for its failures. The run stays. */
bool runs_dismiss_problem(uint64_t id, bool is_loss);
bool runs_has(uint64_t id);
bool runs_is_reporting(uint64_t id);
void runs_forget(uint64_t id);
/* For a detached run without files here. If it has reported its end, it is kept like a run that was
 * not detached. Otherwise it is forgotten. */
void runs_keep_last_report(uint64_t id);
void runs_take_mpi(const struct mpi_run *run);
/* Marks the run of |launcher| as lost, unless it has reported its end. */
void runs_lose_mpi(int launcher);
void runs_take_stored(const struct stored_run *run);
/* |rest| has its controllers and jobs. */
void runs_take_history(const struct stored_run *run, const struct stored_history *history,
                       struct rd rest);
/* Why its journal cannot be read. */
void runs_note_trouble(uint64_t id, const char *text);

#endif
