/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The controller of a detached run may be on a host that lacks the user's files, and can then make
 * no proof that another host shares them (system/folder_mark.h). So the user's computer makes
 * proofs that last until the run is removed.
 *
 * They lie in the run's folder in the registry, if that is on the same file system. For a directory
 * on another file server, the proof lies in the highest directory there that the user can write.
 */
#ifndef RUNS_JOURNAL_LASTING_PROOFS_H
#define RUNS_JOURNAL_LASTING_PROOFS_H

#include "durable/locator.h"
#include "run/plan/plan.h"

/* Sets the |folder_proof| and |home_proof| of |plan|, as far as it can. */
void lasting_proofs_make(const struct locator *locator, struct plan *plan);

#endif
