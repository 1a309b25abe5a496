/* SPDX-License-Identifier: BSD-3-Clause */
/* Tells whether a body fits a share of this computer's caches. The system is asked once, by the
 * first body that some cache might not hold. One thread at a time may call. */
#ifndef SHARE_CACHE_H
#define SHARE_CACHE_H

#include <stdbool.h>
#include <stdint.h>

enum cache_level { CACHE_OWN, CACHE_SHARED };
enum { CACHE_FITS_BYTES = 64 * 1024 }; /* less fits every share */

uint64_t cache_bytes(enum cache_level level);

/* True if |bytes| are at least |percent| of the cache. */
static inline bool cache_is_filled(enum cache_level level, unsigned percent, uint64_t bytes)
{
    return bytes >= CACHE_FITS_BYTES && bytes * 100 >= cache_bytes(level) * percent;
}

#endif
