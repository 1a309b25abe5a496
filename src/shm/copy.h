/* SPDX-License-Identifier: BSD-3-Clause */
/* Two ways to copy a large body into shared memory, and the choice between them.
 *
 * Where sender and reader share a cache, memcpy() is fastest. Where they do not, each line must
 * first be taken out of the reader's cache, and stores that bypass the cache are up to three times
 * as fast. The placement can change at any time, so the caller times its copies; the faster way is
 * used, and the other is tried now and then. */
#ifndef SHM_COPY_H
#define SHM_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum shm_copy_way { SHM_COPY_CACHED, SHM_COPY_STREAMING, SHM_COPY_WAYS };
enum { SHM_COPY_TRIAL_EVERY = 32 };

/* For one peer and bodies of similar size. Begins as all zeros. */
struct shm_copy_choice {
    uint32_t ticks_per_4k[SHM_COPY_WAYS]; /* 0 = not measured yet */
    uint32_t copies;
};

/* The way for the next body. */
enum shm_copy_way shm_copy_choose(struct shm_copy_choice *choice);
/* Copying |length| bytes, not 0, took |ticks| of any clock. */
void shm_copy_learn(struct shm_copy_choice *choice, enum shm_copy_way way, size_t length,
                    uint64_t ticks);
/* |to| is aligned to 16 bytes. Processors without streaming stores use memcpy() either way. */
void shm_copy(enum shm_copy_way way, uint8_t *to, const uint8_t *from, size_t length);

#endif
