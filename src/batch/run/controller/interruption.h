/* SPDX-License-Identifier: BSD-3-Clause */
/* Ends jobs early, and tells what that would cost. */
#ifndef RUN_CONTROLLER_INTERRUPTION_H
#define RUN_CONTROLLER_INTERRUPTION_H

#include "run/controller/dispatch.h"

/* How long the oldest running job has run. */
uint64_t interruption_oldest_us(const struct dispatch *dispatch);
/* True if a job runs in a temporary directory, whose files would go with its worker; or if results
 * that hosts keep may wait for a running job. */
bool interruption_has_work_away(const struct dispatch *dispatch);
/* Stops the run, and ends its running jobs. They get no result, but the store keeps their files. */
void interruption_begin(struct dispatch *dispatch);
/* Makes a job fail, whether it runs or waits. False if the queue has no such unfinished job. */
bool interruption_cancel_job(struct dispatch *dispatch, uint64_t id, enum reason_code code,
                             const char *reason);
/* No further worker will come: with --nonall, fails the jobs of the hosts that have none. */
void interruption_give_up_hosts(struct dispatch *dispatch);

#endif
