/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The evidence and the verdicts in the journal of a detached run (run/verdict/judge.h).
 *
 * Only the user's computer can judge what jobs have used outside their directory, and it may be
 * away for days. So the controller stores the evidence and goes on, and a verdict may reject
 * results that the journal has had for long. It names the results that it concerns by their
 * numbers, so it has the same effect right after its evidence as at the end of the journal. Readers
 * rely on that: they apply it early, and never deliver a result that is rejected later.
 */
#ifndef DURABLE_REJECTION_H
#define DURABLE_REJECTION_H

#include "base/map.h"
#include "base/str.h"
#include "durable/journal.h"

/* The numbers stand in journals. */
enum rejection_kind {
    REJECTS_NOTHING,
    REJECTS_JOB,          /* it fails */
    REJECTS_HOST,         /* its later results are discarded, and their jobs are open again */
    REJECTS_HOST_IN_PLACE /* those jobs fail instead, because their files cannot be discarded */
};

/* The sender of some evidence. */
struct suspect {
    uint64_t job;
    uint64_t result_count; /* of the run, when the evidence came */
    uint32_t worker;
    bool is_in_place; /* its jobs work in the user's directory */
    struct rd host;
};

/* The body of a JOURNAL_EVIDENCE. */
struct journal_evidence {
    struct suspect suspect;
    struct rd bytes;
};

/* The body of a JOURNAL_VERDICT. */
struct journal_verdict {
    enum rejection_kind kind;
    struct suspect suspect;
    struct rd text;
};

/* A bad verdict, as a catalog keeps it. */
struct rejection {
    uint64_t evidence; /* its number, from 1; 0 = the controller has judged it */
    enum rejection_kind kind;
    uint64_t job, result_count;
    uint32_t worker;
    bool is_lifted; /* the host may get jobs again */
    struct strbuf host, text;
};

/* Begins as zeros. */
struct rejections {
    uint64_t evidence_count, judged_count;
    struct wr unjudged; /* from |unjudged_start| on, the bodies of that evidence as texts */
    size_t unjudged_start;
    struct rejection *items;
    size_t count, capacity;
    struct map lost_hosts; /* hash of a name -> 1 + the index of its rejection, unless lifted */
    struct map discarded;  /* a set of result numbers */
};

void journal_put_evidence(struct wr *out, const struct journal_evidence *evidence);
/* All evidence up to |number| is judged by this. */
void journal_put_verdict(struct wr *out, uint64_t number, const struct journal_verdict *verdict);
/* The readers return false for an invalid body. */
bool journal_read_evidence(struct rd body, struct journal_evidence *evidence);
bool journal_read_verdict(struct rd body, struct journal_verdict *verdict);

/* These return 0, or -1 without memory. */
int rejections_add_evidence(struct rejections *rejections, struct rd body);
int rejections_add(struct rejections *rejections, uint64_t number,
                   const struct journal_verdict *verdict);
/* Sets the oldest evidence without a verdict, or returns false. It lasts until the next change. */
bool rejections_next_evidence(const struct rejections *rejections,
                              struct journal_evidence *evidence);
/* Returns 1 + the index of the rejection by which the run has lost |host|, or 0. */
uint32_t rejections_find_host(const struct rejections *rejections, struct rd host);
/* Returns the bad verdict on the evidence |number|, or nullptr. */
const struct rejection *rejections_find_evidence(const struct rejections *rejections,
                                                 uint64_t number);
/* All hosts may get jobs again. */
void rejections_lift(struct rejections *rejections);
void rejections_fini(struct rejections *rejections);

#endif
