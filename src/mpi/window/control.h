/* SPDX-License-Identifier: BSD-3-Clause */
/* The locks of one rank's part of a window. They may be in shared memory.
 *
 * The lock of MPI_Win_lock() is granted in the order of the requests, so nobody starves. A request
 * draws a *ticket*, which counts the earlier requests of both kinds. A writer's turn comes when all
 * of those have been released, and a reader's when the writers among them have. */
#ifndef WINDOW_CONTROL_H
#define WINDOW_CONTROL_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

struct control {
    alignas(128) _Atomic uint64_t drawn; /* writers in the low half, readers in the high one */
    _Atomic uint64_t released;
    _Atomic uint32_t queued; /* tickets that wait at the owner's service thread */
    pthread_mutex_t atomics; /* makes each accumulating call atomic */
};

static inline uint64_t control_weight(bool is_exclusive)
{
    return is_exclusive ? 1 : UINT64_C(1) << 32;
}

static inline uint64_t control_draw(struct control *control, bool is_exclusive)
{
    return atomic_fetch_add(&control->drawn, control_weight(is_exclusive));
}

static inline bool control_is_turn(struct control *control, uint64_t ticket, bool is_exclusive)
{
    const uint64_t released = control->released;
    return is_exclusive ? released == ticket : (uint32_t)released == (uint32_t)ticket;
}

/* Returns true if the service thread has tickets whose turn may have come. */
static inline bool control_release(struct control *control, bool is_exclusive)
{
    control->released += control_weight(is_exclusive);
    return control->queued > 0;
}

#endif
