/* SPDX-License-Identifier: BSD-3-Clause */
/* The report of a detached run that comes from its files, and not from the run. pvm-run makes it
 * (run/detached/summary.h) and passes it to the console of the same release, as words that each end
 * with NUL. Unlike the messages of jobs/run_report.h, these leave every text as it is. No I/O. */
#ifndef JOBS_STORED_RUN_H
#define JOBS_STORED_RUN_H

#include "base/str.h"
#include "jobs/run_report.h"

enum stored_source {
    STORED_LOCATOR, /* as it was last seen; without failures, notes and the path of its results */
    STORED_JOURNAL, /* that nobody writes */
    STORED_BUSY,    /* a journal whose virtual machine waits for a majority */
    STORED_LIVE     /* the journal of a controller */
};

struct stored_run {
    const char *name, *host; /* of its last controller */
    enum stored_source source;
    bool is_stopped; /* also after its last job; the report's remark says why */
    bool is_fetched;
    const char *trouble; /* with the journal, or "" */
    const char *notes;   /* lines */
    struct run_report report;
    struct run_job failures[RUN_FAILURES_MAX]; /* the items of its list: those with the first ids */
};

void stored_run_write(struct strbuf *out, struct stored_run *run);
/* False at the end, and with |in| bad if that is no such report. The texts point into |in|. */
bool stored_run_read(struct rd *in, struct stored_run *run);
/* Appends lines about the first failures of |report|. */
void stored_run_tell_failures(struct strbuf *text, const struct run_report *report);

#endif
