/* SPDX-License-Identifier: BSD-3-Clause */
/* Exchanges shared-memory descriptors between tasks on a remote compute node, where they cannot
 * pass through the daemon. Each task deposits its descriptors with its node agent
 * (pvmd/agent/fd_broker.h). Before the daemon forwards a peer's offer of shared memory, it sends
 * the path of that peer's broker (TM_BROKER). Callers hold the library lock. */
#ifndef LIBPVM_FD_BROKER_H
#define LIBPVM_FD_BROKER_H

#include "share/segment.h"

#include <stdbool.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

/* True if this task has a broker. */
bool broker_is_used(void);
/* The path of that broker, in static memory. */
const char *broker_path(void);
/* Deposits copies of |fds| under this task's |tid| until broker_clear() or the end of the process.
 * Waits for no reply. Returns 0 or -1. */
int broker_put(uint32_t tid, const int fds[SHARE_FDS]);
void broker_clear(void);
/* Copies the path of a peer's broker for the next broker_get(). */
void broker_set_peer(const char *path);
/* Fetches the descriptors of |tid|, which the caller then owns. Blocks for up to a second. Returns
 * 0 or -1. */
int broker_get(uint32_t tid, int fds[SHARE_FDS]);

#pragma GCC visibility pop

#endif
