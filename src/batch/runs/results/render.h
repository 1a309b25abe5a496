/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the journal of a detached run into the result files, or into the text that an attached run
 * would print (run/output/output.h). Failures are put in |error|. */
#ifndef RUNS_RESULTS_RENDER_H
#define RUNS_RESULTS_RENDER_H

#include "durable/catalog.h"
#include "run/output/output.h"
#include "runs/journal/spec.h"
#include "runs/results/conflicts.h"
#include "runs/results/judging.h"

enum render_kind {
    RENDER_FILES, /* results, returned files and the log */
    RENDER_PRINT, /* the output of each job that has ended, once */
    RENDER_LIVE   /* the lines of all attempts, and messages */
};

struct renderer {
    /* Set by the caller. */
    enum render_kind kind;
    const struct catalog *catalog;
    /* The journal as far as it was read before; NULL for RENDER_LIVE. A result that a retry has
     * replaced there is only listed in log and table, and a later one is not printed. */
    const struct catalog *known;
    struct strbuf *error;
    uint64_t only_job;     /* 0 = all */
    uint64_t stored_count; /* the files of so many results are there, so these are only listed */
    bool is_own_computer, is_own_folder;                          /* as in struct destination */
    void (*say)(void *context, const char *text, bool is_remark); /* as in struct display */
    void *context;
    uint64_t dropped_count; /* so many first results may lack their output */

    struct judging judging; /* the caller advances it before render_take() */

    bool has_printed_discarded; /* lines of an attempt whose host was lost by a verdict */
    uint64_t lacking_count;     /* of the dropped results that were wanted; render_close() tells */
    struct spec spec;
    struct display display;
    struct output output;
    struct map attempts, held; /* by job; with -k those that wait for earlier ones */
    uint64_t next_job;
    struct strbuf manifest;     /* new entries, which the caller takes: runs/results/manifest.h */
    struct conflicts conflicts; /* the caller submits and commits them */
};

/* When the catalog has the spec. 0 or -1; render_close() follows either way. */
int render_open(struct renderer *renderer);
/* |record| has been applied to the catalog, and does not begin before |offset|. */
void render_take(struct renderer *renderer, const struct journal_record *record, uint64_t offset);
/* Gives out the jobs that wait for earlier ones. */
void render_flush(struct renderer *renderer);
/* A later renderer of the files needs no output before this offset, which is at most |end|. */
uint64_t render_needs(const struct renderer *renderer, uint64_t end);
void render_close(struct renderer *renderer);

#endif
