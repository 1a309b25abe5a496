/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The job log, in the columns of GNU parallel, whose own logs are read too. A job is done when its
 * whole line is there; the line is written after the job's output and files.
 *
 * A run that dies between the two would write that output again when resumed. So if the output goes
 * to a file, LOG.pending says how far the job being written reaches, and a resumed run that appends
 * to the same file cuts that part off first. Calls return 0, or -1 with |error| set.
 */
#ifndef RUN_OUTPUT_JOBLOG_H
#define RUN_OUTPUT_JOBLOG_H

#include "run/protocol/job.h"
#include "run/util/rewrite.h"

struct joblog_line {
    uint64_t number, sent_bytes, output_bytes;
    bool has_failed;
    bool is_of_parallel; /* its host is ":" */
    bool lacks_end;      /* so the command may be cut short */
    const char *command;
};

typedef void (*joblog_reader_f)(void *context, const struct joblog_line *line);

struct joblog {
    /* Set by the caller. */
    const char *path; /* NULL = no log, and the calls do nothing */
    struct strbuf *error;
    joblog_reader_f reader; /* gets the lines of earlier runs; NULL = the run does not resume */
    void *context;
    int output_fd; /* that is guarded; 0 = none */
    bool rewrites; /* the file is not emptied first */

    int fd;
    struct rewrite rewrite;
    struct strbuf last_line; /* that lacked its end, and is cut off */
    char pending_path[PATH_BYTES];
    int pending_fd; /* 0 = not open */
    struct pending_output {
        uint64_t log_bytes, inode, from, to; /* all 0 between jobs */
    } pending;
};

/* Locks and reads the file. Without a reader it is emptied, unless its path begins with '+'. A file
 * that is no job log is refused. With |is_dry| nothing is changed. */
int joblog_open(struct joblog *log, bool is_dry);
void joblog_close(struct joblog *log);
/* Puts back the line that lacked its end and has proved whole. False if its output is gone. */
bool joblog_restore(struct joblog *log);
/* Call it before |length| more bytes of a job's output are written. */
int joblog_announce_output(struct joblog *log, size_t length);
int joblog_write(struct joblog *log, const struct job *job, uint64_t number, const char *command);

/* Changes |text|, which has |length| bytes and a NUL; |line| points into it. False if invalid. */
bool joblog_parse(char *text, size_t length, struct joblog_line *line);

#endif
