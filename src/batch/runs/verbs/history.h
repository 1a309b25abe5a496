/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes the struct stored_history of jobs/stored_run.h while a journal is read: the last results,
 * also those that a retry has replaced, the changes of controller, and where the results are. */
#ifndef RUNS_VERBS_HISTORY_H
#define RUNS_VERBS_HISTORY_H

#include "jobs/stored_run.h"
#include "runs/journal/spec.h"
#include "runs/query/replay.h"

/* Begins as zeros. */
struct history {
    struct {
        uint64_t job;
        size_t kept_offset;
    } results[STORED_JOBS_MAX]; /* a ring, by their number */
    uint64_t result_count;      /* without those that only bring files */
    uint64_t end_us;            /* of the last job, from the start of the run */
    bool began_at_origin;       /* its first controller was on the user's host */
    bool is_over;               /* the run was, at the last record */
    struct strbuf controllers;
    uint64_t controller_count;
};

/* The catalog of |replay| keeps its results, and has just applied |record|. */
void history_note(struct history *history, const struct replay *replay,
                  const struct journal_record *record);
/* Appends to |out|. It may change the working directory. */
void history_put(const struct history *history, const struct replay *replay,
                 const struct spec *spec, struct strbuf *out);
void history_fini(struct history *history);

#endif
