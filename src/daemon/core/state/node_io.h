/* SPDX-License-Identifier: BSD-3-Clause */
/* The output of a node: effects, messages to daemons and tasks, and log lines. Messages are encoded
 * at once, so the caller keeps what it passes. Sending reports no error; without memory it stops
 * the daemon through node_fatal(). */
#ifndef CORE_STATE_NODE_IO_H
#define CORE_STATE_NODE_IO_H

#include "core/node.h"

struct conn;
struct peer;
struct wr;

/* Appends an effect. Never NULL: without memory it calls node_fatal() and returns a dummy. */
struct effect *node_effect(struct node *node, enum effect_kind kind);
/* Frees the buffers stored in that dummy. */
void node_drop_lost(struct node *node);
/* Logs |why|, discards all further effects, and ends the step with EFFECT_STOP. */
void node_fatal(struct node *node, const char *why);
/* Make copies that live as long as the effects of this step. Without memory they call node_fatal()
 * and return "" or NULL. */
const char *node_text(struct node *node, const char *text);
struct wire_address *node_addresses(struct node *node, const struct wire_address *addresses,
                                    size_t count);

/* NULL if |epoch| is not a peer. */
struct peer *peer_find(const struct node *node, uint64_t epoch);
/* Sends |message| to another daemon. Does nothing if |peer| is unknown. */
void node_send(struct node *node, uint64_t peer, const struct message *message);
/* Send |message|, or a TM_DONE, to the task on |conn|; do nothing if |conn| is NULL. */
void node_answer(struct node *node, struct conn *conn, const struct message *message);
void node_answer_done(struct node *node, struct conn *conn, uint32_t wait, int32_t status);
/* Has the shell send |signal| to the process |pid|; does nothing if |pid| is 0. */
void node_signal(struct node *node, uint32_t pid, int32_t signal);

/* Frees |wr| and returns its bytes. The caller drops the slice; its .buf is NULL without memory. */
struct slice node_take_bytes(struct wr *wr);
/* Encodes |message|. The result is as that of node_take_bytes(). */
struct slice node_encode(const struct message *message);
/* Makes a deep copy of |message| in |arena|. Returns 0, or a negative number without memory. */
int node_copy_message(struct arena *arena, struct message *copy, const struct message *message);
void node_log(const struct node *node, enum log_level level, const char *format, ...)
    PRINTF_LIKE(3, 4);

uint64_t node_ticket(struct node *node); /* never 0, never repeated */
uint64_t node_random(struct node *node); /* never 0 */

#endif
