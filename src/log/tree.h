/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Who replicates to whom with committed entries: a tree over all members, the same for everybody
 * who has applied the same commands (docs/faults.md, "How commands reach everybody").
 *
 * The members stand in one array, by host number: element i is sent entries by element (i - 1) /
 * TREE_FAN, so that a thousand are four steps deep. Voters get entries from the leader instead, and
 * a first element that does not vote gets them from the first that does. So the tree hardly changes
 * with those who vote: while a thousand new hosts are being sent entries, the first of them become
 * voters.
 */
#ifndef LOG_TREE_H
#define LOG_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { TREE_FAN = 8, TREE_CHILDREN_MAX = TREE_FAN + 1 };

struct tree_member {
    uint64_t id;
    bool votes; /* in the newer set, while a change is under way */
};

struct tree {
    const struct tree_member *members;
    size_t count;
};

/* Who replicates to |id|; 0: the leader does (a voter), or |id| is no member, or nobody votes. */
uint64_t tree_parent(const struct tree *tree, uint64_t id);
/* Whom |id| replicates to, for log_set_children(): how many, written to |children|. */
size_t tree_children(const struct tree *tree, uint64_t id, uint64_t children[TREE_CHILDREN_MAX]);

#endif
