/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies with stores that bypass the cache.
 *
 * An ordinary store first fetches its line, from main memory or from the cache of its last reader.
 * Streaming stores do not, and are up to three times as fast if that fetch is slow. But the next
 * reader then finds the bytes in main memory. */
#ifndef BASE_BULK_STREAM_H
#define BASE_BULK_STREAM_H

#include "base/bulk_copy.h"

/* So long a body has left a usual cache before its copy ends, with its source and a segment. */
enum { BULK_UNCACHED_BYTES_MIN = 16 * 1024 * 1024 };

/* Processors without streaming stores use bulk_copy(). */
void bulk_stream(uint8_t *to, const uint8_t *from, size_t length);

/* Copies a part of a body of |total_bytes| to the program's memory. */
static inline void bulk_deliver(uint8_t *to, const uint8_t *from, size_t length, size_t total_bytes)
{
    if (UNLIKELY(total_bytes >= BULK_UNCACHED_BYTES_MIN))
        bulk_stream(to, from, length);
    else
        bulk_copy(to, from, length);
}

#endif
