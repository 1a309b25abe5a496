/* SPDX-License-Identifier: BSD-3-Clause */
/* A parsed hostfile (HF-1 to HF-8): the hosts to start, options for hosts added later, and
 * defaults. The struct owns its specs. hostfile/hostline.h parses single lines. */
#ifndef HOSTFILE_HOSTFILE_H
#define HOSTFILE_HOSTFILE_H

#include "base/log.h"
#include "hostfile/hostline.h"

enum {
    HOSTFILE_LINES_MAX = 65536,
    HOSTFILE_ERROR_BYTES = 256,
    HOSTFILE_HOSTS_MAX = 4095,
    HOSTFILE_BYTES_MAX = 4 * 1024 * 1024
};

struct hostfile {
    struct host_spec *specs; /* in the order of the file, each with the defaults that held there */
    size_t count;
    size_t capacity;
    struct host_spec defaults; /* of the last line with a `*` */
    size_t errors;           /* lines left out */
};

/* Goes through the lines of a text. It begins as zeros, but for |rest|. */
struct hostfile_cursor {
    const char *rest;
    struct host_spec defaults; /* of the last line with a `*` */
    /* The present line: */
    unsigned number;
    const char *text; /* without its line end */
    size_t length;
    struct host_line line;            /* its specs have the defaults; one may have the name `*` */
    char error[HOSTFILE_ERROR_BYTES]; /* empty for a valid line */
};

/* Returns 1 for a further line, 0 at the end, or -1 without memory. */
int hostfile_next(struct hostfile_cursor *cursor);
void hostfile_cursor_fini(struct hostfile_cursor *cursor);
/* False for `*`, and for a host with `&`. */
bool hostfile_starts(const struct host_spec *spec);

void hostfile_init(struct hostfile *hostfile);
void hostfile_fini(struct hostfile *hostfile);
/* A static text that explains why these bytes are not a hostfile, or NULL if they may be one. */
const char *hostfile_fault(const void *bytes, size_t length);
/* Parses |text|. Skips each invalid line and logs it as `name:line: why`. Returns 0, or -1 without
 * memory; |hostfile| is then empty. */
int hostfile_read(struct hostfile *hostfile, const char *name, const char *text,
                  const struct log_sink *log);
/* The entry for |name|, or NULL. Among several, one that states no login or port comes first. */
const struct host_spec *hostfile_find(const struct hostfile *hostfile, const char *name);
/* The line that would complete |spec| although it starts another destination, or NULL. */
const struct host_spec *hostfile_find_namesake(const struct hostfile *hostfile,
                                               const struct host_spec *spec);
/* Completes a host that is added later: from its line when it has one, else from the defaults
 * (HF-3, HF-4). 0, or -1 without memory. */
int hostfile_complete(const struct hostfile *hostfile, struct host_spec *spec);
/* The settings of the master itself: its own line, else the defaults (HF-6). */
const struct host_spec *hostfile_own(const struct hostfile *hostfile, const char *name);

#endif
