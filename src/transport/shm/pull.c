/* SPDX-License-Identifier: BSD-3-Clause */
/* The two words of a pull. |open_pull| guards the body as the counter of a seqlock does. */
#include "shm/pull.h"

#include "shm/pair_state.h"

enum { STATES = 4 };

enum shm_result shm_pull_open(struct shm_pair *pair, const struct msg_desc *desc,
                              struct shm_remote remote)
{
    _Atomic uint64_t *open_pull = &pair->in_back->open_pull;
    if (atomic_load_explicit(open_pull, memory_order_relaxed) != 0)
        return SHM_NONE;
    const enum shm_result room = shm_ring_room(pair);
    if (room != SHM_OK)
        return room;
    struct shm_slot *slot = pair->out_slot;
    remote.proof_address = (uintptr_t)open_pull;
    atomic_store_explicit(open_pull, desc->time, memory_order_relaxed);
    shm_slot_fill_head(slot, desc, SHM_PULL, 0);
    memcpy(slot->payload, &remote, sizeof(remote));
    shm_ring_publish(pair, slot);
    return SHM_OK;
}

enum shm_pull_state shm_pull_state(const struct shm_pair *pair, uint64_t time)
{
    const uint64_t state =
        atomic_load_explicit(&pair->out_back->pull_report, memory_order_acquire) - time * STATES;
    return state < STATES ? (enum shm_pull_state)state : SHM_PULL_WAITING;
}

void shm_pull_close(struct shm_pair *pair)
{
    atomic_store_explicit(&pair->in_back->open_pull, 0, memory_order_relaxed);
    atomic_thread_fence(memory_order_seq_cst); /* no change of the body overtakes that store */
}

bool shm_pull_begin(struct shm_pair *pair, uint64_t time)
{
    if (!shm_pull_is_open(pair, time))
        return false;
    shm_pull_report(pair, time, SHM_PULL_COPYING);
    return true;
}

bool shm_pull_is_open(const struct shm_pair *pair, uint64_t time)
{
    atomic_thread_fence(memory_order_seq_cst);
    return time && atomic_load_explicit(&pair->out_back->open_pull, memory_order_relaxed) == time;
}

void shm_pull_report(struct shm_pair *pair, uint64_t time, enum shm_pull_state state)
{
    atomic_store_explicit(&pair->in_back->pull_report, time * STATES + state, memory_order_release);
}
