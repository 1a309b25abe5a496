/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells which paths each computer keeps for itself, so that they are never compared. The witness
 * asks about the host's files, and the judge about hers. */
#ifndef RUN_VERDICT_OWNERSHIP_H
#define RUN_VERDICT_OWNERSHIP_H

#include "run/util/file.h"

#include <sys/stat.h>

enum home_owner {
    HOME_USERS,
    HOME_SETTING, /* hers for reading; what a program writes there is no result */
    HOME_HOSTS
};

/* For the |name| of an entry below a home, such as ".config/tool". No I/O. */
enum home_owner ownership_in_home(const char *name, bool is_directory);
/* True at and below /tmp and its like. No I/O. */
bool ownership_is_temporary(const char *path);
/* Returns "/tmp" or "/var/tmp" if |path| is or lies in it, else nullptr. No I/O. */
const char *ownership_temporary_root(const char *path);
/* True for a directory there that a tool keeps for the user, such as /tmp/pytest-of-ann. */
bool ownership_is_tools(const char *directory);
/* True if the file at |path| outside the home is a part of the system: root's, or if the user is
 * root, in a directory for installed software. */
bool ownership_is_systems(const char *path, const struct stat *status);
/* True in /usr, /opt and their like, which --software mine shows. No I/O. */
bool ownership_is_software(const char *path);

enum environment_kind { ENVIRONMENT_NONE, ENVIRONMENT_VENV, ENVIRONMENT_CONDA };

/* Finds the nearest venv or conda environment that is or holds the absolute |path|, and writes its
 * |top|. The map |known| begins as zeros, and spares looking at a directory twice. */
enum environment_kind ownership_find_environment(struct map *known, const char *path,
                                                 char top[PATH_BYTES]);
/* The rest of |path| behind |directory| and a slash; "" for that directory; or nullptr. No I/O. */
const char *path_below(const char *path, const char *directory);

#endif
