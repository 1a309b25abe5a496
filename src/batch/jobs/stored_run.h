/* SPDX-License-Identifier: BSD-3-Clause */
/* The report of a detached run that comes from its files, and not from the run. pvm-run makes it
 * (runs/verbs/summary.h) and passes it to the console or page of the same release, as words that
 * each end with NUL. Unlike the messages of jobs/run_report.h, these leave every text as it is. No
 * I/O. */
#ifndef JOBS_STORED_RUN_H
#define JOBS_STORED_RUN_H

#include "base/str.h"
#include "jobs/run_report.h"

enum stored_source {
    STORED_LOCATOR, /* as it was last seen; without failures, notes and the path of its results */
    STORED_JOURNAL, /* a journal that nobody writes */
    STORED_BUSY,    /* a journal whose virtual machine waits for a majority */
    STORED_LIVE,    /* the journal of a controller */
    STORED_FOREIGN  /* a journal that a virtual machine of another protocol writes */
};

struct stored_run {
    const char *name, *host; /* of its last controller */
    enum stored_source source;
    bool is_stopped; /* also after its last job; the report's remark says why */
    bool is_fetched;
    const char *trouble; /* with the journal, or "" */
    const char *notes;   /* lines */
    struct run_report report;
    struct run_job failures[RUN_FAILURES_MAX]; /* the items of its list: those with the last ids */
};

enum { STORED_JOBS_MAX = 5000, STORED_CONTROLLERS_MAX = 100 };

/* The page gets this behind a stored_run. The controllers and then the jobs follow it, the oldest
 * first. A controller is written as a job with a start, a host, and as its status why it began. */
struct stored_history {
    uint64_t elapsed_us;  /* up to the last result, or up to now if the run goes on */
    const char *delivery; /* sentences on where the results are for the user */
    bool has_arrived;     /* the user has them all */
    bool can_fetch;       /* a fetch would bring files to the run's folder, and print nothing */
    bool has_logged_in;   /* on other hosts, for this report */
    uint64_t controller_count, job_count;
};

void stored_run_write(struct strbuf *out, struct stored_run *run);
/* False at the end, and with |in| bad if that is no such report. The texts point into |in|. */
bool stored_run_read(struct rd *in, struct stored_run *run);
/* Likewise. The readers return false if |in| is bad. */
void stored_history_write(struct strbuf *out, struct stored_history history);
bool stored_history_read(struct rd *in, struct stored_history *history);
void stored_job_write(struct strbuf *out, struct run_job job);
bool stored_job_read(struct rd *in, struct run_job *job);
/* The next word of |in|; without one, "" and |in| is bad. */
const char *stored_run_read_word(struct rd *in);
/* Appends the last few lines that a failed |job| has written, each behind |margin|. */
void stored_run_tell_lines(struct strbuf *text, const char *margin, const struct run_job *job);
/* Appends lines about the last failures of |report|. */
void stored_run_tell_failures(struct strbuf *text, const struct run_report *report);

#endif
