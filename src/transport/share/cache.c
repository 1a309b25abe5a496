/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the sizes of the caches. */
#include "share/cache.h"

#include "system/caches.h"

/* For a system that does not tell. */
enum { OWN_GUESS_BYTES = 1024 * 1024, SHARED_GUESS_BYTES = 32 * 1024 * 1024 };

uint64_t cache_bytes(enum cache_level level)
{
    static uint64_t known[2];
    if (!known[level]) {
        const struct caches caches = caches_read("");
        known[CACHE_OWN] = caches.second_bytes ? caches.second_bytes : OWN_GUESS_BYTES;
        known[CACHE_SHARED] = caches.last_bytes ? caches.last_bytes : SHARED_GUESS_BYTES;
    }
    return known[level];
}
