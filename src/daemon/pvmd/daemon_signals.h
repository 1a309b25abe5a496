/* SPDX-License-Identifier: BSD-3-Clause */
/* The signals of a daemon. SIGINT and SIGTERM end it. On a node of a Slurm job all signals but
 * SIGINT are meant for the job's tasks: the daemon sees that they arrive, and after SIGTERM it
 * leaves with its last task. Slurm kills what is too slow. */
#ifndef PVMD_DAEMON_SIGNALS_H
#define PVMD_DAEMON_SIGNALS_H

#include "pvmd/state/daemon.h"

int daemon_signals_start(struct daemon *daemon);
void daemon_signals_destroy(struct daemon *daemon);

#endif
