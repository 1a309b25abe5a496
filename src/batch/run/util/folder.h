/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The names of the folder of a run, as a word list: its real path, and the path through symbolic
 * links by which the user came there ($PWD). A name below the home folder is followed by its
 * form relative to the home, such as ./work, for hosts on which the home has another path.
 */
#ifndef RUN_UTIL_FOLDER_H
#define RUN_UTIL_FOLDER_H

#include "run/util/system.h"

/* Appends the names of the working directory. 0, or -1 with errno. */
int folder_list(struct strbuf *names);
/* The real path relative to the home folder, or NULL. */
const char *folder_in_home(const struct strbuf *names);
/* True if the folder is the user's home, or lies above the home of this process. */
bool folder_holds_home(const struct strbuf *names);
/* Writes and returns the |path| of one name on this host; "" if that needs an unknown home. */
const char *folder_path_of(const char *name, char path[PATH_BYTES]);
/* True if a shell would take |path| for its $PWD in |folder|: it is absolute, has no "." or "..",
 * and leads there. */
bool folder_has_name(const char *folder, const char *path);
/* Enters the first of |names| that this host has, or returns false.
 * It calls |prepare| before each try. */
bool folder_enter(const struct strbuf *names, void (*prepare)(const char *path));
/* Writes the first of |names| that this host has, or returns false. */
bool folder_find(const struct strbuf *names, char path[PATH_BYTES]);
/* Writes the $PWD for the working directory: the last of |names| that leads there, if one does. */
void folder_name_here(const struct strbuf *names, char path[PATH_BYTES]);
/* Writes the $PWD after `cd |folder|` in the working directory |here|. 0, or -1 with errno. */
int folder_name(const char *here, const char *folder, char path[PATH_BYTES]);

#define GIT_CEILING "GIT_CEILING_DIRECTORIES="
/* A copy lacks the user's .git, so Git would work on a repository above it, as that of a home. If
 * one lies above the absolute path |top|, this appends the variable that hides it, and returns
 * true. |before| is its old value, or NULL. */
bool folder_hide_repository(const char *top, const char *before, struct strbuf *variable);

#endif
