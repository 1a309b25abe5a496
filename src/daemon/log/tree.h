/* SPDX-License-Identifier: BSD-3-Clause */
/* The tree that distributes committed entries. All members that have applied the same commands
 * compute the same tree. The functions allocate nothing.
 *
 * The caller lists the members by host number. The parent of element i is element (i - 1) /
 * TREE_FAN, so a thousand members need four levels. Voters get entries from the leader instead;
 * element 0, unless it votes, gets them from the first voter. A change of voters thus hardly
 * changes the tree, which matters while many new hosts are catching up. */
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

/* Returns 0 if |id| votes or is no member, or if there are no voters. */
uint64_t tree_parent(const struct tree *tree, uint64_t id);
/* Writes the children of |id| and returns their number. */
size_t tree_children(const struct tree *tree, uint64_t id, uint64_t children[TREE_CHILDREN_MAX]);

#endif
