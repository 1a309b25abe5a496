/* SPDX-License-Identifier: BSD-3-Clause */
/* Lets a process find the peers that have published messages, and sleep without missing any. No
 * call blocks or fails; the caller signals the doorbell and sleeps.
 *
 * Each step is one half of a Dekker handshake, in which at least one side sees the other:
 * - A sender publishes the slot, fences, sets its inbox bit if that is clear, and reads |sleeping|.
 *   After setting the bit it always sets the summary bit and fences again.
 * - The owner collects by clearing the summary and then reading the words.
 * - The owner drops a quiet pair by clearing its bit, fencing, and checking the ring again.
 * - Before a sleep the owner sets |sleeping|, fences, and checks everything again. It empties the
 *   doorbell before that, never between the last check and the sleep.
 *
 * tests/model/waiter.c checks this for store buffers and for memory weaker than ARM's; change the
 * model first. While two processes exchange messages the bit stays set, so the inbox does not move
 * between caches.
 *
 * Any peer can write the inbox. A spurious bit costs one check. A lost bit delays messages until
 * the sender sets it again or the owner polls that pair. */
#ifndef SHM_INBOX_H
#define SHM_INBOX_H

#include "shm/layout.h"

#include <stdbool.h>
#include <stdint.h>

/* A sender calls this with its own |index| after publishing. Returns true if the owner sleeps. */
bool shm_doorbell_ring(struct shm_inbox *inbox, const struct shm_header *header, uint32_t index);
/* Returns true once for each sleep of the owner, so that a burst of messages signals the doorbell
 * only once. *last holds the sender's state and starts as 0. */
bool shm_doorbell_must_signal(const struct shm_header *header, uint32_t *last);

/* ---- the owner ---- */

/* The indexes of the peers that may have input. */
struct shm_ready_set {
    struct shm_inbox *inbox;
    struct shm_header *header;     /* of the own segment */
    uint64_t hot[SHM_INBOX_WORDS]; /* one bit for each member of the set */
    uint64_t hot_words;            /* bit w: hot[w] is not 0 */
    uint32_t sleeps;
};

void shm_ready_init(struct shm_ready_set *ready, struct shm_inbox *inbox,
                    struct shm_header *header);
/* Adds the bits newly set in the inbox. Returns true if the set is not empty. */
bool shm_ready_collect(struct shm_ready_set *ready);
/* The first member at or after |from|, or -1. */
int shm_ready_next(const struct shm_ready_set *ready, int from);
/* Removes a quiet peer. The caller must then check that peer's ring once more, and call
 * shm_ready_add() if it has input. */
void shm_ready_remove(struct shm_ready_set *ready, uint32_t index);
void shm_ready_add(struct shm_ready_set *ready, uint32_t index);
/* Announces a sleep, with a full fence. The caller then collects and checks all members again, and
 * sleeps only if none has input. After discarding a wake-up without leaving the sleeping state,
 * call this again before checking. */
void shm_ready_sleep(struct shm_ready_set *ready);
void shm_ready_awake(struct shm_ready_set *ready);

/* The daemon calls this after it writes to the task's socket. */
void shm_doorbell_socket(struct shm_inbox *inbox);
/* The daemon sets one of the times in the inbox. */
static inline void shm_inbox_announce(_Atomic uint64_t *word, uint64_t time)
{
    atomic_store_explicit(word, time, memory_order_release);
}
/* Reads and clears the flag of the socket. */
bool shm_ready_socket(struct shm_ready_set *ready);
/* True if no process but |index| can have published anything. */
bool shm_ready_is_only(const struct shm_ready_set *ready, uint32_t index);

#endif
