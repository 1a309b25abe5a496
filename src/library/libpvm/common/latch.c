/* SPDX-License-Identifier: BSD-3-Clause */
/* Mutex 3 of U. Drepper, "Futexes are tricky", with the owner's id in place of the 1. Without
 * futexes a waiter sleeps briefly and retries. */
#include "libpvm/common/latch.h"

#include "system/word.h"

#include <errno.h>

#define LATCH_WAITED 0x80000000u

void latch_init(struct latch *latch)
{
    atomic_store_explicit(&latch->word, 0, memory_order_relaxed);
}

bool latch_is_of(struct latch *latch, uint32_t owner)
{
    return (atomic_load_explicit(&latch->word, memory_order_relaxed) & ~LATCH_WAITED) == owner;
}

bool latch_is_wanted(const struct latch *latch)
{
    return atomic_load_explicit(&latch->word, memory_order_relaxed) & LATCH_WAITED;
}

static bool try_take(struct latch *latch, uint32_t word)
{
    uint32_t free_word = 0;
    return atomic_compare_exchange_strong_explicit(&latch->word, &free_word, word,
                                                   memory_order_acquire, memory_order_relaxed);
}

/* A thread that has slept sets LATCH_WAITED, because others may still sleep. */
static void take_late(struct latch *latch, uint32_t owner)
{
    while (!try_take(latch, owner | LATCH_WAITED)) {
        uint32_t word = atomic_load_explicit(&latch->word, memory_order_relaxed);
        if (word == 0)
            continue;
        if (!(word & LATCH_WAITED) &&
            !atomic_compare_exchange_strong_explicit(&latch->word, &word, word | LATCH_WAITED,
                                                     memory_order_relaxed, memory_order_relaxed))
            continue;
        word_wait(&latch->word, word | LATCH_WAITED);
    }
}

void latch_take(struct latch *latch, uint32_t owner)
{
    if (try_take(latch, owner))
        return;
    const int error = errno;
    take_late(latch, owner);
    errno = error;
}

void latch_give(struct latch *latch, uint32_t owner)
{
    uint32_t word = atomic_load_explicit(&latch->word, memory_order_relaxed);
    do
        if ((word & ~LATCH_WAITED) != owner)
            return;
    while (!atomic_compare_exchange_weak_explicit(&latch->word, &word, 0, memory_order_release,
                                                  memory_order_relaxed));
    if (word & LATCH_WAITED) {
        const int error = errno;
        word_wake(&latch->word);
        errno = error;
    }
}
