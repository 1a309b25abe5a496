/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller: the process that the user started. It reads the inputs, owns the queue and writes
 * the results. It is no task, so it outlives any daemon; run/controller/gateway.h talks to the
 * hosts for it.
 */
#ifndef RUN_CONTROLLER_CONTROLLER_H
#define RUN_CONTROLLER_CONTROLLER_H

#include "run/input/feed.h"
#include "run/output/output.h"
#include "run/files/plan.h"

/* Runs all jobs and closes |output|, in whose error it leaves its own. An error of the input lets
 * the jobs before it finish. Returns the exit status, or minus the signal by which the program is
 * to end. */
int controller_run(const struct plan *plan, struct feed *feed, struct output *output);

#endif
