/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Relative paths in a spawn command. A daemon reads them from its own working directory; the person
 * who types them means the console's.
 */
#ifndef CONSOLE_TASKS_PATHS_H
#define CONSOLE_TASKS_PATHS_H

#include "console/tasks/spawnopts.h"

struct paths {
    char program[SPAWN_WHERE_BYTES_MAX];
    char where[2 * SPAWN_WHERE_BYTES_MAX];
};

/* Fills |paths| for pvm_spawn(). A relative path that exists here becomes absolute, and a program
 * found so runs here unless a directory is given. Nothing changes if the console is in the default
 * directory of daemons, whose name may differ from host to host. */
void paths_resolve(struct paths *paths, const char *program, const struct spawn_options *options);
/* Looks for |program| in the directories of |search|, between colons. |search| may be NULL. */
bool paths_find_along(const char *search, const char *program, char path[SPAWN_WHERE_BYTES_MAX]);
/* Looks for |program| here and in PATH. If it returns false, |path| is |program| itself. */
bool paths_find(const char *program, char path[SPAWN_WHERE_BYTES_MAX]);
/* Prints a warning if paths_find() takes |program| from here, and a shell would take another. */
void paths_warn_of_hidden(const char *program);
/* For --copy: sets PVM_COPY=always, unless that forbids copying. Returns 0, or -1. */
int paths_copy_always(void);
/* True if other hosts are to look for |word| in their PATH: it has no slash, and paths_find() has
 * not |found| a program outside of the system. */
bool paths_is_command(const char *word, const char *found);
/* Call if no daemon found |program|: prints its path if it is here or in PATH. */
void paths_suggest(const char *program);

#endif
