/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gathers files that were written, and brings them to the disk together. A draft that says "done"
 * gets its name only after that.
 *
 * Each file system is synchronised by one call, through a descriptor that was opened before the
 * first job, so a success vouches for every file there. A failure may be that of any account's
 * file, and therefore decides nothing. The files are then asked one by one, as on a system without
 * that call. docs/dev/disk.md has the reasons and the limits.
 */
#ifndef RUN_UTIL_SYNC_BATCH_H
#define RUN_UTIL_SYNC_BATCH_H

#include "run/util/file.h"

#include <sys/stat.h>

enum { SYNC_BATCH_FDS = 6 }; /* two folders and four files */

/* Begins as zeros. */
struct sync_batch {
    /* Set by the caller. */
    bool has_job_files;    /* jobs may write files of their own */
    struct strbuf paths;   /* word list: files and folders that were made, or removed */
    struct strbuf renames; /* word list: each draft, which is among |paths|, and its name */

    struct strbuf warning;   /* for the user, if a write has failed that was not found to be ours */
    int fds[SYNC_BATCH_FDS]; /* the folders, which the batch owns, and then the files */
    struct stat statuses[SYNC_BATCH_FDS];
    size_t fd_count, folder_count;
    time_t synced_s; /* files that have not changed since are on the disk */
    bool goes_by_files;
};

/* Call it before the first job. Watches the disks of the working directory, and of |results| unless
 * that is NULL; it need not exist yet. */
void sync_batch_begin(struct sync_batch *syncs, const char *results);
/* Then adds a file that is written all the time. Passes over a descriptor of no plain file. */
void sync_batch_watch(struct sync_batch *syncs, int fd);
/* Waits until all these files are on their disks. Then it renames the drafts, waits for the new
 * names too, and empties the lists. Returns 0, or -1 with |error|. */
int sync_batch_commit(struct sync_batch *syncs, struct strbuf *error);
void sync_batch_fini(struct sync_batch *syncs);

#endif
