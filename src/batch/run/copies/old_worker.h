/* SPDX-License-Identifier: BSD-3-Clause */
/* Serves a host of release 4.2.0, which has no agent. A worker of its `pvm run` makes the copy for
 * one job, which prints its folder and waits for the end of its input. So files come back only
 * once. */
#ifndef RUN_COPIES_OLD_WORKER_H
#define RUN_COPIES_OLD_WORKER_H

#include "run/copies/host_copy.h"

#define OLD_WORKER_REFUSAL                                                                         \
    "its release of PVM is too old for that; update it there, and `pvm halt` before the next "     \
    "start"

/* True if the daemon |host_tid| needs that. */
bool old_worker_is_needed(int host_tid);
/* Call it when the worker is spawned. */
void old_worker_begin(struct host_copy *copy);
/* As host_copy_take(). */
void old_worker_take(struct host_copy *copy, const struct record *record);
/* Brings the files back, and ends the worker. */
void old_worker_end(struct host_copy *copy);

#endif
