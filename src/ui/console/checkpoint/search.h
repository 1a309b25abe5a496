/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the files on this computer that a job may read or write: those that its arguments name, and
 * those in the present folder. It passes over checkpoints, hidden folders and the entries of
 * os/ignore.h. Of a folder that is or holds the home, it takes only the visible files at the
 * top. */
#ifndef CONSOLE_CHECKPOINT_SEARCH_H
#define CONSOLE_CHECKPOINT_SEARCH_H

#include <stdbool.h>
#include <sys/stat.h>

enum { SEARCH_ENTRIES_MAX = 20000 };

/* |name| is relative if the file lies in the folder. A file may come twice. */
typedef void (*search_visit_f)(void *context, const char *name, const struct stat *status);

/* |folder| is the path of the present one. The arguments come first, and deep files last. Returns
 * false if there were more than SEARCH_ENTRIES_MAX entries. */
bool search_files(const char *folder, char **arguments, search_visit_f visit, void *context);

#endif
