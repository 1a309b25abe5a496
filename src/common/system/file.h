/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads and replaces whole files, and lists, makes and removes folders. Any thread may call these
 * functions. All of them may block on a file server.
 */
#ifndef SYSTEM_FILE_H
#define SYSTEM_FILE_H

#include "base/str.h"

#include <stdbool.h>
#include <sys/stat.h>

/* Appends the file to |text|. Returns 0 or an errno value; after a failure |text| may have a part.
 * EFBIG means that |text| has grown longer than |bytes_max|. */
int file_read(const char *path, size_t bytes_max, struct strbuf *text);
/* Reads a file that the user has written into the empty |text|, by the rules of base/utf8.h.
 * Returns NULL, or a static message that says why not; errno is then ENOENT if there is no file. */
const char *file_read_text(const char *path, size_t bytes_max, struct strbuf *text);

enum file_flags {
    FILE_SYNCED = 1,    /* the content is on the disk before it gets the name */
    FILE_EXECUTABLE = 2 /* mode 0700 instead of 0600 */
};

/* Writes a draft beside |path| and renames it, so that a reader finds the old or the new file.
 * Returns 0, or -1 with the old file unchanged. */
int file_replace(const char *path, const void *bytes, size_t length, unsigned flags);

/* True if the text |path| is |folder|, or names something below it. */
bool path_lies_in(const char *path, const char *folder);
/* Makes the missing folders that lead to |path|. Returns 0, or -1 with errno. */
int file_make_parents(const char *path, mode_t mode);
/* True if |name| in |folder| leads to a file of any kind. */
bool file_exists_in(const char *folder, const char *name);
/* When the file |path|, which has |status|, was created, in microseconds since 1970. Where that is
 * not known, it is the time of its last change. A link counts if it is younger than its target. */
uint64_t file_birth_us(const char *path, const struct stat *status);
/* True if |path| leads to a regular file that this user may execute. */
bool file_is_executable(const char *path);

/* |path| ends with |name|, and |status| is that of lstat(2). */
typedef void (*file_visit_f)(void *context, const char *path, const char *name,
                             const struct stat *status);
/* Calls |visit| for each entry of |folder| except "." and "..", in no order. */
void file_each(const char *folder, file_visit_f visit, void *context);

/* Removes |path| and all below it, as far as it can. It follows no link and crosses no mount. */
void file_remove_tree(const char *path);

#endif
