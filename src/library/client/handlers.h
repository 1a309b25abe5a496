/* SPDX-License-Identifier: BSD-3-Clause */
/* Message handlers (API-57, API-58): the stage between delivery and the queue. The public part is
 * in client/client.h.
 *
 * A handler may call anything, so none runs during delivery. While there are handlers, all messages
 * are staged until the shell asks for them at a safe point. Only then is the handler of a message
 * looked up, in order. PVM 3.4 does that when it reads the message, and reads no further than a
 * receive must. So a new handler also gets the queued messages that are unseen (client/queue.h).
 *
 * Handlers never nest or run concurrently, because programs written for one thread have no locks.
 * While one runs, messages without a handler still reach the queue; the others wait. */
#ifndef CLIENT_HANDLERS_H
#define CLIENT_HANDLERS_H

#include "base/list.h"

#include <stdbool.h>
#include <stdint.h>

struct client;
struct handler;
struct msg;

struct handlers {
    struct handler *rows; /* by id; NULL until first use */
    size_t count;
    size_t capacity;
    int free_row; /* last deleted first; -1 = none */
    size_t live;  /* rows of the program */
    struct list staged;
    bool is_unsorted; /* a staged message has come behind a later one */
    bool is_running;
    bool is_overtaken; /* a later message was queued ahead of a staged one */
};

void handlers_init(struct handlers *handlers);
/* Frees the staged messages. */
void handlers_drop_staged(struct handlers *handlers);

static inline bool handlers_are_idle(const struct handlers *handlers)
{
    return handlers->live == 0 && list_is_empty(&handlers->staged);
}

/* Takes over the delivered |msg| and stages it. */
void handlers_deliver(struct client *client, struct msg *msg);

/* True if a message of |source| with this |label| (client/label.h) may go to a handler. */
bool handlers_match(const struct handlers *handlers, int source, uint32_t label);

#endif
