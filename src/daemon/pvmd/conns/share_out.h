/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns frames for a task into messages in its pair. A complete message is copied into a slot or a
 * block of our segment; fragments are gathered in blocks until the last arrives, once for all
 * receivers of a multicast. A copied frame counts as taken, so at most SHARE_WAIT_BYTES may wait in
 * a pair. The rest uses the socket, which has backpressure. The receiver's library restores the
 * order. */
#ifndef PVMD_SHARE_OUT_H
#define PVMD_SHARE_OUT_H

#include "pvmd/conns/conn.h"

/* Writes a data frame to the task's pair. Returns false if the caller must use the socket. */
bool share_write(struct conn *conn, const struct effect *effect);
/* Lets the task know that a frame of this |time| will come by its socket (libpvm/order.h). */
void share_announce(struct conn *conn, uint64_t time);
/* Rings the doorbell in any case. */
void share_wake(const struct share *share);
/* Stops using the pair and logs |why|, which is NULL for an orderly close. */
void share_close_pair(struct share *share, const char *why);
/* Drops the partly gathered messages. */
void gathers_drop(struct share *share);

#endif
