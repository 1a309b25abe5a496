/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Long answers, which a task fetches in pieces. The daemon holds the encoded answer by reference
 * and sends one TM_PIECE; the library asks for each further one by TM_MORE. So no step copies much,
 * and a task that does not read has one piece in its queue.
 */
#ifndef CORE_DOWNLOAD_H
#define CORE_DOWNLOAD_H

#include "core/state.h"

/* The library that chose this wait number takes pieces. */
static inline bool download_is_possible(uint32_t wait)
{
    return wait & WIRE_WAIT_WANTS_REASONS;
}

/* Answers |wait| with the bytes of |head| and then of |rest| (NULL = none); takes references of its
 * own. Without memory the daemon stops, as for any answer. */
void download_begin(struct node *node, struct conn *conn, uint32_t wait, struct slice head,
                    const struct slices *rest);
/* TM_MORE. */
void more_request(struct node *node, struct conn *conn, const struct message *message);
void downloads_fini(struct conn *conn);

#endif
