/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Her /usr and /opt cover the host's, but must not hide what an administrator has installed there.
 * So the host's *own entries* of some directories appear among hers, where she has none of that
 * name. Deeper down nothing is merged, since that would mix two versions of one package.
 *
 * The agent adds a link for each file, and an empty directory for each directory. The anchor mounts
 * the host's directories on those, because find(1) and its like do not follow a link.
 */
#ifndef FS_SOFTWARE_OWN_H
#define FS_SOFTWARE_OWN_H

#include "fs/software/listings.h"
#include "fs/software/tree.h"

/* ---- in the agent ---- */

struct own_view {
    const char *aside; /* the |place| of own_set_aside(), or nullptr to show no entry */
    bool shows_code;   /* programs and libraries too */
};

/* Returns false while own_add_entries() lacks a listing for the directory at |path|. */
bool own_is_ready(const struct own_view *view, struct listings *listings, const char *path);
/* Call it after tree_fill(). */
void own_add_entries(const struct own_view *view, struct listings *listings, struct tree *tree,
                     struct node *directory);

/* ---- in the anchor; both calls do nothing after an |error| ---- */

enum { OWN_DATA_DIRECTORIES = 5 };

struct own_directories {
    int fds[OWN_DATA_DIRECTORIES];
};

/* Before her roots are mounted: shows the host's, read-only, below the new directory |place|. */
void own_set_aside(struct own_directories *own, const char *place, struct strbuf *error);
/* Afterwards. It changes the working directory. */
void own_mount_directories(struct own_directories *own, struct strbuf *error);

#endif
