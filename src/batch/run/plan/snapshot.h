/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses the files for a copy of the run's folder while the run itself may be changing that
 * folder. Only the user's computer can.
 *
 * The copies NAME.failedN are left out unless the command names them, since one computer has none.
 *
 * No other file that was there when the run began is left out. A new file is left out while a job
 * on this computer may still be writing it. And a folder that has grown above the limit since the
 * run began loses its new files until it fits: first the returned ones, then the largest.
 * Only a folder that is too large even then gets a bare copy: run/files/bare_copy.h.
 */
#ifndef RUN_PLAN_SNAPSHOT_H
#define RUN_PLAN_SNAPSHOT_H

#include "run/plan/plan.h"
#include "run/mirror/pair_table.h"

/* The times count from 1970. */
struct snapshot {
    const struct plan *plan;
    uint64_t run_us;        /* the start of the run */
    uint64_t jobs_us;       /* of the oldest job that may run in the folder itself; or NEVER */
    bool takes_recent;      /* the user has just edited, so only an open file is being written */
    const struct map *sent; /* path_key() of the names that an earlier copy has */
    const struct map *returned; /* the same for returned files; may be NULL */
    struct strbuf first_names;  /* run/util/first_names.h */
    const struct map *followed; /* os/inventory.h */
    /* May be NULL. Appends the named_files_list() of jobs that the command line does not show. */
    void (*list_job_paths)(const struct snapshot *snapshot, struct strbuf *paths);
    const void *context;
    struct pair_table *stamps; /* may be NULL; for hashing_note_listed() */
};

/* Lists the folder anew into |inventory| (os/inventory.h), for run/mirror/hashing.h. */
void snapshot_make(const struct snapshot *snapshot, struct strbuf *inventory);
/* True if a host without room for |inventory| may get a smaller one instead. */
bool snapshot_may_shrink(const struct plan *plan, const struct strbuf *inventory);
/* Makes it that one, which is bare. */
void snapshot_shrink(const struct snapshot *snapshot, struct strbuf *inventory);
/* Lists a part of the folder as it is, by inventory_make_part(). The |name| "" is all of it. */
bool snapshot_list_part(const struct plan *plan, const char *name, struct strbuf *inventory);
/* Appends the files that snapshot_make() would leave out although nobody has them open, to the
 * word list |names|. They may just as well be the user's, so a late host waits for them. */
void snapshot_list_unfinished(const struct snapshot *snapshot, struct strbuf *names);
/* Returns one of these that still counts as unfinished, or NULL. A file that was written again
 * after |listed_us| is taken to be a job's, so the wait ends within a minute. */
const char *snapshot_find_awaited(const struct snapshot *snapshot, const struct strbuf *names,
                                  uint64_t listed_us);

#endif
