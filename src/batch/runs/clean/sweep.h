/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One pass of `pvm clean` over this computer. It finds only names that PVM gives, in folders that
 * are the user's alone, and follows no link below them.
 *
 * Its report is a word list with the words of enum sweep_word for each thing that it has found.
 */
#ifndef RUNS_CLEAN_SWEEP_H
#define RUNS_CLEAN_SWEEP_H

#include "run/util/system.h"

enum sweep_word {
    SWEEP_STATE, /* one of the four below */
    SWEEP_KIND,  /* as in pvm(1) */
    SWEEP_BYTES, /* on the disk, in decimal */
    SWEEP_PATH,
    SWEEP_REASON,  /* why it stays, or "" */
    SWEEP_OWNER,   /* as in os/cache.h */
    SWEEP_RESULTS, /* a folder with files that exist nowhere else, or "" */
    SWEEP_WORDS
};

/* The number of a REQUEST_SWEEP. */
enum sweep_flag {
    SWEEP_DRY = 1,
    SWEEP_FORCE = 2,   /* removes the only copies of results too */
    SWEEP_BACKUPS = 4, /* removes the backups of the current project, and of those that are gone */
    SWEEP_HERE = 8     /* the working directory is the current project */
};

#define SWEEP_REMOVED "removed"
#define SWEEP_UNUSED "unused" /* a dry pass would remove it */
#define SWEEP_KEPT "kept"
#define SWEEP_FAILED "failed"

#define SWEEP_BACKUP "backup"
#define SWEEP_SCRATCH "scratch"
#define SWEEP_IN_USE "in use"

/* The last three may be NULL. The owner is then that of the thing's record. */
struct sweep_thing {
    const char *kind, *path, *reason, *owner, *results;
};

struct sweep {
    uint64_t flags;
    bool is_dry;
    bool keeps_daemon; /* a daemon that was copied here is running */
    struct strbuf report;
};

/* Reports |thing| as kept for its reason. Without a reason, removes it with all below it. A
 * |lock_fd| other than -1 keeps users away until the name has gone, and is closed. */
void sweep_take(struct sweep *sweep, struct sweep_thing thing, int lock_fd);
void sweep_report(struct sweep *sweep, struct sweep_thing thing, const char *state, uint64_t bytes);
/* The room that |path| takes on its disk. */
uint64_t sweep_measure(const char *path);
typedef void (*sweep_visit_f)(struct sweep *sweep, const char *path, const char *name);
/* Calls |visit| for each entry of |folder| that is the user's and no link, in order. */
void sweep_each(struct sweep *sweep, const char *folder, sweep_visit_f visit);
/* True if |path| has changed within a day, so that something may still be writing there. */
bool sweep_is_fresh(const char *path);
/* Removes |folder| if it is empty. */
void sweep_prune(const struct sweep *sweep, const char *folder);

#endif
