/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A host's cache of the blocks of her files. It is an entry of os/cache.h, with a file for each
 * block, so several agents can use it at once. A block that cannot be stored is fetched again.
 */
#ifndef FS_SOFTWARE_BLOCKS_H
#define FS_SOFTWARE_BLOCKS_H

#include "base/list.h"
#include "run/util/file.h"

struct blocks {
    char directory[PATH_BYTES]; /* "" = the host has no place for it */
    struct map loaded;          /* by key: the blocks in memory */
    struct list by_use;         /* the same, the latest last */
    uint64_t loaded_bytes;
    uint64_t added_bytes; /* to the disk, since the last trim */
};

/* |owner| names the user's computer. */
void blocks_open(struct blocks *blocks, const char *owner);
/* Sets |bytes|, which last until the next call, or returns false. */
bool blocks_get(struct blocks *blocks, uint64_t key, struct rd *bytes);
void blocks_put(struct blocks *blocks, uint64_t key, struct rd bytes);
/* Removes the blocks that were used least recently, if new ones have passed the bound. */
void blocks_trim(struct blocks *blocks);

#endif
