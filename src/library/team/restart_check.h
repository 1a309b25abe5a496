/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds in an undisturbed run the regions that a restart would not fill rightly.
 *
 * A restart repeats the set-up, and fills the regions in that order. So these three go wrong:
 *
 * - A region is first kept inside the loop. The steps before that call compute without its items.
 * - Arrays rotate through the regions. The set-up then gives each array the items of another.
 * - A region outgrows the count that it had before the team formed.
 *
 * The first two show only by their traces, which a right program can leave too. So a finding is a
 * warning. */
#ifndef TEAM_RESTART_CHECK_H
#define TEAM_RESTART_CHECK_H

#include "team/image.h"

enum { RESTART_CHECK_MOVES = 64 };

/* Initially zero. */
struct restart_check {
    bool is_on;
    struct region
        *seen; /* by place: the address and count of the last commit, and the first room */
    size_t count, capacity;
    size_t early_count;
    uint64_t counters;  /* a hash of the small regions, when the last region was added */
    size_t late_number; /* of the last region that was added after they had changed; 0 = none */
    struct {
        struct region region;
        size_t place;
    } left[RESTART_CHECK_MOVES]; /* a ring of the arrays from which regions have moved */
    size_t move_count;
};

/* Call after each recovery. */
void restart_check_formed(struct restart_check *check, const struct regions *regions);
/* Call after each pvm_keep(), when the region is filled. */
void restart_check_kept(struct restart_check *check, const struct regions *regions);
/* Call before each commit. Returns false at most once, with |why| to follow the task's name. */
bool restart_check_commit(struct restart_check *check, const struct regions *regions, char *why,
                          size_t why_bytes);
void restart_check_fini(struct restart_check *check);

#endif
