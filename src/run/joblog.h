/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The job log, in the columns of GNU parallel. A job is done when its whole line is there; the line
 * is written after the job's output and files.
 *
 * A run that dies between the two would print that output again when resumed. So if standard output
 * is a file, LOG.pending says how far the job being printed reaches, and a resumed run that appends
 * to the same file cuts that part off first. Calls return 0, or -1 with |error| set.
 */
#ifndef RUN_JOBLOG_H
#define RUN_JOBLOG_H

#include "base/map.h"
#include "run/job.h"

/* The last line about a job in the log of earlier runs. */
struct joblog_entry {
    uint32_t output_bytes; /* at least */
    unsigned command_hash : 30, is_done : 1, has_failed : 1;
};

struct joblog {
    const char *path; /* NULL = no log, and the calls do nothing */
    int fd;
    struct strbuf *error;
    struct map pages; /* of entries */
    char pending_path[PATH_BYTES];
    int pending_fd; /* 0 = not open */
    bool guards_output;
    struct pending_output {
        uint64_t log_bytes, inode, from, to; /* all 0 between jobs */
    } pending;
};

/* Locks the file, and reads it if the run |resumes|. Else it is emptied, unless |path| begins with
 * '+'. A file that is no job log is refused. With |is_dry| nothing is changed. */
int joblog_open(struct joblog *log, const char *path, bool resumes, bool is_dry,
                struct strbuf *error);
void joblog_close(struct joblog *log);
struct joblog_entry joblog_find(const struct joblog *log, uint64_t job);
/* Call it before |length| more bytes of a job's output are printed. */
int joblog_announce_output(struct joblog *log, size_t length);
int joblog_write(struct joblog *log, const struct job *job, const char *command);

unsigned joblog_hash(const char *command);
/* |line| lacks its line end. False if it is invalid. */
bool joblog_parse(const char *line, uint64_t *job, struct joblog_entry *entry);

#endif
