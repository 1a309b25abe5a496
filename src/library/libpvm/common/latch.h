/* SPDX-License-Identifier: BSD-3-Clause */
/* A mutex that records its owner atomically with locking, so a signal handler can always tell
 * whether its thread holds it. A pthread mutex records the owner a few instructions later, and a
 * handler in between would deadlock. The latch is not recursive; libpvm/common/lock.h adds that. */
#ifndef LIBPVM_LATCH_H
#define LIBPVM_LATCH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

enum { LATCH_OWNER_MAX = INT32_MAX };

struct latch {
    _Atomic uint32_t word; /* 0 = free; else the owner, and the highest bit when waited for */
};

/* Resets the latch to free, also in the child of fork(). */
void latch_init(struct latch *latch);
/* Blocks until it holds the latch. |owner| identifies the thread: 1 to LATCH_OWNER_MAX. */
void latch_take(struct latch *latch, uint32_t owner);
/* Does nothing unless |owner| holds the latch, which a signal handler may have released. */
void latch_give(struct latch *latch, uint32_t owner);
/* For the owner: may another thread be waiting? Always true without futexes. */
bool latch_is_wanted(const struct latch *latch);
/* Reliable only in the thread |owner| itself. */
bool latch_is_of(struct latch *latch, uint32_t owner);

#pragma GCC visibility pop

#endif
