/* SPDX-License-Identifier: BSD-3-Clause */
/* `add slurm:8`: each new host is a batch job of one whole node, whose script starts a daemon with
 * a join token (token.h). The job does not depend on this daemon, so the host outlives the master
 * that added it. No function waits for Slurm. */
#ifndef PVMD_BATCH_H
#define PVMD_BATCH_H

#include "pvmd/state/daemon.h"

/* Submits a job for the token at |path|. EVENT_HOST_STARTED comes only when that fails. */
void batch_submit(struct daemon *daemon, uint64_t ticket, const char *name, const char *path);
/* Cancels the job of |ticket|, or with 0 all jobs, if they are still pending. */
void batch_cancel(struct daemon *daemon, uint64_t ticket);

#endif
