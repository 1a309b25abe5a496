/* SPDX-License-Identifier: BSD-3-Clause */
/* Sets the pool's timer. */
#include "pvmd/nodes/pool_state.h"

#include "os/clock.h"

#define APART_NS (2 * NS_PER_S) /* between two checks */

void pool_wake(struct node_pool *pool)
{
    pool->is_woken = true;
    loop_timer_set(pool->timer, 0);
}

void pool_check_within(struct node_pool *pool, uint64_t delay_ns)
{
    const uint64_t now_ns = clock_now_ns();
    const uint64_t at_ns = MAX_OF(now_ns + delay_ns, pool->checked_at_ns + APART_NS);
    pool->check_at_ns = MIN_OF(pool->check_at_ns, at_ns);
    pool_wake(pool);
}

uint64_t pool_deadline_ns(int64_t left_s)
{
    return left_s < 0 || left_s > UINT32_MAX ? UINT64_MAX
                                             : clock_now_ns() + (uint64_t)left_s * NS_PER_S;
}
