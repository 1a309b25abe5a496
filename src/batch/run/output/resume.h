/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the jobs that earlier runs have done. With a log, a job is known by its command, and by the
 * digest of a block or an input that this does not show; its number only tells equal jobs apart.
 * Without a log it is known by its folder. The log also has a digest of what --env has passed,
 * which is only compared: a new token or socket must not repeat a run.
 *
 * Inputs are read once, so a job whose command is logged under a later number cannot know whether
 * it has moved or has a twin there. It borrows that line. If the twin comes, the borrower runs in
 * its turn.
 */
#ifndef RUN_OUTPUT_RESUME_H
#define RUN_OUTPUT_RESUME_H

#include "base/map.h"
#include "run/output/joblog.h"
#include "run/output/joblog_index.h"
#include "run/protocol/display.h"

struct resume {
    /* Set by the caller. */
    const struct options *options;
    struct display *display;
    struct joblog *log;
    const struct strbuf *variables; /* word list: those of --env; may be NULL */
    bool has_folder;                /* of --results */

    struct joblog_index index;
    struct joblog_entry last; /* of a last line without its end; number 0 = none */
    struct map old_blocks;    /* the old digests in the log: os/digest.h */
    struct map loans;         /* by the number of the line that is borrowed */
    struct map log_numbers;   /* of jobs whose failure is logged under another number */
    uint32_t highest_slot;
    uint64_t moved_count, changed_count, failed_count;
    char env_mark[24];        /* "" without variables */
    uint64_t other_env_count; /* of the jobs that have succeeded with another mark */
    bool has_told_blocks;
    int64_t printed_bytes;        /* in the file of standard output, less those of skipped jobs */
    uint64_t unchecked_count;     /* of jobs that were skipped by their folder alone */
    uint64_t missing_count;       /* of the files that skipped jobs have returned */
    char missing_one[PATH_BYTES]; /* the first of those files */

    struct failure *failures; /* for --retry-failed */
    size_t failure_count, failure_capacity, retried_count;
    uint64_t retried_number;
};

/* The first five members are set. Opens the log, and reads it if the run resumes. 0 or -1. */
int resume_open(struct resume *resume);
void resume_close(struct resume *resume);
/* True if the log has jobs of earlier runs that count. */
bool resume_goes_on(const struct resume *resume);
/* True if the job need not run. Else |binding| may have become that of a borrower. */
bool resume_skips(struct resume *resume, struct binding *binding, struct block *block);
/* For --retry-failed: gives the next command that failed as the only value. False at the end. */
bool resume_next_failure(struct resume *resume, struct binding *binding);
/* Writes the job's line, which replaces that of its earlier failure. 0 or -1. */
int resume_log(struct resume *resume, const struct job *job, const char *command);
/* Tells of skipped failures, of changes, and of what skipped jobs have not left. */
void resume_summarise(const struct resume *resume, bool has_read_all);

#endif
