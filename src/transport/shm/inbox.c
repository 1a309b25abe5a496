/* SPDX-License-Identifier: BSD-3-Clause */
/* The handshakes between senders and the owner of an inbox. The words are written before the
 * summary and read after it, so clearing the summary never hides a bit. A fence stands wherever a
 * store must precede a load of the same process (C11 7.17.4). */
#include "shm/inbox.h"

#include "base/check.h"
#include "base/hints.h"
#include "shm/point.h"

/* Rare: the bit stays set while two processes exchange messages. */
static COLD void doorbell_set(struct shm_inbox *inbox, uint32_t word, uint64_t bit)
{
    SHM_POINT("doorbell word before");
    atomic_fetch_or_explicit(&inbox->words[word], bit, memory_order_seq_cst);
    SHM_POINT("doorbell word set");
    atomic_fetch_or_explicit(&inbox->summary, UINT64_C(1) << word, memory_order_seq_cst);
    SHM_POINT("doorbell summary set");
    atomic_thread_fence(memory_order_seq_cst);
}

bool shm_doorbell_ring(struct shm_inbox *inbox, const struct shm_header *header, uint32_t index)
{
    CHECK(index < SHM_INDEX_MAX);
    const uint32_t word = index / 64;
    const uint64_t bit = UINT64_C(1) << (index % 64);
    atomic_thread_fence(memory_order_seq_cst);
    SHM_POINT("doorbell fence");
    if (UNLIKELY(!(atomic_load_explicit(&inbox->words[word], memory_order_relaxed) & bit)))
        doorbell_set(inbox, word, bit);
    SHM_POINT("doorbell looks for sleeping");
    return atomic_load_explicit(&header->sleeping, memory_order_relaxed) != 0;
}

bool shm_doorbell_must_signal(const struct shm_header *header, uint32_t *last)
{
    const uint32_t sleep = atomic_load_explicit(&header->sleeping, memory_order_relaxed);
    const bool is_new = sleep != 0 && sleep != *last;
    if (is_new)
        *last = sleep;
    return is_new;
}

void shm_ready_init(struct shm_ready_set *ready, struct shm_inbox *inbox, struct shm_header *header)
{
    *ready = (struct shm_ready_set){.inbox = inbox, .header = header};
}

static COLD void ready_take(struct shm_ready_set *ready)
{
    uint64_t summary =
        atomic_exchange_explicit(&ready->inbox->summary, 0, memory_order_seq_cst);
    SHM_POINT("ready set summary taken");
    for (; summary; summary &= summary - 1) {
        const int word = lowest_bit(summary);
        ready->hot[word] |=
            atomic_load_explicit(&ready->inbox->words[word], memory_order_relaxed);
        SHM_POINT("ready set word read");
        if (ready->hot[word])
            ready->hot_words |= UINT64_C(1) << word;
    }
}

bool shm_ready_collect(struct shm_ready_set *ready)
{
    SHM_POINT("ready set listen");
    if (UNLIKELY(atomic_load_explicit(&ready->inbox->summary, memory_order_relaxed) != 0))
        ready_take(ready);
    return ready->hot_words != 0;
}

int shm_ready_next(const struct shm_ready_set *ready, int from)
{
    if (from < 0 || from >= SHM_INDEX_MAX)
        return -1;
    int word = from / 64;
    const uint64_t rest = ready->hot[word] & (UINT64_MAX << (from % 64));
    if (rest)
        return word * 64 + lowest_bit(rest);
    const uint64_t words = word == 63 ? 0 : ready->hot_words & (UINT64_MAX << (word + 1));
    if (!words)
        return -1;
    word = lowest_bit(words);
    return word * 64 + lowest_bit(ready->hot[word]);
}

void shm_ready_remove(struct shm_ready_set *ready, uint32_t index)
{
    CHECK(index < SHM_INDEX_MAX);
    const uint32_t word = index / 64;
    const uint64_t bit = UINT64_C(1) << (index % 64);
    ready->hot[word] &= ~bit;
    if (!ready->hot[word])
        ready->hot_words &= ~(UINT64_C(1) << word);
    SHM_POINT("ready set cool before");
    atomic_fetch_and_explicit(&ready->inbox->words[word], ~bit, memory_order_seq_cst);
    atomic_thread_fence(memory_order_seq_cst);
    SHM_POINT("ready set cooled");
}

/* Also sets the bit in the inbox, so that the sender need not. */
void shm_ready_add(struct shm_ready_set *ready, uint32_t index)
{
    CHECK(index < SHM_INDEX_MAX);
    const uint32_t word = index / 64;
    const uint64_t bit = UINT64_C(1) << (index % 64);
    ready->hot[word] |= bit;
    ready->hot_words |= UINT64_C(1) << word;
    if (!(atomic_load_explicit(&ready->inbox->words[word], memory_order_relaxed) & bit))
        atomic_fetch_or_explicit(&ready->inbox->words[word], bit, memory_order_relaxed);
    SHM_POINT("ready set warmed");
}

void shm_ready_sleep(struct shm_ready_set *ready)
{
    SHM_POINT("ready set sleep before");
    ready->sleeps += ready->sleeps == UINT32_MAX ? 2 : 1;
    atomic_store_explicit(&ready->header->sleeping, ready->sleeps, memory_order_relaxed);
    atomic_thread_fence(memory_order_seq_cst);
    SHM_POINT("ready set sleep said");
}

void shm_ready_awake(struct shm_ready_set *ready)
{
    SHM_POINT("ready set awake before");
    atomic_store_explicit(&ready->header->sleeping, 0, memory_order_relaxed);
    SHM_POINT("ready set awake said");
}

void shm_doorbell_socket(struct shm_inbox *inbox)
{
    SHM_POINT("doorbell socket before");
    atomic_store_explicit(&inbox->socket, 1, memory_order_release);
    SHM_POINT("doorbell socket set");
}

bool shm_ready_socket(struct shm_ready_set *ready)
{
    if (LIKELY(atomic_load_explicit(&ready->inbox->socket, memory_order_relaxed) == 0))
        return false;
    SHM_POINT("ready set socket before");
    return atomic_exchange_explicit(&ready->inbox->socket, 0, memory_order_acq_rel) != 0;
}

bool shm_ready_is_only(const struct shm_ready_set *ready, uint32_t index)
{
    return (atomic_load_explicit(&ready->inbox->summary, memory_order_relaxed) |
            (ready->hot_words & ~(UINT64_C(1) << (index / 64))) |
            (ready->hot[index / 64] & ~(UINT64_C(1) << (index % 64)))) == 0;
}
