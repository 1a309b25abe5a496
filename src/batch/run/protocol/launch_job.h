/* SPDX-License-Identifier: BSD-3-Clause */
/* `pvm --detach -np N PROGRAM` is a detached run of one job, the *launch*. Its command is the
 * user's program, which so travels like that of any job. The worker puts `pvm` and the options of
 * --launch before that command.
 *
 * The launch runs only on the run's *first host*, because its checkpoints lie there. On a cluster
 * that is the login host, and only the tasks get nodes. */
#ifndef RUN_PROTOCOL_LAUNCH_JOB_H
#define RUN_PROTOCOL_LAUNCH_JOB_H

#include "run/protocol/channel.h"
#include "durable/locator.h"
#include "run/options/host_list.h"

/* Takes the options to the worker, each ended by a newline. */
#define LAUNCH_VARIABLE "PVMLAUNCH="

/* The first of |hosts| on another computer than the user's, or else the user's own host. */
const char *launch_first_host(const struct locator *locator, const struct host_list *hosts);
/* Appends that variable to the word list. */
void launch_add_variable(const struct locator *locator, const char *options, struct strbuf *list);
/* Appends the path of `pvm` and the |options| of the variable to the word list. */
void launch_add_words(const char *options, bool is_in_copy, struct strbuf *words);
/* True if the |options|, which may be NULL, are those of `pvm mpirun`. */
bool launch_has_ranks(const char *options);
/* Asks each of the |hosts| that has slurm= whether Slurm would take the job with these |options|.
 * Sets |error| if not. It blocks, and tells |channel| of a failure that may pass. */
void launch_test_clusters(const char *options, const struct host_list *hosts,
                          struct channel *channel, struct strbuf *error);

#endif
