/* SPDX-License-Identifier: BSD-3-Clause */
/* Memory shared with the tasks of this host (docs/dev/datapath.md). The daemon keeps each task's
 * descriptors to pass them to other tasks, and forms a pair with each task that asks for one.
 *
 * share.c      descriptors, the daemon's own segment, pairs, sleeping and waking
 * share_in.c   turns a task's messages into frames for the core, without copying large bodies
 * share_out.c  turns frames for a task into messages in its pair
 *
 * The event loop calls these functions; none blocks. If a task violates the protocol, the daemon
 * logs it, closes the pair and continues on the socket. */
#ifndef PVMD_SHARE_H
#define PVMD_SHARE_H

#include "pvmd/conns/conn.h"

/* True if shared memory is enabled on this host. */
bool share_is_possible(void);

/* ---- one connection ---- */

/* Validates and keeps the descriptors of a TM_ATTACH. Returns their number, or 0. */
uint32_t share_accept(struct conn *conn);
/* Notifies the task, through its inbox, that its socket has input. */
void share_wrote(const struct conn *conn);
/* The header of the task's segment, or NULL if it is not mapped. */
const struct shm_header *share_header(const struct conn *conn);
/* Call when the connection is destroyed. */
void share_free(struct conn *conn);
/* Returns the descriptors to send with an EFFECT_CONN_SEND, or NULL. They are borrowed. */
struct fds *share_fds(const struct conn *receiver, uint64_t fds_of);

/* ---- all connections ---- */

/* Call after waking: schedules the connections whose pairs have input. */
void shares_listen(struct daemon *daemon);
/* Call before sleeping. Returns false if input has arrived and the loop must not sleep. */
bool shares_sleep(struct daemon *daemon);
/* Checks the pair of a child that has ended: it may have died between publishing and ringing. */
void share_look(struct daemon *daemon, uint64_t ticket);
/* The latest time for the next shares_listen(), or UINT64_MAX. */
uint64_t shares_deadline(const struct daemon *daemon);
void shares_destroy(struct daemon *daemon);

performer perform_share_attach;
performer perform_share_pause;
performer perform_share_announce;
performer perform_share_wake;
performer perform_share_end;

#endif
