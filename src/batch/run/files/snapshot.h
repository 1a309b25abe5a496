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
 */
#ifndef RUN_FILES_SNAPSHOT_H
#define RUN_FILES_SNAPSHOT_H

#include "run/files/plan.h"

/* The times count from 1970. */
struct snapshot {
    const struct plan *plan;
    uint64_t run_us;        /* the start of the run */
    uint64_t jobs_us;       /* of the oldest job that may run in the folder itself; or NEVER */
    bool takes_recent;      /* the user has just edited, so only an open file is being written */
    const struct map *sent; /* path_key() of the names that an earlier copy has */
    const struct map *returned; /* the same for returned files; may be NULL */
    struct strbuf first_names;  /* run/util/first_names.h */
};

/* Lists the folder anew into |inventory| (os/inventory.h). */
void snapshot_make(const struct snapshot *snapshot, struct strbuf *inventory);

#endif
