/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds the facts for run/storing/placement_rule.h, about the file in |receiver|. Jobs on this
 * computer may write into the folder meanwhile, so times and inodes must tell a file of this run
 * from an older one. No call changes a file of the user's. */
#ifndef RUN_STORING_PLACEMENT_FACTS_H
#define RUN_STORING_PLACEMENT_FACTS_H

#include "run/storing/placement_rule.h"
#include "run/storing/unpacking.h"

/* Readings that show how far the clock of a file server is from ours. */
struct draft_clock {
    uint64_t before_us, after_us; /* ours, since 1970, around the last change to the draft */
    uint64_t disk_ns;             /* the ctime of the draft */
    uint64_t run_us;              /* how long this process had run at |after_us| */
};

/* Sets |began_us| and |skew_us|, which the other calls use instead of a clock. */
void placement_set_clock(struct unpacking *unpacking, struct draft_clock clock);
/* Sets |ours|; |theirs| must be set. */
struct placement_facts placement_gather(struct unpacking *unpacking);

/* True if |path|, which has |status|, is the draft's torn copy from an earlier run. */
bool placement_is_torn(const struct unpacking *unpacking, const char *path,
                       const struct stat *status);
/* True if a failed attempt of this job has left the file. */
bool placement_is_own_failure(const struct unpacking *unpacking, const struct stat *status);
enum kinship placement_kinship(const struct unpacking *unpacking, const struct stat *ours);
/* For a file that was stored from outside the trees of jobs: a hash of its source and state. */
uint64_t placement_source_key(const struct unpacking *unpacking, const struct stat *status);
/* True if the file is a journal of SQLite, which holds committed rows. Writes its database's
 * name. */
bool placement_is_journal(const struct file_receiver *receiver, char database[PATH_BYTES]);
/* True if it is a journal with content, and its database is here but has not come from this job. */
bool placement_meets_database(const struct unpacking *unpacking, char database[PATH_BYTES],
                              struct stat *status);

#endif
