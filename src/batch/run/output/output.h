/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where the results of jobs go: standard output and error or the folder or table of --results,
 * returned files, and last the job log. Nothing of an attempt appears before output_commit(),
 * except with --line-buffer. Failures are put in |error|.
 */
#ifndef RUN_OUTPUT_OUTPUT_H
#define RUN_OUTPUT_OUTPUT_H

#include "run/output/results_table.h"
#include "run/output/resume.h"

struct output {
    const struct options *options;
    struct display *display;
    struct strbuf *error;
    const struct strbuf *variables; /* as in struct resume */
    bool rewrites;           /* log and table may have these jobs already: run/util/rewrite.h */
    bool is_open;
    struct joblog log;
    struct committer committer;
    struct spool_file spools;
    struct printer printer;
    struct results_table table;
    struct resume resume;
    uint64_t conflict_count;   /* of run/storing/writers.h */
    bool has_unlogged_success; /* its files are stored, but it will run again */
};

/* The first three members are set, and perhaps the next two. 0 or -1. */
int output_open(struct output *output);
/* After a rewrite has caught up: commits it, and cuts off what log and table have beyond it. */
void output_cut_rest(struct output *output);
/* Follows output_open(), also after its failure. Without that call it does nothing. Sets the error
 * if jobs have conflicted over a file. */
void output_close(struct output *output);
/* True if the results follow each other, so that -k matters. */
bool output_has_order(const struct output *output);
void output_take(struct output *output, struct job *job, uint32_t stream, const char *bytes,
                 size_t length);
void output_commit(struct output *output, struct job *job);
/* The part of that which stores the returned files (run/storing/returned.h). A job that has
 * succeeded fails if they conflict with those of another, so that --resume does not hide that. */
void output_store_files(struct output *output, struct job *job, enum attempt_fate fate,
                        struct strbuf *error);
/* Forgets the output of the job's latest attempt. */
void output_discard(struct output *output, struct job *job);

#endif
