/* SPDX-License-Identifier: BSD-3-Clause */
/* The wait of `delete --drain`. Output of jobs goes on meanwhile, and an interrupt ends it. */
#ifndef CONSOLE_TASKS_DRAIN_H
#define CONSOLE_TASKS_DRAIN_H

#include "console/common/console.h"

#include <pvmjobs.h>

/* Returns when no run has a job on the |count| hosts. They get no new ones until the caller closes
 * the result. NULL after printing why not; the hosts then take jobs as before. */
struct pvmjobs_drain *drain_hosts(struct console *console, char **names, int count);

#endif
