/* SPDX-License-Identifier: BSD-3-Clause */
/* The body of a RECORD_USED: the files of its working directory that a job has used. No I/O. */
#ifndef RUN_PROTOCOL_USED_FILES_H
#define RUN_PROTOCOL_USED_FILES_H

#include "run/util/text.h"

struct used_files {
    uint64_t age_us; /* since the job started */
    bool has_gap;    /* some may be missing */
    struct rd rest;  /* the files that used_files_next() has yet to give */
};

struct used_file {
    const char *name;              /* "DIRECTORY/." or "." for a listing */
    bool is_changed;               /* by the job */
    bool is_marker;                /* the job has looked for it in vain, and leaves it empty */
    uint64_t size_bytes, mtime_ns; /* as the job found it */
};

/* Appends a file to the |list|, which can then serve as the |rest| of used_files_put(). */
void used_files_add(struct wr *list, const struct used_file *file);
void used_files_put(struct strbuf *batch, uint64_t job, const struct used_files *files);
struct used_files used_files_read(struct rd body);
/* Returns false at the end, and at a damaged entry. The name points into the body. */
bool used_files_next(struct used_files *files, struct used_file *file);

#endif
