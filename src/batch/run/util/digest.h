/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells whether a job has changed the content of a file, also if it has kept size and time.
 *
 * A large file for all jobs is read again only when its ctime has moved. Links move that too, so
 * the worker makes and removes its own through this file.
 */
#ifndef RUN_UTIL_DIGEST_H
#define RUN_UTIL_DIGEST_H

#include "base/map.h"

#include <sys/stat.h>

/* Begins as zeros. */
struct digests {
    struct map kept; /* device, inode -> struct digest */
};

/* A number for the content of |path|, which has |status|; 0 unless it is a readable plain file. */
uint64_t digest_of(struct digests *digests, const char *path, const struct stat *status);
/* Makes |copy| a hard link to the file for all jobs |path|. 0, or -1 with errno. */
int digest_link(struct digests *digests, const char *path, const struct stat *status,
                const char *copy);
/* Removes |copy| if it is such a link to a large file. */
void digest_unlink(struct digests *digests, const char *copy, const struct stat *status);

#endif
