/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where members of a group meet in memory: barriers without the daemon, or, when others are
 * elsewhere, with one word to it.
 *
 * A barrier is a page that a daemon makes and all who meet there map. It is little more than one
 * word, which counts everybody who ever came: generation t is passed when t times as many have come
 * as meet there. So who comes adds one, and the last one has opened the gate by that. Where others
 * are elsewhere the daemon is one more to come: it does when they have.
 *
 * Closing it for good, because somebody joined, left or died, changes the same word: it moves the
 * count up, out of reach of those who come too late. So a generation is passed by all or by nobody,
 * and whoever dies at any moment has come or has not, and holds nothing. When it is closed all go
 * to their daemons; nobody has to know who was there.
 *
 * Who sleeps: writes |sleepers|, full fence, looks at the count. Who came last: full fence, looks
 * at |sleepers|. Who closes always rings: the last one may have died before he did.
 * tests/model/barrier.c runs it in every order.
 */
#ifndef SHM_BARRIER_H
#define SHM_BARRIER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { SHM_BARRIER_LATE_BITS = 13, SHM_BARRIER_PARTICIPANTS_MAX = 4097 };

#define SHM_BARRIER_CLOSED_BIT (UINT64_C(1) << 63)

struct shm_barrier {
    /* Open: how many came. Closed: SHM_BARRIER_CLOSED_BIT | how many had come <<
     * SHM_BARRIER_LATE_BITS | how many came since. */
    _Atomic uint64_t arrivals;
    /* Somebody sleeps, waiting for this generation: one word for odd generations and one for even
     * ones, since who is late to say so for one generation may not hide who says it for the
     * next. */
    _Atomic uint32_t sleepers[2];
};

/* One of those who meet: what he knows himself. */
struct shm_participant {
    struct shm_barrier *barrier;
    uint32_t participants; /* how many meet there, the daemon included where it has to come */
    uint32_t generation;    /* for which this one came last: they count from 1 */
    uint64_t goal;    /* how many will have come when that is passed */
};

enum shm_barrier_state { SHM_BARRIER_WAITS, SHM_BARRIER_PASSED, SHM_BARRIER_CLOSED };

struct shm_barrier_arrival {
    enum shm_barrier_state state;
    uint32_t missing; /* others who have yet to come, unless it is closed */
    bool must_ring;   /* passed, and some sleep */
};

/* Comes for the next generation. */
struct shm_barrier_arrival shm_barrier_arrive(struct shm_participant *participant);
/* What has become of the generation for which |participant| came last. */
static inline enum shm_barrier_state shm_barrier_poll(const struct shm_participant *participant)
{
    const uint64_t word = atomic_load_explicit(&participant->barrier->arrivals,
                                               memory_order_acquire);
    if (!(word & SHM_BARRIER_CLOSED_BIT))
        return word >= participant->goal ? SHM_BARRIER_PASSED : SHM_BARRIER_WAITS;
    return (word & ~SHM_BARRIER_CLOSED_BIT) >> SHM_BARRIER_LATE_BITS >= participant->goal
               ? SHM_BARRIER_PASSED
               : SHM_BARRIER_CLOSED;
}
static inline bool shm_barrier_is_closed(const struct shm_barrier *barrier)
{
    return atomic_load_explicit(&barrier->arrivals, memory_order_acquire) & SHM_BARRIER_CLOSED_BIT;
}
/* Is about to sleep until that generation is passed; shm_barrier_poll() is to be asked once
 * more. */
void shm_barrier_arm(const struct shm_participant *participant);
/* Somebody waits for the generation after the one that |participant| passed last. */
bool shm_barrier_has_waiter(const struct shm_participant *participant);
/* Closes it for good; then the doorbell is to be rung. */
void shm_barrier_close(struct shm_barrier *barrier);

#endif
