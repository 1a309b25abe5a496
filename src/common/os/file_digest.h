/* SPDX-License-Identifier: BSD-3-Clause */
/* The digest of a file's content, or of a link's target. All calls block, and any thread may make
 * them. */
#ifndef OS_FILE_DIGEST_H
#define OS_FILE_DIGEST_H

#include "os/digest.h"

#include <sys/stat.h>

/* It is unknown for any other kind of file, and after a failure. */
struct digest file_digest(const char *path, const struct stat *status);
/* True if that is |expected|, which may be old. */
bool file_has_digest(const char *path, const struct stat *status, struct digest expected);
/* The same for the first |length| bytes of a regular file. */
bool file_begins_with(const char *path, uint64_t length, struct digest expected);

#endif
