/* SPDX-License-Identifier: BSD-3-Clause */
/* Resets a daemon whose host was removed: kills its tasks, drops its connections and starts a new
 * node, which asks to join again (docs/faults.md). */
#ifndef PVMD_REJOIN_H
#define PVMD_REJOIN_H

#include "pvmd/state/daemon.h"

/* Called before each sleep. Returns true if it did something: the caller must not sleep yet. */
bool rejoin_step(struct daemon *daemon);
/* The latest time for the next rejoin_step(). */
uint64_t rejoin_step_deadline(const struct daemon *daemon);
performer perform_rejoin;

#endif
