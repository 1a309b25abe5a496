/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A file that the user named for a result: a trace, or the output of a job. A command that fails
 * before outfile_begin() leaves an old file as it was and makes no new one. A program is never
 * written over: its name in this place is a slip.
 *
 * Every failure is told once on standard error, with a remedy.
 */
#ifndef TRACER_OUTFILE_H
#define TRACER_OUTFILE_H

#include "base/check.h"

#include <stdbool.h>
#include <stddef.h>

enum outfile_mode {
    /* Written beside and renamed when whole. Where that cannot be (a device, a directory that takes
     * no new file), as OUTFILE_LIVE. */
    OUTFILE_WHOLE,
    OUTFILE_LIVE,   /* emptied by outfile_begin(); others may read along */
    OUTFILE_APPEND, /* the same, but not emptied */
    OUTFILE_NEW     /* the same, but it must not exist, and only its owner may read it */
};

struct outfile;

/* Messages begin with |program|, which is not copied. NULL and errno on failure. */
struct outfile *outfile_open(const char *program, const char *path, enum outfile_mode mode);
/* There will be a result. Comes before the first write. */
void outfile_begin(struct outfile *file);
void outfile_write(struct outfile *file, const char *text, size_t length);
void outfile_print(struct outfile *file, const char *format, ...) PRINTF_LIKE(2, 3);
/* Something that belongs in the file is missing because of the errno value |failure|. */
void outfile_fail(struct outfile *file, int failure);
/* 0, or -1 if something is missing in it. NULL is fine. */
int outfile_close(struct outfile *file);

/* Judged by its first bytes: on some file systems every file is executable. */
bool file_is_program(const char *path);

#endif
