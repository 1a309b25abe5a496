/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Remembers who has changed each file of the working directory in this run, and which appends have
 * been made. A run that can be resumed or fetched again keeps this in a file as well, so that each
 * append is made exactly once, also after a kill or a power cut.
 *
 * An append takes four steps: its intention is logged, the log is synchronised, the bytes are
 * written and synchronised, and the change is logged. So only the last intention can be open, and
 * write_log_open() settles it before anything else is stored.
 *
 * The file has the records of run/protocol/protocol.h, with a key as their number. Each body ends
 * with a hash of the rest, and the log ends at the first that is wrong.
 */
#ifndef RUN_STORING_WRITE_LOG_H
#define RUN_STORING_WRITE_LOG_H

#include "os/digest.h"
#include "run/util/file.h"

#define WRITE_LOG_ENDING ".appends" /* of its name, in an attached run */

/* Of one file. A job number of 0 means none. */
struct file_writers {
    uint64_t job, earlier_job; /* the last two that have done more than overwrite it */
    /* The version that has come back last. */
    uint64_t returned_job, returned_us; /* since 1970 */
    struct digest digest;               /* unknown if the job has only appended or overwritten */
    bool is_beside;
    uint64_t generation; /* advances when an append has to create the file */
};

/* One job's change to one file. */
struct logged_change {
    uint64_t start_us; /* of the attempt */
    /* Of an append. */
    uint64_t generation, offset, length;
    struct digest digest;
};

struct write_log_setup {
    const char *path;     /* is made by the first record */
    bool continues;       /* else an existing file is removed */
    bool has_all_changes; /* else the file only has the appends */
};

/* Without this call nothing is kept in a file. Adds a message to the word list |doubts| if a power
 * cut has left a file torn beyond repair. */
void write_log_open(struct write_log_setup setup, struct strbuf *doubts);
/* Forgets everything, and with |removes| also the file. */
void write_log_close(bool removes);
/* The file, if this process has written it; or else NULL. */
const char *write_log_path(void);

/* Zeros if there are none. */
struct file_writers write_log_writers(const char *path);
void write_log_put_writers(const char *path, struct file_writers writers, bool is_append);

/* Returns the change with this |key| if an earlier process has logged it, or else NULL. */
const struct logged_change *write_log_find(uint64_t key);
/* For a change that is no append. */
void write_log_put_change(uint64_t key, uint64_t start_us);
/* These two enclose the writing of |bytes| at the end of |path|, which is |change.offset| or later.
 * They return 0, or -1 with errno; the first also sets |error|. */
int write_log_begin_append(uint64_t key, struct logged_change change, const char *path,
                           const char *bytes, struct strbuf *error);
int write_log_end_append(uint64_t key, struct logged_change change, const char *path);

#endif
