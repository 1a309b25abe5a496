/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the watchdog (pvmd/watchdog/watchdog.h) running and supplies it with processes, death
 * notices and the lease. Also ends a new daemon whose starter is gone before it has joined
 * (docs/faults.md). */
#ifndef PVMD_SUPERVISE_H
#define PVMD_SUPERVISE_H

#include "pvmd/state/daemon.h"

int supervise_start(struct daemon *daemon);
void supervise_destroy(struct daemon *daemon);
/* Ends the watchdog and starts another before the daemon does anything else. */
void supervise_replace_watchdog(struct daemon *daemon);
/* Called before each sleep. */
void supervise_step(struct daemon *daemon);
/* Registers |pid| with the watchdog if it |runs|, else unregisters it. */
void supervise_process(struct daemon *daemon, pid_t pid, bool runs);
/* The same for a task. Where its descendants may not be found in the process table, this registers
 * its process group, for as long as that has members. */
void supervise_task(struct daemon *daemon, pid_t pid, bool runs);
/* The link to |peer| has new keys, so its death notice must be sealed again. */
void supervise_session_changed(struct daemon *daemon, uint64_t peer);
void perform_death_notices(struct daemon *daemon, struct effect *effect);
void supervise_set_lease(struct daemon *daemon, uint64_t until_ns);

#endif
