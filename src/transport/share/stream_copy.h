/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies with stores that bypass the cache.
 *
 * An ordinary store first fetches its line, from main memory or from the cache of its last reader.
 * Streaming stores do not, and are up to three times as fast if that fetch is slow. But the next
 * reader then finds the bytes in main memory.
 *
 * Without them 64 MiB take 1.2 times as long: `bench/run build --only psend64 raw64`. */
#ifndef SHARE_STREAM_COPY_H
#define SHARE_STREAM_COPY_H

#include <stddef.h>
#include <stdint.h>

/* Processors without streaming stores copy as usual. */
void stream_copy(uint8_t *to, const uint8_t *from, size_t length);

#endif
