/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers TM_FORGET: drops the records of tasks that have ended, so that their tids can have new
 * holders (docs/decisions/0080). All their messages through the daemons have arrived by then. */
#include "client/forget.h"

#include "base/mem.h"
#include "client/request.h"
#include "client/seq.h"

/* Keeps the record of each peer that has unread |messages|, unless |is_urgent|: a receive that
 * names the tid's next holder would take them. Returns true if there are such messages. */
static bool keep_unread(const struct client *client, const struct list *messages, bool is_urgent)
{
    bool has_unread = false;
    LIST_EACH_ENTRY(struct msg, msg, messages, link) {
        struct peer *peer = peer_find(client, msg->source);
        if (!peer || !peer->is_to_go)
            continue;
        has_unread = true;
        peer->is_to_go = is_urgent;
    }
    return has_unread;
}

static void warn_of_unread(struct client *client)
{
    if (client->config.show_waiting && !client->has_warned_of_unread)
        client->config.show_waiting(
            "tids are running out, so those of ended tasks are used again "
            "although this task has not received all their messages; a "
            "receive may take one for a later task's; receive or free them");
    client->has_warned_of_unread = true;
}

/* Returns false if the record must stay for now. */
static bool forget_peer(struct client *client, uint32_t tid)
{
    const struct client_routes *routes = &client->config.routes;
    struct peer *peer = peer_find(client, (int)tid);
    if (peer && peer->has_direct_input) { /* messages may still come by that route */
        peer->is_to_go = false;
        if (routes->ending)
            routes->ending(routes->context, (int)tid);
        return false;
    }
    bool may_go = !routes->forget || routes->forget(routes->context, (int)tid);
    roll_retire(client, (int)tid);
    if (!peer)
        return may_go;
    may_go = may_go && peer->is_to_go && !peer->route;
    peer->is_to_go = false;
    if (may_go)
        peer_discard(client, (int)tid);
    return may_go;
}

int forget_peers(struct client *client, const struct wire_tm_forget *request)
{
    const struct wire_u32s *tids = &request->tids;
    uint32_t *sorted = mem_calloc(tids->count + 1, sizeof(*sorted)); /* forgotten, then kept */
    size_t forgotten = 0, kept = 0;
    if (!sorted)
        return CLIENT_PvmNoMem;
    for (size_t i = 0; i < tids->count; i++) {
        struct peer *peer = peer_find(client, (int)tids->items[i]);
        if (peer)
            peer->is_to_go = !parts_retire(client, (int)tids->items[i]) || request->is_urgent;
    }
    const bool has_queued = keep_unread(client, &client->queue.messages, request->is_urgent);
    const bool has_staged = keep_unread(client, &client->handlers.staged, request->is_urgent);
    if ((has_queued || has_staged) && request->is_urgent)
        warn_of_unread(client);
    for (size_t i = 0; i < tids->count; i++) {
        if (forget_peer(client, tids->items[i]))
            sorted[forgotten++] = tids->items[i];
        else
            sorted[tids->count - ++kept] = tids->items[i];
    }
    const struct message answer = {
        .type = TM_FORGOT,
        .tm_forgot = {.forgotten = {forgotten, sorted}, .kept = {kept, sorted + forgotten}}};
    const int status = request_queue(client, &answer);
    mem_free(sorted);
    return status;
}
