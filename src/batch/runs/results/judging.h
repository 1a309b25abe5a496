/* SPDX-License-Identifier: BSD-3-Clause */
/* Judges the evidence in the journal of a detached run by the files of this computer, and gives the
 * verdicts to the run (durable/rejection.h). Each piece is judged once, by the first reader, so the
 * user's later changes do not spoil results that she has already got. */
#ifndef RUNS_RESULTS_JUDGING_H
#define RUNS_RESULTS_JUDGING_H

#include "run/plan/plan.h"
#include "run/verdict/judge.h"
#include "runs/query/run_client.h"

/* Set |known|, and begin the others as zeros. */
struct judging {
    const struct catalog *known; /* may be nullptr; it has read further, and its verdicts hold */
    struct judge *judge;
    uint64_t brief_count; /* of the catalog, when |judge| was opened */
    struct wr verdicts;   /* the bad ones that the run has yet to get, as records */
    uint64_t count;       /* of the evidence that is judged, if the run has yet to hear of it */
};

/* Appends the JOURNAL_BRIEF of a new run to |records|. */
void judging_put_brief(struct wr *records, const struct plan *plan);
/* Appends a further one if that is needed, when the user sends her directory again. */
void judging_renew_brief(struct wr *records, const struct catalog *catalog);

/* Judges all new evidence of |catalog|, and applies the verdicts to it. 0, or -1 with |error|. */
int judging_advance(struct judging *judging, struct catalog *catalog, struct strbuf *error);
/* Appends the new verdicts to the journal. A run without a controller only misses good ones, and a
 * bad one is then an error. 0, or -1 with |error|. */
int judging_submit(struct judging *judging, struct run_client *client, struct strbuf *error);
void judging_fini(struct judging *judging);

#endif
