/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The user's side of --after and --after-any (durable/predecessor.h): it finds the predecessors as
 * a verb does, and takes them up after a reboot.
 *
 * An attached run waits for them here, before it reads anything. A detached run leaves the wait to
 * its controller (runs/replica/awaiting.h), which sees only its own virtual machine. These calls
 * tell it the ends of the other predecessors.
 */
#ifndef RUNS_VERBS_AFTER_H
#define RUNS_VERBS_AFTER_H

#include "runs/verbs/session.h"

/* Before a run begins. |wait| does as `pvm runs NAME wait`, which also brings the files. Appends
 * the records that a detached run needs to |records|. 0, 1 if that run has yet to wait, or -1 with
 * |error|. */
int after_prepare(const struct options *options, void (*wait)(const char *name), struct wr *records,
                  struct strbuf *error);
/* Brings the files that the predecessors of the run of |session| still owe to this computer. */
void after_bring_files(const struct session *session, void (*wait)(const char *name));
/* For a run that has yet to wait, and whose program travels. */
void after_warn_of_program(const struct plan *plan);
/* Before a resume. Fails if a predecessor that has stopped the run would do so again. */
int after_check(struct session *session);
/* Tells the run of |session|, which is read, of the ends of its predecessors. */
void after_update(struct session *session);
/* The same for a new run. */
void after_update_new(const struct locator *locator);
/* The same in each turn of a wait: it acts, ever more rarely, while one is absent. */
void after_attend(struct session *session);
/* The run is to wait for none. 0 or -1. */
int after_waive(struct session *session);

#endif
