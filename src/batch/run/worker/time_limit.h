/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The end of the Slurm job in which a worker runs, for --needs-time.
 *
 * The daemon mostly knows it, so that the nodes of a large job need not all ask Slurm. Else the
 * worker runs squeue. It does so too before it gives up a node that it has used, because the limit
 * may have been raised.
 */
#ifndef RUN_WORKER_TIME_LIMIT_H
#define RUN_WORKER_TIME_LIMIT_H

#include "run/util/text.h"

/* Sets |problem| unless a job of |needed_us| ends in time if it starts now. 0 needs nothing. The
 * first call may take messages from the daemon, and a call that asks blocks. |end_us| keeps the
 * answer: 0 = not asked yet; NEVER = there is no end. */
void time_limit_check(uint64_t *end_us, uint64_t needed_us, struct strbuf *problem);

#endif
