/* SPDX-License-Identifier: BSD-3-Clause */
/* A file that the user named for a result: a trace, or the output of a job.
 *
 * A command that fails before outfile_begin() leaves an old file unchanged and creates no new one.
 * A program is never overwritten, because naming one here is a mistake. The first failure is
 * printed on stderr with a remedy. */
#ifndef TRACER_OUTFILE_H
#define TRACER_OUTFILE_H

#include "base/check.h"

#include <stdbool.h>

enum outfile_mode {
    /* Written to a temporary file and renamed when complete. Falls back to OUTFILE_LIVE for a
     * device or a read-only directory. */
    OUTFILE_WHOLE,
    OUTFILE_LIVE,   /* emptied by outfile_begin() and flushed after each write */
    OUTFILE_APPEND, /* the same, but not emptied */
    OUTFILE_NEW     /* the same, but it must not exist, and only its owner may read it */
};

struct outfile;

/* Messages begin with |program|, which is not copied. NULL and errno on failure. */
struct outfile *outfile_open(const char *program, const char *path, enum outfile_mode mode);
/* Commits to producing a result. Call before the first write. */
void outfile_begin(struct outfile *file);
void outfile_write(struct outfile *file, const char *text, size_t length);
void outfile_print(struct outfile *file, const char *format, ...) PRINTF_LIKE(2, 3);
/* Marks the file as incomplete because of the errno value |failure|. */
void outfile_fail(struct outfile *file, int failure);
/* Closes and frees |file|, which may be NULL. Returns 0, or -1 if it is incomplete. */
int outfile_close(struct outfile *file);

/* Checks the first bytes, because on some file systems every file is executable. */
bool file_is_program(const char *path);

#endif
