/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the entry for a path that a program has used, by the rules of base/open_record.h and
 * system/open_hook.h. Where a directory or link leads is kept in the record, so a path that was
 * seen before, and any miss in a known directory, needs no system call. */
#ifndef SYSTEM_LINUX_OPEN_NAMES_H
#define SYSTEM_LINUX_OPEN_NAMES_H

#include "system/linux/open_view.h"

#include <limits.h>

/* As for openat(). */
struct path_at {
    int directory;
    const char *path;
};

enum name_wish {
    NAME_FOLLOWS = 1, /* a final symbolic link */
    NAME_IS_MISSING = 2,
    NAME_OF_PARENT = 4,
    NAME_OF_LISTING = 8,
    NAME_EVEN_OF_SYSTEM = 16 /* for a change or an exec */
};

/* A cheap test that needs no view_enter(). True if names_find() would surely return 0. */
bool names_is_left_out(const struct view *view, const char *path, unsigned wishes);
/* True if a miss of |path| is left out, but may mean that some software is not installed. */
bool names_is_of_software(const struct view *view, const char *path);
/* Returns the id of an entry that has begun, or 0 if the path is left out. It notes a look at the
 * links on the way. */
uint32_t names_find(struct view *view, struct path_at at, unsigned wishes);
/* The same for the source of a module that Python has compiled, or 0 for other paths. */
uint32_t names_find_source(struct view *view, struct path_at at);
/* Call it after the working directory of the process has changed. It needs no view_enter(). */
void names_forget_directory(struct view *view);
/* Writes the real path of a descriptor, and returns its length; 0 if it has none. */
size_t names_of_descriptor(struct view *view, int fd, char path[PATH_MAX]);

#endif
