/* SPDX-License-Identifier: BSD-3-Clause */
/* The rules for what needs a look in a virtual machine, and their words. `pvm status`, `pvm why`
 * and the page all show this list. Waiting alone is no problem.
 *
 * Titles and texts contain users' names as they are, so a viewer must escape them. */
#ifndef HEALTH_PROBLEMS_H
#define HEALTH_PROBLEMS_H

#include "base/str.h"
#include "health/survey.h"

/* Worst first. */
enum problem_kind {
    PROBLEM_LOST_HOST,
    PROBLEM_SILENT_HOST,
    PROBLEM_LOST_RUN,
    PROBLEM_DEADLOCK,
    PROBLEM_FAILED_RUN,   /* of MPI */
    PROBLEM_FAILED_JOBS,  /* of one run */
    PROBLEM_RESTING_HOST, /* of one run */
    PROBLEM_FAILED_TASKS, /* of one program that ended alike; the newest first */
    PROBLEM_BARRIER,      /* its tids are the missing members */
    PROBLEM_QUEUE,
    PROBLEM_FILE_SYSTEM
};

enum { QUEUED_BYTES_MAX = 100 * 1000 * 1000, FAILURE_KINDS_MAX = 100, STALLED_S_MAX = 2 };

struct problem {
    enum problem_kind kind;
    uint64_t key;        /* the same in a later survey */
    struct strbuf title; /* "2 tasks wait for each other" */
    struct strbuf text;  /* the details, in sentences */
    const char *host;    /* from the survey, or NULL */
    uint64_t run;        /* its id, or 0 */
    const char *record;  /* of a barrier: its place in the survey's report */
    int *tids;
    size_t tid_count, tid_capacity;
};

struct problems {
    struct problem *items;
    size_t count, capacity;
    uint64_t failed_jobs; /* of all runs but the earlier ones */
    bool has_failed;      /* for lack of memory */
};

/* Lists the problems that are not dismissed, worst first, and marks waits as health/waits.h does.
 * Returns 0, or -1 without memory. In both cases the caller calls problems_fini(). */
int problems_find(const struct survey *survey, struct problems *problems);
void problems_fini(struct problems *problems);
/* Appends a JSON list of the first |count_max|. Each has "kind", "key", "title", "text", "tasks"
 * (at most PROBLEM_TIDS_MAX) and where it applies "host", or "run" with its id. */
enum { PROBLEM_TIDS_MAX = 1000 };
void problems_write(const struct problems *problems, size_t count_max, struct strbuf *json);

#endif
