/* SPDX-License-Identifier: BSD-3-Clause */
/* A message is "relayed" if it goes through the daemon to a task of the same host. Until the daemon
 * has read it, a message on another route or a barrier could overtake it (libpvm/order.h). The
 * calls for the shell are in client/client.h. */
#ifndef CLIENT_RELAYED_H
#define CLIENT_RELAYED_H

#include "client/state.h"

static inline bool is_on_this_host(const struct client *client, int tid)
{
    return ((tid ^ client->identity.tid) & (int)TID_HOST) == 0;
}

/* True if messages to |tid| keep their causal order. Those between compute nodes do not. */
static inline bool is_local_task(const struct client *client, int tid)
{
    return is_on_this_host(client, tid) && tid_is_task(tid) &&
           !tids_are_nodes(tid, client->identity.tid);
}

/* Records a message to |tid| that has taken the daemon's pair |way|, or with NULL its socket. */
void relayed_note(struct client *client, int tid, const struct client_route *way);

#endif
