/* SPDX-License-Identifier: BSD-3-Clause */
/* Two ways to copy a large body into shared memory, and the choice between them.
 *
 * Where sender and reader share a cache, memcpy() is fastest. Where they do not, each line must
 * first be taken out of the reader's cache, and stores that bypass the cache are up to three times
 * as fast. The placement can change at any time, so the caller times its copies; the faster way is
 * used, and the other is tried now and then. */
#ifndef SHARE_COPY_H
#define SHARE_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum copy_way { COPY_CACHED, COPY_STREAMING, COPY_WAYS };
enum { COPY_TRIAL_EVERY = 32 };

/* For one peer and bodies of similar size. Begins as all zeros. */
struct copy_choice {
    uint32_t ticks_per_4k[COPY_WAYS]; /* 0 = not measured yet */
    uint32_t copies;
};

/* The way for the next body. */
enum copy_way copy_choose(struct copy_choice *choice);
/* Copying |length| bytes, not 0, took |ticks| of any clock. */
void copy_learn(struct copy_choice *choice, enum copy_way way, size_t length, uint64_t ticks);
/* |to| is aligned to 16 bytes. Processors without streaming stores use memcpy() either way. */
void copy_body(enum copy_way way, uint8_t *to, const uint8_t *from, size_t length);

#endif
