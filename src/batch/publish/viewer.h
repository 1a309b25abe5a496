/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the runs of the virtual machine, asks them for reports and gives them orders
 * (jobs/run_report.h), for `pvm runs`, `pvm status` and `pvm web`.
 *
 * A viewer has a context of its own, and leaves the caller's context and buffers as they were. One
 * thread at a time may use it. A run has at most one unanswered question of each viewer, besides
 * orders, so nothing piles up before a run that is stopped.
 */
#ifndef PUBLISH_VIEWER_H
#define PUBLISH_VIEWER_H

#include "jobs/run_report.h"

enum run_contact {
    CONTACT_ANSWERS,
    CONTACT_SILENT,  /* it owes an answer: it is stopped or busy, or its host is silent */
    CONTACT_FOREIGN, /* it speaks another RUNS_VERSION */
    CONTACT_GONE     /* it is no longer listed; before its last phase: it was killed or lost */
};

/* Its texts and lists are valid until the next call that takes the viewer, except viewer_find(). */
struct seen_run {
    struct run_entry entry;
    const char *name; /* the entry's; while several runs have that, with "@" and part of its id */
    int tid;          /* of the task that answers */
    const char *host; /* of that task: for a detached run, of its controller */
    enum run_contact contact;
    uint64_t silent_us;       /* with CONTACT_SILENT, for how long */
    bool has_report;          /* else |report| has zeros and empty texts */
    struct run_report report; /* the latest */
    uint64_t started_us;      /* since 1970, by the first report and this computer's clock */
};

struct viewer {
    struct seen_run **runs; /* in the order in which they were found */
    size_t count, capacity;
    int context;
    uint32_t last_number;
};

/* These return 0 or an error of PVM. A viewer begins as zeros. The setting PVM_PATIENCE multiplies
 * each |wait_us|. */

/* Brings |runs| up to date. It returns when all have answered, or after |wait_us|; a run that was
 * silent before is not waited for again. Runs that are gone stay until viewer_forget(). */
int viewer_look(struct viewer *viewer, bool wants_jobs, uint64_t wait_us);
/* Takes the next report, if one comes within |wait_us|. A run sends its last one unasked. */
int viewer_listen(struct viewer *viewer, uint64_t wait_us);
/* Gives an order about |job| or RUN_ALL_JOBS. Unless |run| is silent then, |is_refused| and
 * |reply| of its report tell the outcome. A silent run follows the order when it goes on. With
 * ORDER_NONE this asks one run for a report with its jobs. */
int viewer_order(struct viewer *viewer, struct seen_run *run, enum run_order order, uint64_t job,
                 uint64_t wait_us);
/* The same for ORDER_SET. */
int viewer_set(struct viewer *viewer, struct seen_run *run, const char *words, uint64_t wait_us);

/* By its |name|, or by its tid as in "t40002". One that is gone comes last. NULL = none. */
struct seen_run *viewer_find(const struct viewer *viewer, const char *name);
/* Frees |run|. */
void viewer_forget(struct viewer *viewer, struct seen_run *run);
void viewer_forget_gone(struct viewer *viewer);
void viewer_close(struct viewer *viewer);

#endif
