/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller's rules for the loss of a launch's first host (run/protocol/launch_job.h).
 *
 * With --restart and --checkpoint the gateway also starts a worker on a *standby host*. That worker
 * gets the directory and the program like any other, but stays out of the queue. It follows the
 * checkpoints (run/launch/standby_copy.h), unless both hosts work in the user's own directory.
 *
 * If the first host is lost and the standby is able, the journal names the standby as the first
 * host, and its worker enters the queue. The former first host gets the job back only by another
 * takeover, so its outdated files are never used. Without an able standby the run waits for the
 * first host.
 *
 * Without those options a lost job would begin anew, or from files that no checkpoint vouches for.
 * The run then stops, and `resume` is the user's consent. `pvm -np` does go on if its host is
 * back at once, or if the controller has outlived that host.
 *
 * These calls do nothing for other runs.
 */
#ifndef RUN_CONTROLLER_TAKEOVER_H
#define RUN_CONTROLLER_TAKEOVER_H

#include "run/controller/dispatch.h"

/* Call in each turn, before the store's. Appends the records for the gateway to |out|. */
void takeover_act(struct dispatch *dispatch, bool is_settled, struct strbuf *out);
/* True if the job has been on its first host, and that host is missing but may return. */
bool takeover_misses_host(const struct dispatch *dispatch);
/* That host, if the run waits for it. Otherwise NULL. */
const char *takeover_awaited(const struct dispatch *dispatch);
/* True if the job, once lost, starts again only by `resume`. */
bool takeover_needs_user(const struct dispatch *dispatch);
/* Sets |reason| to why the run stops without its first host. */
void takeover_explain_stop(const struct dispatch *dispatch, struct strbuf *reason);

#endif
