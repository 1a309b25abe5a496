/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of a tree of the scratch folder before a job, by which the job's changes are found. A
 * name is the part of a path below the top, such as "/a/b". Python's caches do not count. */
#ifndef RUN_FILES_BASELINE_H
#define RUN_FILES_BASELINE_H

#include "run/util/tree.h"

/* A larger file for all jobs is not copied for each, but linked and made read-only. */
enum { COPIED_BYTES_MAX = 16 << 20 };

struct known {
    uint64_t state; /* moves with each change, but also with a new link */
    uint64_t looks; /* size, time and mode */
    uint64_t digest;
    uint64_t mtime_ns; /* of the user's file */
    bool is_folder, is_seen;
    char name[];
};

/* Begins as zeros. */
struct baseline {
    struct strbuf top; /* empty = there is no tree */
    struct map known;  /* path_key() of a name -> struct known */
    /* Set by baseline_compare(). */
    struct strbuf written; /* word list: new or changed, a folder before its content */
    struct strbuf removed; /* word list */
    bool has_new_kind;     /* a file has become a folder, or the reverse; it is in both lists */
    bool was_searched;     /* whole */
};

struct known *baseline_note(struct baseline *baseline, const char *name, const struct stat *status,
                            uint64_t digest);
/* Notes all that the tree has. */
void baseline_note_all(struct baseline *baseline);
/* True if |path|, which has |status|, is as |known| has it. |known| may be NULL. */
bool baseline_is_unchanged(const struct known *known, const char *path, const struct stat *status);
/* |suspects| is a word list of all paths that may have changed, or NULL to search the tree. */
void baseline_compare(struct baseline *baseline, const struct strbuf *suspects,
                      struct strbuf *error);
void baseline_fini(struct baseline *baseline);

#endif
