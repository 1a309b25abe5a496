/* SPDX-License-Identifier: BSD-3-Clause */
/* The atomic steps of a shared-memory barrier. */
#include "shm/barrier.h"

#include "shm/point.h"

struct shm_barrier_arrival shm_barrier_arrive(struct shm_participant *participant)
{
    struct shm_barrier *barrier = participant->barrier;
    if (++participant->generation == 0) /* 0 means none, so the daemon must give a new barrier */
        shm_barrier_close(barrier);
    participant->goal += participant->participants;
    const uint64_t before = atomic_fetch_add_explicit(&barrier->arrivals, 1, memory_order_seq_cst);
    SHM_POINT("barrier entered");
    if (before & SHM_BARRIER_CLOSED_BIT)
        return (struct shm_barrier_arrival){.state = SHM_BARRIER_CLOSED};
    if (before + 1 != participant->goal)
        return (struct shm_barrier_arrival){.state = SHM_BARRIER_WAITS,
                                            .missing = (uint32_t)(participant->goal - before - 1)};
    atomic_thread_fence(memory_order_seq_cst);
    const uint32_t sleepers =
        atomic_load_explicit(&barrier->sleepers[participant->generation & 1], memory_order_relaxed);
    return (struct shm_barrier_arrival){.state = SHM_BARRIER_PASSED,
                                        .must_ring = sleepers == participant->generation};
}

bool shm_barrier_has_waiter(const struct shm_participant *participant)
{
    const uint64_t word = atomic_load_explicit(&participant->barrier->arrivals,
                                               memory_order_acquire);
    return !(word & SHM_BARRIER_CLOSED_BIT) && word > participant->goal;
}

void shm_barrier_arm(const struct shm_participant *participant)
{
    atomic_store_explicit(&participant->barrier->sleepers[participant->generation & 1],
                          participant->generation, memory_order_relaxed);
    SHM_POINT("barrier sleepers");
    atomic_thread_fence(memory_order_seq_cst);
}

void shm_barrier_close(struct shm_barrier *barrier)
{
    uint64_t word = atomic_load_explicit(&barrier->arrivals, memory_order_relaxed);
    while (!(word & SHM_BARRIER_CLOSED_BIT) &&
           !atomic_compare_exchange_weak_explicit(
               &barrier->arrivals, &word, SHM_BARRIER_CLOSED_BIT | word << SHM_BARRIER_LATE_BITS,
               memory_order_seq_cst, memory_order_relaxed))
        ;
    SHM_POINT("barrier closed");
}
