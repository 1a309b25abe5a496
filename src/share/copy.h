/* SPDX-License-Identifier: BSD-3-Clause */
/* Two ways to copy a large body into shared memory.
 *
 * Where sender and reader share a cache, memcpy() is fastest. Where they do not, each line must
 * first be taken out of the reader's cache, and stores that bypass the cache are up to three times
 * as fast. They also win for a body that outgrows the cache. share/choice.h finds the way. */
#ifndef SHARE_COPY_H
#define SHARE_COPY_H

#include <stddef.h>
#include <stdint.h>

enum copy_way { COPY_CACHED, COPY_STREAMING, COPY_WAYS };

/* |to| is aligned to 16 bytes. Processors without streaming stores use memcpy() either way. */
void copy_body(enum copy_way way, uint8_t *to, const uint8_t *from, size_t length);

#endif
