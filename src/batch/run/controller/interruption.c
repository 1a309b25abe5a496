/* SPDX-License-Identifier: BSD-3-Clause */
/* Looks at the jobs that the workers have. */
#include "run/controller/interruption.h"

#include "os/clock.h"

uint64_t interruption_oldest_us(const struct dispatch *dispatch)
{
    const uint64_t now = clock_wall_us();
    const uint64_t start_us = remotes_first_start_us(&dispatch->workers, dispatch->queue,
                                                     dispatch->plan, NULL);
    return now - MIN_OF(start_us, now);
}

bool interruption_has_work_away(const struct dispatch *dispatch)
{
    const bool holds_results = remotes_keep_results(&dispatch->workers);
    return remotes_first_start_us(&dispatch->workers, dispatch->queue, dispatch->plan,
                                  holds_results ? NULL : plan_uses_scratch) != NEVER;
}

void interruption_begin(struct dispatch *dispatch)
{
    dispatch_stop(dispatch);
    dispatch->is_interrupted = true;
    MAP_EACH(struct remote, remote, &dispatch->workers)
        remote_cancel_jobs(remote, dispatch->queue);
}
