/* SPDX-License-Identifier: BSD-3-Clause */
/* The state of a tree of the scratch folder before a job, by which the job's changes are found. A
 * name is the part of a path below the top: "" or "/a/b". The venvs and Python's caches that a job
 * makes are no changes, because they work only on their host. */
#ifndef RUN_FILES_BASELINE_H
#define RUN_FILES_BASELINE_H

#include "base/list.h"
#include "os/digest.h"
#include "run/util/tree.h"
#include "system/changes.h"

/* A larger file for all jobs is not copied for each, but linked and made read-only. */
enum { COPIED_BYTES_MAX = 16 << 20 };

struct known {
    struct list link, children;
    uint64_t state; /* moves with each change, but also with a new link; 0 = it may not */
    uint64_t looks; /* size, time and mode */
    struct digest digest;
    uint64_t size_bytes;
    uint64_t mtime_ns; /* of the user's file */
    uint64_t seen_in;  /* the last comparison that found it */
    mode_t mode;
    bool is_folder;
    bool is_linked;    /* the tree has it under another name too */
    bool is_listed;    /* it is as the inventory has it; the caller sets it */
    bool is_read_only; /* run/files/read_only.h; the caller sets it */
    char name[];
};

/* Begins as zeros. */
struct baseline {
    struct strbuf top;       /* empty = there is no tree */
    struct changes *changes; /* watches the folders; NULL = each comparison searches the tree */
    bool has_stamps;         /* filesystem_stamps_mapped_writes() */
    bool has_read_only;      /* files, which the jobs of other trees could spoil */
    bool is_remote;          /* other computers can write in it, unseen by |changes| */
    struct map known;        /* path_key() of a name -> struct known */
    struct strbuf suspects;  /* word list of the paths that |changes| has reported */
    struct strbuf opened;    /* the same for the files that were opened */
    uint64_t comparison_count;
    bool needs_search;  /* the suspects of this comparison are not enough */
    bool has_lost_link; /* baseline_remove() has taken a name that |is_linked| */
    struct map linked;  /* inode_key() -> struct known: the unchanged files that have hard links */
    /* Word lists that baseline_compare() sets. In each a folder comes just before its content. */
    struct strbuf written, removed;
    struct strbuf staying; /* new venvs and caches */
    bool has_new_kind;     /* a file has become a folder, or the reverse; it is in both lists */
};

/* Sets the top, which need not exist yet. */
void baseline_begin(struct baseline *baseline, const char *top, struct changes *changes);
/* NULL if |name| is not known. */
struct known *baseline_find(const struct baseline *baseline, const char *name);
/* The same for a whole |path|, which may lie outside the tree. */
struct known *baseline_find_path(const struct baseline *baseline, const char *path);
/* Notes a new entry, after its folder. */
struct known *baseline_note(struct baseline *baseline, const char *name, const struct stat *status,
                            struct digest digest);
/* Notes all entries at and below |name| that are not known yet. */
void baseline_note_all(struct baseline *baseline, const char *name);
/* Forgets |name| and all below it. */
void baseline_forget(struct baseline *baseline, const char *name);
/* Removes |name| and all below it from tree and baseline. */
void baseline_remove(struct baseline *baseline, const char *name);
/* The same for all files that have hard links. */
void baseline_remove_linked(struct baseline *baseline);
/* Call it when the tree is ready for a job. */
void baseline_settle(struct baseline *baseline);
/* Call it before the job starts, if the worker itself has read files of the tree since then. */
void baseline_forget_opened(struct baseline *baseline);
/* True if |path|, which has |status|, is as |known| has it. |known| may be NULL. */
bool baseline_is_unchanged(const struct known *known, const char *path, const struct stat *status);
/* Looks only at what has changed, if the system has told that. */
void baseline_compare(struct baseline *baseline, struct strbuf *error);
/* Writes the baseline into the file |path|, whole or not at all. */
void baseline_store(const struct baseline *baseline, const char *path);
/* Reads that into a |baseline| of zeros, on any computer, for a comparison. False on failure. */
bool baseline_load(struct baseline *baseline, const char *path);
void baseline_fini(struct baseline *baseline);

#endif
