/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starts a detached run, and takes one up again. The first journal is written on the user's
 * computer, where the first controller starts too. That controller hands the run to its standby on
 * a server. Calls return 0, or -1 with the error set.
 */
#ifndef RUNS_VERBS_LAUNCH_H
#define RUNS_VERBS_LAUNCH_H

#include "run/plan/plan.h"
#include "run/input/feed.h"
#include "runs/journal/stage.h"
#include "runs/query/run_client.h"

/* `pvm run --detach`. |argv| are its arguments. Its journal begins with |records| behind the
 * spec. Returns when the run has its place, with its name and id in |started|. */
int launch_run(char *const *argv, const struct plan *plan, struct feed *feed, struct rd records,
               struct locator *started, struct strbuf *input_error, struct strbuf *error);
/* Gives the run that |client| has found a controller, unless it has one. Without |is_forced| it
 * refuses if a newer journal may exist. With |pauses| the new one starts no job until resume. */
int launch_again(struct run_client *client, bool is_forced, bool pauses, struct strbuf *error);
/* Reads all inputs, and then packs the files of --transfer and the jobs. Returns their number. */
uint64_t launch_pack_jobs(const struct plan *plan, struct feed *feed, struct packing *packing);
/* Waits until the run has its place and workers, prints its messages meanwhile, and says where it
 * is. Fails if it stops before that. |options| are NULL unless the run is new; a new run that fails
 * so is removed. */
void launch_settle(struct run_client *client, const struct options *options, struct strbuf *error);

#endif
