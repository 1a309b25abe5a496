/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * --same-path: a process sees the copy under all |names| of the user's folder (run/util/folder.h).
 * The |copy| may also be that very folder, which a file server shows at another path.
 *
 * Daemons, workers and agents stay outside (system/private_mount.h). To them these names mean the
 * host's own folder, so they must translate a path that comes from inside.
 */
#ifndef RUN_UTIL_SAME_PATH_H
#define RUN_UTIL_SAME_PATH_H

#include "run/util/system.h"

/* Whether other processes enter the same copy, and may share memory with this one. */
/* In a place for state: a link to each path that may have a stub, for `pvm clean` after a crash. */
#define SAME_PATH_NOTES "stubs"

enum same_path_use { SAME_PATH_ALONE, SAME_PATH_SHARED };

/* False if the user's paths lead to |copy| anyway. */
bool same_path_is_needed(const struct strbuf *names, const char *copy);
/* Makes the copy the working directory of a process with one thread, which is about to exec.
 * 0, or -1 with cause and remedy in |error|. */
int same_path_enter(const struct strbuf *names, const char *copy, enum same_path_use use,
                    struct strbuf *error);
/* Returns what that would. With empty |names| it only asks whether this host allows the option. */
int same_path_try(const struct strbuf *names, const char *copy, struct strbuf *error);
/* Notes that |path| may get a stub. The two calls above do that themselves. */
void same_path_note(const char *path);
/* Call it when the processes that have entered are gone. */
void same_path_release(const struct strbuf *names);
void same_path_release_one(const char *path);
/* The same for each path in SAME_PATH_NOTES that no process covers. */
void same_path_release_noted(void);
/* Writes the |path| of a |note| in SAME_PATH_NOTES. False if another host has made the note. */
bool same_path_read_note(const char *note, char path[PATH_BYTES]);

/* Appends the view (base/mounted.h) of a process that has entered. */
void same_path_add_view(const struct strbuf *names, const char *copy, struct strbuf *view);
/* True if this process has a view, and works in its copy. */
bool same_path_is_inside(void);
/* Takes on the |view| of another process, and becomes a program. Or returns an exit status. */
int same_path_execute(const char *view, char **argv);

/* The user's $PWD. */
const char *same_path_pwd(const struct strbuf *names);
/* The rest of |path| behind one of |names|: "" or with a first slash. NULL if it lies elsewhere, or
 * if |names| is NULL. */
const char *same_path_below(const struct strbuf *names, const char *path);
/* Makes such a |path| relative to the folder. */
void same_path_shorten(const struct strbuf *names, struct strbuf *path);

#endif
