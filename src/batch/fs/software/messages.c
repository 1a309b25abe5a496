/* SPDX-License-Identifier: BSD-3-Clause */
/* The entries of a listing. */
#include "fs/software/messages.h"

#include "os/digest.h"

#include <string.h>

void entry_put(struct wr *listing, const struct entry *entry)
{
    peer_put_text(listing, entry->name);
    peer_put_text(listing, entry->target);
    wr_u32(listing, entry->mode);
    wr_u64(listing, entry->size_bytes);
    wr_u64(listing, entry->mtime_ns);
    wr_u64(listing, entry->version);
    wr_u64(listing, entry->identity);
}

bool entry_take(struct rd *listing, struct entry *entry)
{
    entry->name = peer_take_text(listing);
    entry->target = peer_take_text(listing);
    entry->mode = rd_u32(listing);
    entry->size_bytes = rd_u64(listing);
    entry->mtime_ns = rd_u64(listing);
    entry->version = rd_u64(listing);
    entry->identity = rd_u64(listing);
    return rd_ok(listing) && *entry->name && !strchr(entry->name, '/');
}

uint64_t listing_key(const void *bytes, size_t length)
{
    return digest_of_bytes(bytes, length).low | 1;
}
