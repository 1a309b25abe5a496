/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the way in which a program is watched (system/open_hook.h), and gives its start the words
 * and variables for that. */
#ifndef SYSTEM_LINUX_OPEN_PROGRAM_H
#define SYSTEM_LINUX_OPEN_PROGRAM_H

#include "system/linux/open_notes.h"
#include "system/open_hook.h"

enum program_way {
    PROGRAM_FAILS, /* the exec will fail */
    PROGRAM_BY_LIBRARY,
    PROGRAM_BY_SECCOMP,
    PROGRAM_UNWATCHED /* the gap is noted */
};

/* Notes the execution or miss of the file, and of its interpreters. |is_filtered| says that its
 * process is under our seccomp filter already. */
enum program_way program_examine(struct view *view, struct path_at at, bool is_filtered);
/* The same for a start, which also needs the library or the helper within its reach. */
enum program_way program_choose(struct view *view, int directory, const struct open_start *start);

/* How often the program at |path| asks by routine for the length of a file that it has opened for
 * appending. It is UINT_MAX for one that has a loader, unless that is written in Go. */
unsigned program_count_routine_questions(const struct view *view, const char *path);

/* The size of the |room| that program_prepare() needs, which is aligned as a pointer. */
size_t program_room(const struct view *view, enum program_way way, const struct open_start *start);
/* With |hides|, the program will not see the variables if |start| lacks them. */
void program_prepare(const struct view *view, enum program_way way, bool hides,
                     struct open_start *start, void *room);

/* Returns the value of |name|, which ends with its "=", or nullptr. |environment| may be that. */
const char *program_variable(char *const *environment, const char *name);
/* Returns the place of the library in a value of LD_PRELOAD, which may be nullptr; or nullptr. */
const char *program_find_recorder(const struct view *view, const char *list);

#endif
