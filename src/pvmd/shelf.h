/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where a task on a compute node leaves its descriptors for others of that node, as the daemon is
 * elsewhere: a socket of its keeper, "shelf" in the keeper's directory, for this user only. Who
 * says a tid with three descriptors leaves them for as long as his connection lasts; who says a tid
 * alone gets what was left under it, or the end.
 */
#ifndef PVMD_SHELF_H
#define PVMD_SHELF_H

#include "os/loop.h"

struct shelf;

/* NULL: tasks of this node go by its network. */
struct shelf *shelf_open(struct loop *loop, const char *directory);
/* Makes the socket again after it was removed; the descriptors on the shelf stay. 0 or -1. */
int shelf_listen(struct shelf *shelf, const char *directory);
/* Also removes the socket. NULL is fine. */
void shelf_close(struct shelf *shelf);

#endif
