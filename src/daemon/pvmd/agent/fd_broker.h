/* SPDX-License-Identifier: BSD-3-Clause */
/* The descriptor broker lets tasks of one compute node exchange the descriptors of their shared
 * memory, which a remote daemon cannot do for them. The node agent serves it from its event loop,
 * on the socket "shelf" in its directory, for this user only.
 *
 * - A client that sends a tid with three descriptors deposits them until it disconnects.
 * - A client that sends a tid alone receives the descriptors of that tid, or end of file. */
#ifndef PVMD_FD_BROKER_H
#define PVMD_FD_BROKER_H

#include "os/loop.h"

#include <stddef.h>

struct broker;

enum { BROKER_CLIENTS_MAX = 4096 }; /* each task of a full node deposits, fetches and may fork */

/* Returns NULL on failure; the tasks of this node then use the network. */
struct broker *broker_open(struct loop *loop, const char *directory, size_t clients_max);
/* Recreates the socket after it was removed, keeping all deposits. Returns 0 or -1. */
int broker_listen(struct broker *broker, const char *directory);
/* Also removes the socket. Accepts NULL. */
void broker_close(struct broker *broker);

#endif
