/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the files that go back after a job: those that --return names, or without that option all
 * that the job has made or changed in its tree of the scratch folder (run/files/scratch.h).
 * From a copy of the run's folder the names that the job has removed go back too.
 *
 * A file that the job has written in its final place is sent only if the run has a journal. If all
 * jobs name the same folder or pattern, each state of such a file is sent once, with the first job
 * that succeeds.
 */
#ifndef RUN_FILES_COLLECT_H
#define RUN_FILES_COLLECT_H

#include "base/map.h"
#include "run/files/folder_copy.h"
#include "run/files/sender.h"
#include "run/files/uses.h"

struct collection {
    const struct setup *setup;
    const struct binding *job;
    struct scratch *scratch;
    struct slot_tree *slot_tree; /* if the job runs in a copy of the folder */
    struct strbuf folder;        /* where the job runs; empty = the worker's */
    struct baseline job_tree;    /* without a top unless the job has a tree of its own */
    uint64_t start_us;           /* since 1970 */
    struct map returned;         /* stamps and hashed names of the files that --return names */
    struct map first_names;      /* inode_key() of a returned file with hard links -> a string */
    struct strbuf results;       /* word list: the path and the name of each file to keep */
    struct sender sender;
    struct strbuf dropped;   /* a new file that does not go back */
    struct map old;          /* without a tree: versions of the files of --return before the job */
    struct strbuf untouched; /* one of these that stands for the job's result */
    const struct open_record *record; /* set it before collection_gather(); NULL = unwatched */
    struct uses uses;
    /* May be NULL. Sees each changed entry of the tree, and returns false to hold it back. */
    bool (*admits)(void *context, const char *path, const struct stat *status,
                   struct file_note *note);
    void *context;
};

/* Begins as zeros. */
struct told_of_files {
    bool of_dropped, of_removed, of_left, of_venv;
};

/* The tree in which the job runs. It has no top if there is none. */
const struct baseline *collection_tree(const struct collection *collection);
/* Before the job starts, with the first six members and |sender| set. Makes the folders that
 * --return needs. */
void collection_begin(struct collection *collection);
/* After the job: gives its files to |sender|. |error| tells of the first that is missing. */
void collection_gather(struct collection *collection, struct strbuf *error);
/* Then gives the job's results to the mirror. With |keeps_results| it also keeps them until they
 * are stored, and puts a RECORD_KEPT into |batch| if there are any. */
void collection_keep(const struct collection *collection, struct strbuf *batch);
/* Then puts notes into |batch| of what does not go back, each kind once for |told|. */
void collection_warn(struct collection *collection, struct told_of_files *told,
                     struct strbuf *batch);
/* The files are sent, and the job has succeeded. */
void collection_settle(struct collection *collection);
void collection_fini(struct collection *collection);

#endif
