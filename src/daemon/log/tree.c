/* SPDX-License-Identifier: BSD-3-Clause */
/* Computes parents and children in the distribution tree. */
#include "log/tree.h"

/* The index of |id|, or tree->count if it is absent. */
static size_t place(const struct tree *tree, uint64_t id)
{
    size_t index = 0;
    while (index < tree->count && tree->members[index].id != id)
        index++;
    return index;
}

static size_t first_voter(const struct tree *tree)
{
    size_t index = 0;
    while (index < tree->count && !tree->members[index].votes)
        index++;
    return index;
}

uint64_t tree_parent(const struct tree *tree, uint64_t id)
{
    const size_t index = place(tree, id);
    const size_t voter = first_voter(tree);
    if (index == tree->count || voter == tree->count || tree->members[index].votes)
        return 0;
    return tree->members[index == 0 ? voter : (index - 1) / TREE_FAN].id;
}

size_t tree_children(const struct tree *tree, uint64_t id, uint64_t children[TREE_CHILDREN_MAX])
{
    const size_t index = place(tree, id);
    const size_t voter = first_voter(tree);
    size_t count = 0;
    if (index == tree->count || voter == tree->count)
        return 0;
    if (index == voter && index > 0)
        children[count++] = tree->members[0].id;
    for (size_t i = index * TREE_FAN + 1; i <= (index + 1) * TREE_FAN && i < tree->count; i++) {
        if (!tree->members[i].votes)
            children[count++] = tree->members[i].id;
    }
    return count;
}
