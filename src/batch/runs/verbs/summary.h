/* SPDX-License-Identifier: BSD-3-Clause */
/* Writes the reports of detached runs (jobs/stored_run.h) for the console and the page. */
#ifndef RUNS_VERBS_SUMMARY_H
#define RUNS_VERBS_SUMMARY_H

#include "runs/query/run_client.h"

/* Writes a report for each locator on this computer to standard output. With |asks_machines| it
 * also asks each virtual machine here for its runs. */
void summary_list(bool asks_machines);
/* Appends a report to |out|, from the journal that |client| has found, and perhaps its history. */
void summary_put(struct run_client *client, bool wants_history, struct strbuf *out,
                 struct strbuf *error);
/* Only the lines about the failures of a |catalog| that keeps its results, to standard error. */
void summary_tell_failures(const struct catalog *catalog, const struct options *options);

#endif
