/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the reports of detached runs (jobs/stored_run.h) to standard output, for the console. */
#ifndef RUN_DETACHED_SUMMARY_H
#define RUN_DETACHED_SUMMARY_H

#include "run/detached/run_client.h"

/* One for each locator on this computer. */
void summary_list(void);
/* One from the journal that |client| has found; or with |is_complaint| only the lines about its
 * failures, to standard error. 0 or -1. */
int summary_put(struct run_client *client, bool is_complaint);

#endif
