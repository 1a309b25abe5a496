/* SPDX-License-Identifier: BSD-3-Clause */
/* The atomic steps of trays. */
#include "shm/trays.h"

#include <string.h>

_Static_assert(sizeof(struct shm_tray) == SHM_LINE_BYTES, "one cache line for each member");

bool shm_trays_claim(struct shm_trays *trays, int tid)
{
    int32_t nobody = 0;
    return atomic_compare_exchange_strong(&trays->collector, &nobody, tid);
}

void shm_trays_await(struct shm_trays *trays, int tid)
{
    atomic_store_explicit(&trays->awaited, tid, memory_order_relaxed);
}

bool shm_trays_is_awaited(const struct shm_trays *trays, int tid)
{
    const int awaited = atomic_load_explicit(&trays->awaited, memory_order_relaxed);
    return awaited == 0 || awaited == tid;
}

bool shm_tray_put(struct shm_tray *tray, const struct msg_desc *desc)
{
    uint32_t state = atomic_load_explicit(&tray->state, memory_order_acquire);
    if (state != SHM_TRAY_EMPTY || desc->length == 0 || desc->length > SHM_TRAY_BYTES_MAX)
        return false;
    tray->tag = desc->tag;
    tray->sequence = desc->sequence;
    memcpy(tray->bytes, desc->bytes, desc->length);
    return atomic_compare_exchange_strong(&tray->state, &state, (uint32_t)desc->length);
}

bool shm_tray_read(const struct shm_tray *tray, struct shm_tray_message *message)
{
    const uint32_t state = atomic_load_explicit(&tray->state, memory_order_acquire);
    message->length = state & ~(uint32_t)SHM_TRAY_SHUT;
    if (message->length == 0 || message->length > SHM_TRAY_BYTES_MAX)
        return false;
    message->tag = tray->tag;
    message->sequence = tray->sequence;
    memcpy(message->bytes, tray->bytes, sizeof(message->bytes));
    return true;
}

void shm_tray_clear(struct shm_tray *tray)
{
    atomic_fetch_and_explicit(&tray->state, SHM_TRAY_SHUT, memory_order_release);
}

void shm_tray_shut(struct shm_tray *tray)
{
    atomic_fetch_or(&tray->state, SHM_TRAY_SHUT);
}
