/* SPDX-License-Identifier: BSD-3-Clause */
/* The hosts on which a run starts no job, and the tasks that have ordered that. No I/O. */
#ifndef JOBS_DRAINS_H
#define JOBS_DRAINS_H

#include "jobs/run_report.h"
#include "pvmjobs.h"

struct drain_order {
    int32_t drainer, host;
};

/* Begins as zeros. */
struct drains {
    struct drain_order *orders;
    size_t count, capacity;
};

/* Follows ORDER_DRAIN, ORDER_UNDRAIN or ORDER_DELETED. Returns NULL, or for the first why the host
 * cannot go yet, which may be in |arena|. */
const char *drains_follow(struct drains *drains, struct pvmjobs *queue,
                          const struct pvmjobs_run_config *config,
                          const struct run_question *question, struct arena *arena);
void drains_fini(struct drains *drains, struct pvmjobs *queue);

#endif
