/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reasons: why a request failed, in words, sent to the task that made it. A reason is one line that
 * says what failed, where, and what to do. It is sent before the answer, which still carries the
 * code. The library keeps it for pvm_perror() and pvm_reason() (client/reason.h).
 *
 * A library that did not ask for reasons gets none, nor does a resource manager.
 */
#ifndef CORE_STATE_REASON_H
#define CORE_STATE_REASON_H

#include "core/state/wait.h"
#include "wire/reason.h"

/* For a request that is answered at once. |asker| is a task, or a daemon that passes it on. */
void reason_tell(struct node *node, const struct asker *asker, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* For the request with the wait record |number|, if it is still under way. The same text twice in
 * a row is sent once: a spawn may fail a thousand times for one reason. */
void reason_tell_wait(struct node *node, uint32_t number, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* The same two, for a reason on which a program acts. */
void reason_tell_as(struct node *node, const struct asker *asker, enum reason_code code,
                    const char *text);
void reason_tell_wait_as(struct node *node, uint32_t number, enum reason_code code,
                         const char *text);
/* For the tasks of the host |epoch| that are in pvm_addhosts(). That request goes through the log
 * and has no wait record, so its DM_REASON has the number 0. */
void reason_tell_adders(struct node *node, uint64_t epoch, enum reason_code code, const char *text);
/* DM_REASON. */
peer_handler reason_message;

#endif
