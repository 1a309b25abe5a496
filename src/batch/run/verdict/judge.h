/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides whether programs on other hosts have got the user's version of each file, and whether
 * their results reach her (pvm-files(7), "The rule").
 *
 *     her computer                          a host that lacks some of her files
 *     judge_brief()      ---- brief ---->   witness_open()
 *     judge_evidence()   <-- evidence ---   witness_testify(), from the record of run/watch
 *
 * Both are plain bytes, which each caller carries in its own way. Several pieces of evidence may be
 * joined. A witness reports most facts only once, so the caller delivers all evidence, also that of
 * a cancelled job, and before any result that the host sends later. All calls block.
 */
#ifndef RUN_VERDICT_JUDGE_H
#define RUN_VERDICT_JUDGE_H

#include "run/verdict/work.h"

enum verdict {
    VERDICT_GOOD,
    VERDICT_BAD_READ, /* the work may be right on another host */
    VERDICT_BAD       /* the command fails, and its files still come back */
};

/* Begins as zeros, and may gather several judgements. */
struct findings {
    bool has_bad_read, has_other; /* both may hold */
    /* A word list of at most a few sentences without a subject, such as "read ~/k.txt on north,
     * which differs from yours; send yours with ...". The caller adds one, such as "job 3". */
    struct strbuf messages;
    struct strbuf hints;    /* word list: run/verdict/hints.h; show them only if the run fails */
    struct strbuf deferred; /* the evidence that only her computer can judge */
};

struct judge;

/* On her computer, before the first program starts. */
struct judge *judge_open(const struct judge_plan *plan);
/* For a detached run, from the stored |brief|. On its controller the judge decides what it can, and
 * defers the rest. With |is_at_home| it judges such deferred evidence. nullptr if |brief| is
 * damaged. */
struct judge *judge_open_away(struct rd brief, bool is_at_home);
/* Accepts nullptr. */
void judge_close(struct judge *judge);

/* At home, for a detached run whose directory is sent again: brings the brief's list of that
 * directory up to date. Returns true if it has changed. */
bool judge_list_again(struct judge *judge);
/* It has no secret, and may be stored. */
const struct strbuf *judge_brief(const struct judge *judge);
/* Adds to |findings|, and returns the verdict on this |evidence|. If both kinds are found it is
 * VERDICT_BAD_READ, because the work may then be right elsewhere. */
enum verdict judge_evidence(struct judge *judge, const char *host, struct rd evidence,
                            struct findings *findings);
/* The same for evidence that the witness gave no later than |given_us| since 1970, by this
 * computer's clock. A file that she has made while it was on its way was not missed. */
enum verdict judge_evidence_at(struct judge *judge, const char *host, struct rd evidence,
                               uint64_t given_us, struct findings *findings);
void findings_fini(struct findings *findings);

#endif
