/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An attached run: the controller is the process that the user started, and its store
 * (run/controller/result_store.h) reads the inputs, prints the results and shows the progress.
 *
 * It keeps no list of its jobs, so that endless input needs bounded memory. For the order retry it
 * keeps only the inputs of failed jobs, up to KEPT_BYTES_MAX. A failure that is set aside
 * (run/controller/health.h) counts in the report at once, until the job runs again.
 */
#ifndef RUN_CONTROLLER_ATTACHED_H
#define RUN_CONTROLLER_ATTACHED_H

#include "run/plan/plan.h"
#include "run/input/feed.h"
#include "run/output/output.h"

/* Runs all jobs and closes |output|, whose error gets the run's. An error of the input lets the
 * jobs before it finish. Returns as controller_run() does. */
int attached_run(const struct plan *plan, struct feed *feed, struct output *output);

#endif
