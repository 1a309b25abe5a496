/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller's rules for hosts with slurm=. The recruiter of each asks twice a second for the
 * run's demand (wire/demand.h), and the host's daemon turns that into allocations.
 *
 * A worker that has had no job for some seconds is dismissed, which returns its node. The run gives
 * a host up if Slurm refuses for good, or if a node was of no use: its worker did not start, was
 * unfit from the beginning, or ended no job in all its time. The next node would fare no better,
 * unless an earlier one has.
 *
 * The daemon names the worker of an extra allocation (pool/coverage.h) when that is to end. The
 * worker gets no more jobs, and is dismissed after its last.
 *
 * Slurm ends a whole allocation for the memory of one job. Its jobs are then *suspects*. Until they
 * have ended, each such loss halves the size of new allocations. A job that is lost alone fails.
 */
#ifndef RUN_CONTROLLER_CLUSTERS_H
#define RUN_CONTROLLER_CLUSTERS_H

#include "run/controller/dispatch.h"

/* Takes a RECORD_CLUSTER, and appends the records for the gateway to |out|. */
void clusters_answer(struct dispatch *dispatch, struct record *record, struct strbuf *out);
/* Worker |id| has ended. If Slurm has taken its node, it counts as dismissed, and the jobs that it
 * still has as cut. */
void clusters_take_end(struct dispatch *dispatch, uint64_t id);
/* The place of a request in Slurm's queue, in words; or NULL. */
const char *clusters_explain(const struct dispatch *dispatch);

#endif
