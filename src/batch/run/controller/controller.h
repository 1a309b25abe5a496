/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller owns the queue of a run. Its store gives it the jobs and keeps their results.
 *
 *     store -- controller --socket-- gateway --PVM messages-- a worker on each host
 *
 * The controller forks the gateway (run/gateway/gateway.h) when the first job waits. The gateway
 * joins or starts a virtual machine, and announces each worker. The controller then sends that
 * worker a probe, the setup and jobs, and gets output and results (run/controller/dispatch.h).
 *
 * Only the gateway depends on the daemon. If it is lost, the controller of an attached run puts the
 * workers' jobs back into the queue and forks another gateway. The controller of a detached run
 * exits instead, and its successor adopts the workers with their running jobs.
 */
#ifndef RUN_CONTROLLER_CONTROLLER_H
#define RUN_CONTROLLER_CONTROLLER_H

#include "run/controller/result_store.h"
#include "run/protocol/display.h"

/* Runs all jobs of |store|; the run's own failure goes to |error|. Returns the exit status, or
 * minus the signal by which the program is to end. */
int controller_run(const struct plan *plan, const struct result_store *store,
                   struct display *display, struct strbuf *error);
/* The status of a run that has ended by itself. |halt| is NULL unless it has stopped the run, after
 * a job with the shell's status |job_status|. */
int controller_exit_status(uint64_t failed_count, const struct halt *halt, int job_status);

#endif
