/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages about software (fs/common/peer.h). Each begins with its type in one byte. Both ends
 * have one kind of system, so a failure is an errno value. Paths are those of her computer.
 */
#ifndef FS_SOFTWARE_MESSAGES_H
#define FS_SOFTWARE_MESSAGES_H

#include "fs/common/peer.h"

enum { BLOCK_BYTES = 4 << 20 };

enum software_message {
    /* To the server. */
    SOFTWARE_LIST, /* for each listing: its path, and the u64 listing_key() of a stored one, or 0 */
    SOFTWARE_HOLD, /* a path, u64 version: keep this file open */
    SOFTWARE_READ, /* the same, u64 index of a block, u64 key */
    /* To the agent. */
    SOFTWARE_LISTED, /* for each listing with another key: its path, u32 failure, u32 length, and
                       * so many bytes of entries */
    SOFTWARE_BLOCK   /* u64 key, u32 failure, the bytes. ESTALE means that the file has changed */
};

/* A name in a directory: a file, directory or link. */
struct entry {
    const char *name, *target;
    uint32_t mode; /* all three classes have her rights */
    uint64_t size_bytes, mtime_ns;
    uint64_t version;  /* changes when the file is written or replaced */
    uint64_t identity; /* the same for a cache, which must also notice a restored time */
};

void entry_put(struct wr *listing, const struct entry *entry);
/* Borrows the strings. Returns false at the end, and for a damaged entry. */
bool entry_take(struct rd *listing, struct entry *entry);
/* Never 0. */
uint64_t listing_key(const void *bytes, size_t length);

#endif
