/* SPDX-License-Identifier: BSD-3-Clause */
/* Her file system as a host's mount shows it: the roots of the offer, and the directories that lead
 * to them. A node lasts as long as the mount, and never changes. No I/O. */
#ifndef FS_SOFTWARE_TREE_H
#define FS_SOFTWARE_TREE_H

#include "fs/software/messages.h"

#include <sys/stat.h>

enum { TREE_TOP = 1 }; /* the number of "/", as FUSE wants it */

struct node {
    uint64_t number;
    struct entry entry;  /* owns its strings; the name is the end of |path| */
    char *path;          /* on her computer */
    struct map children; /* by the path_key() of their names */
    bool is_listed;      /* |children| is complete */
    bool is_held;        /* by the server */
};

/* Begins as zeros, but for |top|. */
struct tree {
    const char *top;  /* where it is mounted */
    struct map nodes; /* by number */
};

/* Adds the directory |root|, unless it lies in an earlier one. The first call comes before any
 * other. */
void tree_add_root(struct tree *tree, const char *root);
struct node *tree_node(const struct tree *tree, uint64_t number);
/* Gives |directory| the children that its listing has. */
void tree_fill(struct tree *tree, struct node *directory, struct rd entries);
/* Adds one that is not hers. A directory stays empty. */
void tree_add_child(struct tree *tree, struct node *directory, const struct entry *entry);
/* Returns nullptr if it has none of that name. */
struct node *tree_child(const struct node *directory, const char *name);
/* All files seem to be the user's, since the host has other accounts. */
struct stat tree_status(const struct node *node, uid_t user, gid_t group);

#endif
