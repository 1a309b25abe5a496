/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The result store of a detached run (run/controller/result_store.h): jobs come from the journal's
 * catalog, and output and results become records of the journal.
 *
 * The user's orders become records too, whether they come as requests or from a viewer, so that the
 * next controller obeys them. Each turn then makes the queue follow the catalog. The report counts
 * only the results that the journal has, and names failures that are set aside in its remark.
 */
#ifndef RUNS_REPLICA_JOURNAL_STORE_H
#define RUNS_REPLICA_JOURNAL_STORE_H

#include "run/plan/plan.h"
#include "runs/replica/primary.h"

/* Runs the open jobs of the journal, and returns when the run is over. Messages for the user become
 * notes in the journal, and a failure stops the run there. */
void journal_store_run(struct primary *primary, const struct plan *plan);

#endif
