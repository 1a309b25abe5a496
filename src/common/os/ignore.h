/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The entries of a folder that its copy leaves out: version control, virtual environments, Python's
 * caches, PVM's own files, secrets, and what .pvmignore lists.
 *
 * The patterns are those of gitignore(5). Beyond Git, a pattern may begin with blanks or with "./".
 * A pattern with "!" brings back one of the other kinds only if it spells out that name.
 */
#ifndef OS_IGNORE_H
#define OS_IGNORE_H

#include "base/str.h"

#include <stdbool.h>

#define IGNORE_PYTHON_CACHE "__pycache__"
/* In the folder: the files that runs have replaced or removed. */
#define IGNORE_REPLACED ".pvm-replaced"

/* Precedes the result of ignore_read(). Journals have it, so it never changes. */
#define IGNORE_UNREADABLE ".pvmignore cannot be read: "

enum ignore_reason {
    IGNORE_NOT,
    IGNORE_BY_PATTERN, /* the user has said that no program needs it */
    IGNORE_AS_CACHE,   /* of Python or of PVM */
    IGNORE_AS_VERSION_CONTROL,
    IGNORE_AS_ENVIRONMENT,
    IGNORE_AS_SECRET
};

/* Appends the patterns for |folder| to |patterns|, each with its NUL. Returns NULL, or why they
 * cannot be read. They may list secrets, so nothing may be sent then. */
const char *ignore_read(struct strbuf *patterns, const char *folder);
/* |name| is the end of |path| below the folder, as in "a/b". Folders above it are not looked at. */
bool ignore_matches(const struct strbuf *patterns, const char *path, const char *name,
                    bool is_folder);
/* The same, with the reason. */
enum ignore_reason ignore_reason(const struct strbuf *patterns, const char *path, const char *name,
                                 bool is_folder);
/* True for .env, .netrc, .ssh, .aws and private keys. It reads only a file that has the name or the
 * permissions of a key. */
bool ignore_is_secret(const char *path, bool is_folder);
/* True if the folder |path| is a venv or a conda environment. */
bool ignore_is_environment(const char *path);
/* True for .git and its like. */
bool ignore_is_version_control(const char *last_name);
/* True if |patterns| exclude .git or its like by name, which shows that no job needs it. */
bool ignore_waives_version_control(const struct strbuf *patterns, const char *name, bool is_folder);
/* True if any part of the path |name| is that. */
bool ignore_lies_in_version_control(const char *name);

#endif
