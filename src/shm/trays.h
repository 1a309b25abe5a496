/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries short messages from the members of a large group to one of them, the collector. Each
 * member has a tray for one message. The trays lie side by side, so the root of a reduction reads a
 * few pages and needs no pair with each member. No call blocks.
 *
 * A member fills its empty tray and publishes it with one atomic step, so a message is complete or
 * absent, and a death harms no other tray. The collector finds full trays and sleeps as with pairs
 * (shm/inbox.h). To give up its role it shuts the trays, which changes the same word: a message is
 * either refused or taken. tests/model/trays.c checks every interleaving.
 *
 * A collector that sleeps for one member names it beforehand, and the others then do not wake it.
 * A later message by another route does, and the collector then finds the tray too.
 *
 * All members can write this memory, so the collector copies a tray before it checks it. */
#ifndef SHM_TRAYS_H
#define SHM_TRAYS_H

#include "shm/inbox.h"
#include "wire/msg_desc.h"

enum { SHM_TRAY_BYTES_MAX = 48, SHM_TRAYS = SHM_INDEX_MAX };
enum { SHM_TRAY_EMPTY = 0, SHM_TRAY_SHUT = 0x100 }; /* else the state is the message's length */

struct shm_tray_message {
    uint64_t sequence;
    int32_t tag;
    uint32_t length; /* at least 1 */
    uint8_t bytes[SHM_TRAY_BYTES_MAX];
};

struct shm_tray {
    _Alignas(SHM_LINE_BYTES) _Atomic uint32_t state;
    int32_t tag;
    uint64_t sequence;
    uint8_t bytes[SHM_TRAY_BYTES_MAX];
};

/* Begins as all zeros. */
struct shm_trays {
    _Alignas(SHM_LINE_BYTES) _Atomic int32_t collector; /* a tid; 0 = none yet */
    _Atomic int32_t awaited;                            /* a tid; 0 = any member */
    _Alignas(SHM_LINE_BYTES) struct shm_header header;  /* only for |sleeping| */
    _Alignas(SHM_LINE_BYTES) struct shm_inbox inbox;
    struct shm_tray by_instance[SHM_TRAYS];
};

/* Returns true if |tid| is now the collector. Only the first caller ever becomes it. */
bool shm_trays_claim(struct shm_trays *trays, int tid);
static inline int shm_trays_collector(const struct shm_trays *trays)
{
    return atomic_load_explicit(&trays->collector, memory_order_relaxed);
}

/* The collector calls this before shm_ready_sleep(). */
void shm_trays_await(struct shm_trays *trays, int tid);
/* The member |tid| calls this after shm_doorbell_ring() has found the collector asleep. */
bool shm_trays_is_awaited(const struct shm_trays *trays, int tid);

/* Returns false if the tray is full or shut, or if the message does not fit. Otherwise the caller
 * goes on with shm_doorbell_ring(). */
bool shm_tray_put(struct shm_tray *tray, const struct msg_desc *desc);
/* Copies the message, if the tray holds a valid one. */
bool shm_tray_read(const struct shm_tray *tray, struct shm_tray_message *message);
/* Empties the tray after shm_tray_read() has returned true. */
void shm_tray_clear(struct shm_tray *tray);
/* Refuses further messages. One that is in the tray stays readable. */
void shm_tray_shut(struct shm_tray *tray);

#endif
