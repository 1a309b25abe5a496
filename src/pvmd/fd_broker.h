/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where a task on a compute node leaves its descriptors for others of that node, as the daemon is
 * elsewhere: a socket of its node agent, "shelf" in the node agent's directory, for this user only.
 * Who says a tid with three descriptors leaves them for as long as his connection lasts; who says a
 * tid alone gets what was left under it, or the end.
 */
#ifndef PVMD_FD_BROKER_H
#define PVMD_FD_BROKER_H

#include "os/loop.h"

struct broker;

/* NULL: tasks of this node go by its network. */
struct broker *broker_open(struct loop *loop, const char *directory);
/* Makes the socket again after it was removed; the descriptors on the descriptor broker stay. 0 or
 * -1. */
int broker_listen(struct broker *broker, const char *directory);
/* Also removes the socket. NULL is fine. */
void broker_close(struct broker *broker);

#endif
