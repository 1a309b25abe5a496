/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Holds output or a block until its job is done. A spool keeps less than one chunk in memory; whole
 * chunks go to one nameless temporary file, whose space is reused. With |may_overflow| that takes
 * at most half of the room in TMPDIR if the working directory has more; further chunks then go to a
 * second file there. Both structs begin as zeros. Calls return 0, or -1 with errno.
 */
#ifndef RUN_UTIL_SPOOL_H
#define RUN_UTIL_SPOOL_H

#include "run/util/sync_batch.h"
#include "run/util/system.h"

#include <sys/types.h>

struct chunk_list {
    uint32_t *items;
    size_t count, capacity;
};

struct spool_file {
    bool may_overflow;   /* set by an owner that reads only by spool_read() */
    int fd, overflow_fd; /* in TMPDIR and in the working directory; 0 = none yet */
    uint32_t overflow_chunk; /* the first one in that */
    uint32_t chunk_count;
    struct chunk_list unused;
    size_t memory_bytes; /* of all spools */
};

struct spool {
    struct chunk_list chunks;
    struct strbuf tail;
};

typedef int (*spool_reader_f)(void *context, const char *bytes, size_t length);

int spool_add(struct spool_file *file, struct spool *spool, const void *bytes, size_t length);
/* Gives the content to |reader| piece by piece, until that fails. */
int spool_read(const struct spool_file *file, const struct spool *spool, spool_reader_f reader,
               void *context);
/* Sets |error| after spool_read() has failed, unless the reader has. Returns -1. */
int spool_fail_to_read(struct strbuf *error);
/* Writes the hidden name under which |path| is made, and returns it. */
const char *spool_draft_of(const char *path, char draft[PATH_BYTES]);
/* Makes the file |path| and its folders, and adds it to |syncs|. The file appears whole or not at
 * all. If it |is_mark|, and so says that a job is done, it appears only in sync_batch_commit().
 * Sets |error|, and does nothing after an earlier error. */
void spool_store(const struct spool_file *file, const struct spool *spool, const char *path,
                 bool is_mark, struct sync_batch *syncs, struct strbuf *error);
void spool_clear(struct spool_file *file, struct spool *spool);
void spool_file_close(struct spool_file *file);

#endif
