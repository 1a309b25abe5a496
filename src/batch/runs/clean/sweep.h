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
    SWEEP_KIND,  /* daemon, program, python, draft, scratch, folder, log, run, backup or script */
    SWEEP_BYTES, /* on the disk, in decimal */
    SWEEP_PATH,
    SWEEP_REASON, /* why it stays, or "" */
    SWEEP_WORDS
};

#define SWEEP_REMOVED "removed"
#define SWEEP_UNUSED "unused" /* a dry pass would remove it */
#define SWEEP_KEPT "kept"
#define SWEEP_FAILED "failed"

struct sweep {
    bool is_dry;
    bool keeps_daemon; /* a daemon that was copied here is running */
    struct strbuf report;
};

/* Reports |path| as kept for |reason|. Without a reason, removes |path| with all below it. A
 * |lock_fd| other than -1 keeps users away until the name has gone, and is closed. */
void sweep_take(struct sweep *sweep, const char *kind, const char *path, const char *reason,
                int lock_fd);
typedef void (*sweep_visit_f)(struct sweep *sweep, const char *path, const char *name);
/* Calls |visit| for each entry of |folder| that is the user's and no link, in order. */
void sweep_each(struct sweep *sweep, const char *folder, sweep_visit_f visit);
/* True if |path| has changed within a day, so that something may still be writing there. */
bool sweep_is_fresh(const char *path);
/* Removes |folder| if it is empty. */
void sweep_prune(const struct sweep *sweep, const char *folder);

#endif
