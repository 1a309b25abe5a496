/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The files that a worker was sent. None of the host's own is overwritten.
 *
 * In the scratch folder each job has a tree of its own, which repeats the path of the run's folder
 * so that ".." leads where it does there. The files for all jobs are in tree 0, and are copied into
 * the others. So what else a tree holds afterwards is what its job has written.
 *
 * A file that belongs outside is lent to the host: it is put there unless the same is there
 * already, and taken away after its last job unless it was changed (run/files/loans.h).
 *
 * run/files/tree_place.h chooses the place of a folder with trees. Any other lies in TMPDIR.
 *
 * A host may clear old files there too, and the trees have the times of the user's files. So
 * the folder is locked as systemd-tmpfiles(8) expects. Any other cleaner finds a decoy first, which
 * is as old as the oldest file. Once that has gone, no tree can be trusted.
 *
 * The files that go back to an attached run get a second name, results/JOB/NAME, until the run has
 * stored them. Those that are left outlive the worker.
 *
 * A call that fails sets |problem|.
 */
#ifndef RUN_FILES_SCRATCH_H
#define RUN_FILES_SCRATCH_H

#include "base/map.h"
#include "run/mirror/mirror.h"
#include "run/storing/file_receiver.h"
#include "run/util/system.h"

#define SCRATCH_PREFIX "pvm-run."
#define SCRATCH_LOCK ".lock" /* in the folder; the worker holds it, for `pvm clean` */
#define SLOT_TREE "slot"     /* and its number: its name among the trees. Tasks have the slot 0 */
#define SCRATCH_RESULTS "results"
#define SCRATCH_LEFT "left" /* run/worker/remains.h */

struct scratch {
    char *path;              /* of PATH_BYTES; "" until the folder is needed */
    const char *folder;      /* of the run; NULL if jobs run outside, and all files are lent */
    char parent[PATH_BYTES]; /* of that folder */
    const struct strbuf *same_names; /* under which jobs see it (run/util/same_path.h), or NULL */
    struct strbuf *problem;
    int lock_fd;                               /* -1 = none */
    char trees[PATH_BYTES], decoy[PATH_BYTES]; /* "" = none yet */
    uint64_t decoy_ns;                         /* its time */
    bool is_damaged;
    struct file_receiver receiver;
    uint64_t receiving_job;
    struct map lent;         /* hash of a path -> struct lent */
    struct map jobs;         /* job -> struct loan */
    struct map ways;         /* stamps of the folders that lead to lent files */
    struct map first_sizes;  /* hash of a result's absolute path -> uint64_t */
    struct map sized;        /* the set of the names of --return that it covers */
    struct map journaled;    /* stamps: run/files/collect.h */
    char cache[PATH_BYTES];  /* the mirror's files: run/files/intake.h */
    bool has_left;           /* it has SCRATCH_LEFT */
    struct scratch *private; /* holds the folders of --private-tmp; or NULL */
};

/* PVM_TMP, or /var/tmp. */
const char *scratch_local_parent(void);
/* Sets |parent| to a folder in a place for copies, if scratch_avoid_cleaner() was called for that
 * |run| on this host. A job may take longer than the cleaner's period. */
bool scratch_choose_refuge(struct scratch *scratch, uint64_t run);
void scratch_avoid_cleaner(uint64_t run);
/* Sets |path| to a folder in |parent| that a worker has left more than a day ago, if any.
 * After CACHE_DAYS it removes such a folder instead, unless that has the only copy of results. */
void scratch_find_forgotten(const struct scratch *scratch, struct strbuf *path);
/* True if the scratch folder |path| of a dead worker has files that have not come back. Writes the
 * folder of these |results|. */
bool scratch_find_only_copy(const char *path, char results[PATH_BYTES]);
/* The scratch folder, which the first call makes. After a failure nothing can be made below it. */
const char *scratch_top(struct scratch *scratch);
/* The same for the folder of the trees in it. */
const char *scratch_trees(struct scratch *scratch);
/* A tree is to get a file of this time. */
void scratch_age_decoy(struct scratch *scratch, uint64_t mtime_ns);
/* Looks for the decoy, and returns |is_damaged|. */
bool scratch_is_damaged(struct scratch *scratch);
/* The same look at the scratch folder |path| of another worker. */
bool scratch_lacks_decoy(const char *path);
/* Writes the top of the tree of |job|, and returns it. */
const char *scratch_tree(struct scratch *scratch, uint64_t job, char path[PATH_BYTES]);
/* Adds the files for all jobs at and below |name| to the tree at |top|, as far as it lacks them. */
void scratch_add_common(struct scratch *scratch, const char *top, const char *name);
/* Completes the tree of |job|, and writes the folder in it where the job runs. */
void scratch_furnish(struct scratch *scratch, uint64_t job, char folder[PATH_BYTES]);
/* Makes the folder that is the TMPDIR of |job| alone, and returns its |path|. */
const char *scratch_make_private(struct scratch *scratch, uint64_t job, char path[PATH_BYTES]);
/* A RECORD_FILE_BEGIN, RECORD_FILE_DATA or RECORD_FILE_END. */
void scratch_take(struct scratch *scratch, const struct record *record);
/* The mode with which the folder |path| in the tree of |job| has come; 0 if it only leads on. */
mode_t scratch_folder_mode(const struct scratch *scratch, uint64_t job, const char *path);
/* If |path| is or will be lent, it stays until the end of |job|. False if nothing can be lent. */
bool scratch_borrow(struct scratch *scratch, uint64_t job, const char *path);
/* The time of the file that was lent as |path|, or 0. */
uint64_t scratch_lent_mtime_ns(const struct scratch *scratch, const char *path);
/* Sets |removed| to a file that |job| has borrowed and that is gone. */
void scratch_find_removed(const struct scratch *scratch, uint64_t job, struct strbuf *removed);
/* Sets |left| to something that was written since |start_us| beside the files that were put on the
 * host for |job|. If there is too much to look at, it sets |left| to a folder and returns false. */
bool scratch_find_left(struct scratch *scratch, uint64_t job, uint64_t start_us,
                       struct strbuf *left);
/* Removes the files of |job|. */
void scratch_release(struct scratch *scratch, uint64_t job);
/* Writes the folder of all results, and returns it. */
const char *scratch_results(struct scratch *scratch, char path[PATH_BYTES]);
/* Keeps |path|, which lies in a tree and has |status|, as the result |name|. */
void scratch_keep_result(struct scratch *scratch, uint64_t job, const char *path,
                         const struct stat *status, const char *name);
void scratch_drop_results(struct scratch *scratch, uint64_t job);
/* Call before the worker removes the folder: NFS cannot remove a folder with an open file. */
void scratch_close(struct scratch *scratch);
/* Any process can take back what the scratch folder |path| has lent, and remove all but its
 * results. Its trees stay too while it has something in SCRATCH_LEFT. */
void scratch_remove(const char *path);

#endif
