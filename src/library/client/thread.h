/* SPDX-License-Identifier: BSD-3-Clause */
/* The active buffers of the other threads. */
#ifndef CLIENT_THREAD_H
#define CLIENT_THREAD_H

#include "client/state.h"

void thread_take_slow(struct client *client, int mid);

/* Deactivates |mid| in all other threads. */
static inline void thread_take(struct client *client, int mid)
{
    if (client->threads)
        thread_take_slow(client, mid);
}

#endif
