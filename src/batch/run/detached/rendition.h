/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes of the records of a journal what `pvm run` makes of its jobs (run/output/output.h): either
 * the files, or what it prints. Failures are put in |error|.
 */
#ifndef RUN_RENDITION_H
#define RUN_RENDITION_H

#include "durable/catalog.h"
#include "run/output/output.h"
#include "run/journal/spec.h"

enum rendition_kind {
    RENDITION_FILES, /* results, returned files and the log */
    RENDITION_PRINT, /* the output of each job that has ended */
    RENDITION_LIVE   /* the lines of all attempts, and messages */
};

struct rendition {
    /* Set by the caller. */
    enum rendition_kind kind;
    const struct catalog *catalog;
    struct strbuf *error;
    uint64_t only_job;     /* 0 = all */
    uint64_t stored_count; /* the files of so many results are there, so these are only listed */
    void (*say)(void *context, const char *text); /* as in struct display */
    void *context;

    struct spec spec;
    struct display display;
    struct output output;
    struct map attempts, held; /* by job; with -k those that wait for earlier ones */
    uint64_t next_job;
};

/* When the catalog has the spec. 0 or -1; rendition_close() follows either way. */
int rendition_open(struct rendition *rendition);
/* |record| has been applied to the catalog, and does not begin before |offset|. */
void rendition_take(struct rendition *rendition, const struct journal_record *record,
                    uint64_t offset);
/* Gives out the jobs that wait for earlier ones. */
void rendition_flush(struct rendition *rendition);
/* A later rendition of the files needs no output before this offset, which is at most |end|. */
uint64_t rendition_needs(const struct rendition *rendition, uint64_t end);
void rendition_close(struct rendition *rendition);

#endif
