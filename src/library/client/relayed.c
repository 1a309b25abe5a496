/* SPDX-License-Identifier: BSD-3-Clause */
/* Counts the relayed messages, and knows which next message could overtake them. */
#include "client/relayed.h"

void relayed_note(struct client *client, int tid, const struct client_route *way)
{
    if (is_on_this_host(client, tid) && tid_is_task(tid) && tid != client->identity.tid &&
        client->thread->context != TID_CONTEXT_GROUPS)
        client->has_relayed = true;
    if (!is_local_task(client, tid))
        return;
    client->relayed++;
    client->relayed_by = way;
}

bool client_take_relayed(struct client *client)
{
    const bool has_relayed = client->has_relayed;
    client->has_relayed = false;
    return has_relayed;
}

uint64_t client_relayed_count(const struct client *client)
{
    return client->relayed;
}

void client_settle(struct client *client, uint64_t count)
{
    client->settled = MAX_OF(client->settled, count);
}

bool client_is_unsettled(const struct client *client)
{
    return client->settled != client->relayed;
}

bool client_has_order_to_keep(const struct client *client)
{
    return client_is_unsettled(client) || (client->debts.count | client->chain.version) != 0;
}

bool client_has_order_work(const struct client *client)
{
    return client_is_unsettled(client) || client->has_relayed || client->debts.count > 0 ||
           client->unfenced.count > 0;
}

bool client_relayed_by_pair(const struct client *client)
{
    return client->relayed_by != NULL;
}

/* A multicast skips its sender, and takes the daemon as a whole unless all receivers have pairs. */
bool client_would_overtake(const struct client *client, const int *tids, int count)
{
    bool has_local = false, takes_daemon = false;
    for (int i = 0; i < count; i++) {
        takes_daemon |= !is_on_this_host(client, tids[i]);
        if (!is_local_task(client, tids[i]) || (count > 1 && tids[i] == client->identity.tid))
            continue;
        const struct peer *peer = map_get(&client->peers, (uint32_t)tids[i]);
        takes_daemon |= !peer || !peer->is_near;
        has_local = true;
    }
    return has_local && (!takes_daemon || client->relayed_by != client->daemon_route);
}
