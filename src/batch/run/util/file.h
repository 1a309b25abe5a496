/* SPDX-License-Identifier: BSD-3-Clause */
/* Small files and usual places, for a run and for the console. Failures return -1 with errno. */
#ifndef RUN_UTIL_FILE_H
#define RUN_UTIL_FILE_H

#include "run/util/text.h"

enum { PATH_BYTES = 4096, CHUNK_BYTES = 65536 };

/* As str_format(), for a path. Returns |path|. */
char *path_format(char path[PATH_BYTES], const char *format, ...) PRINTF_LIKE(2, 3);
/* Appends a file of up to 4 MiB to |text|. */
int read_file(const char *path, struct strbuf *text);
/* True if it begins without a NUL. */
bool is_text_file(const char *path);
/* Makes the folders that lead to |path|. */
int make_parents(const char *path);
/* Writes the path of |name| among the user's settings for GNU parallel, and returns it. */
const char *parallel_file(const char *name, char path[PATH_BYTES]);
const char *temporary_folder(void);
/* Opens a new file without a name there. */
int temporary_file(void);
/* The same in any folder. */
int temporary_file_in(const char *folder);
/* Writes the folder of this user's machines (os/dir.h). False unless it is the user's alone. */
bool machines_folder(char path[PATH_BYTES]);
/* Sets |error| from errno, with a remedy. Returns -1. */
int fail_to_write(struct strbuf *error, const char *what);

#endif
