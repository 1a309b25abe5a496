/* SPDX-License-Identifier: BSD-3-Clause */
/* Long answers, which a task fetches in pieces. The daemon holds the encoded answer by reference
 * and sends one TM_PIECE; the library asks for each further one with TM_MORE. So no step copies
 * much, and a task that stops reading has only one piece queued. */
#ifndef CORE_STATE_DOWNLOAD_H
#define CORE_STATE_DOWNLOAD_H

#include "core/state/state.h"

/* Answers request |wait| with |head| followed by |rest| (may be NULL). Takes its own references.
 * Without memory the daemon stops. */
void download_begin(struct node *node, struct conn *conn, uint32_t wait, struct slice head,
                    const struct slices *rest);
/* TM_MORE. */
task_handler more_request;
void downloads_fini(struct conn *conn);

#endif
