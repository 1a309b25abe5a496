/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides when to request a direct route, and delivers the notices about routes (NTF-5). */
#include "client/direct.h"

#include "base/mem.h"
#include "client/bufs.h"
#include "client/match.h"
#include "client/opts.h"
#include "client/pack.h"
#include "client/seq.h"

enum {
    ROUTE_DONT = 1,
    ROUTE_DIRECT = 3,
    MUCH_BYTES = 64 * 1024,         /* sent to one task, after which a route pays */
    OFTEN_MESSAGES = 16,            /* likewise, if descriptors are plentiful */
    MESSAGE_BYTES = 512,            /* counted for each message on top of its body */
    BULK_BYTES = 4 * 1024 * 1024,   /* in place of MUCH_BYTES, with client_route_only_bulk() */
    BULK_MESSAGE_BYTES = 32 * 1024, /* shorter messages then do not count */
    NODE_BYTES = MESSAGE_BYTES,
    LOSSES_MAX = 20,
    OPTION_ROUTE = 1,
    NOTIFY_ROUTE_ADD = 4,
    NOTIFY_CANCEL = 256
};

/* ---- requesting a route ---- */

bool direct_is_asked(const struct client *client)
{
    return opts_value(client, OPTION_ROUTE) == ROUTE_DIRECT;
}

void client_route_only_bulk(struct client *client)
{
    client->config.routes_only_bulk = true;
}

bool client_routes_only_bulk(const struct client *client)
{
    return client->config.routes_only_bulk && !direct_is_asked(client);
}

/* Each lost route doubles the threshold. Compute nodes that share no memory want theirs at
 * once. */
static uint64_t due_bytes(const struct client *client, const struct peer *peer, bool are_nodes)
{
    if (are_nodes)
        return (uint64_t)NODE_BYTES << peer->direct_losses;
    if (direct_is_asked(client) && peer->direct_losses == 0)
        return 0;
    return (uint64_t)(client_routes_only_bulk(client) ? BULK_BYTES : MUCH_BYTES)
           << peer->direct_losses;
}

/* A task that only sends would never see that its route has opened, or has room again. */
static void count_bypassed(struct client *client, struct peer *peer, int tid, size_t length)
{
    const struct client_routes *routes = &client->config.routes;
    peer->said += length + MESSAGE_BYTES;
    if (peer->said < MUCH_BYTES || !routes->bypassed)
        return;
    peer->said = 0;
    routes->bypassed(routes->context, tid);
}

static bool may_use_tcp(const struct client *client, int tid)
{
    return ((tid ^ client->identity.tid) & (int)TID_HOST) != 0 && client_may_direct(client);
}

static void request_route(struct client *client, struct peer *peer, int tid,
                          enum direct_reason reason)
{
    const struct client_routes *routes = &client->config.routes;
    peer->direct_reason = direct_is_asked(client) ? DIRECT_ASKED : reason;
    peer->direct_asked = true;
    peer->said = 0;
    routes->want_direct(routes->context, tid);
}

static bool may_ask_early(const struct client *client, const struct peer *peer)
{
    return !peer->direct_asked && peer->direct_losses == 0 && !peer->is_often_over &&
           !client_routes_only_bulk(client);
}

/* A child does not invite its parent for a few messages. A parent of many would refuse most
 * invitations, after each child had loaded the ciphers in vain. */
static bool is_often(const struct client *client, const struct peer *peer, int tid)
{
    return peer->sent + 1 >= OFTEN_MESSAGES && may_ask_early(client, peer) &&
           tid != client->identity.parent;
}

void direct_count_sent(struct client *client, struct peer *peer, int tid, size_t length)
{
    const int own = client->identity.tid;
    const bool are_nodes = tids_are_nodes(tid, own) && tid != own;
    if (peer->direct_asked) {
        count_bypassed(client, peer, tid, length);
        return;
    }
    if (!client->config.routes.want_direct || !tid_is_task(tid) ||
        !(are_nodes ? peer->sent > 1 : may_use_tcp(client, tid)))
        return;
    if (!are_nodes && length < BULK_MESSAGE_BYTES && client_routes_only_bulk(client))
        return;
    peer->said += length + MESSAGE_BYTES;
    if (peer->said >= due_bytes(client, peer, are_nodes))
        request_route(client, peer, tid, DIRECT_MUCH);
    else if (is_often(client, peer, tid))
        request_route(client, peer, tid, DIRECT_OFTEN);
}

void client_want_direct(struct client *client, int tid)
{
    if (!client->config.routes.want_direct || !tid_is_task(tid) || !may_use_tcp(client, tid))
        return;
    struct peer *peer = peer_get(client, tid);
    if (peer && may_ask_early(client, peer))
        request_route(client, peer, tid, DIRECT_OFTEN);
}

bool client_lacks_node_route(const struct client *client, int tid)
{
    if (!tids_are_nodes(tid, client->identity.tid) || tid == client->identity.tid)
        return false;
    const struct peer *peer = peer_find(client, tid);
    return !peer || !peer->route;
}

bool client_try_next_route(struct client *client, int tid)
{
    const struct client_routes *routes = &client->config.routes;
    struct peer *peer = peer_get(client, tid);
    if (!peer)
        return false;
    if (!peer->route_wanted && routes->wanted) {
        peer->route_wanted = true;
        routes->wanted(routes->context, tid);
        return true;
    }
    if (peer->direct_tried || peer->direct_asked || !routes->want_direct)
        return false;
    peer->direct_tried = true;
    request_route(client, peer, tid, DIRECT_MUCH);
    return true;
}

enum direct_reason client_direct_reason(const struct client *client, int tid)
{
    const struct peer *peer = peer_find(client, tid);
    return peer ? peer->direct_reason : DIRECT_ASKED;
}

int client_set_direct(struct client *client, int tid, struct client_route *route)
{
    struct peer *peer = route ? peer_get(client, tid) : peer_find(client, tid);
    if (!peer)
        return route ? CLIENT_PvmNoMem : 0;
    if (!route && !*peer_direct(peer) && peer->direct_reason == DIRECT_OFTEN &&
        !peer->is_often_over)
        peer->is_often_over = true;
    else if (!route && peer->direct_losses < LOSSES_MAX)
        peer->direct_losses++;
    *peer_direct(peer) = route;
    peer->direct_asked = route != NULL;
    peer->said = 0;
    return 0;
}

bool client_may_direct(const struct client *client)
{
    return opts_value(client, OPTION_ROUTE) != ROUTE_DONT;
}

/* ---- notices ---- */

struct route_watch {
    struct list link;
    int kind; /* NOTIFY_ROUTE_ADD, or a PvmRouteDelete */
    int tid;  /* 0 = any */
    int tag;
    int context;
    int left; /* -1 = for ever */
};

static int deliver_route_notice(struct client *client, const struct route_watch *watch, int tid,
                                int descriptor)
{
    int status;
    struct msg *msg = bufs_make(client, 0, &status);
    if (!msg)
        return status;
    const int body[2] = {tid, descriptor};
    status = pack_items(client, msg, CLIENT_INT, body, 2, 1);
    if (status < 0) {
        msg_destroy(msg);
        return status;
    }
    msg->tag = watch->tag;
    msg->context = watch->context;
    msg->source = msg->destination = client->identity.tid;
    match_deliver(client, msg);
    return 0;
}

static void free_watch(struct route_watch *watch)
{
    list_remove(&watch->link);
    mem_free(watch);
}

static bool is_same(const struct route_watch *watch, const struct route_watch *other)
{
    return watch->kind == other->kind && watch->tid == other->tid && watch->tag == other->tag &&
           watch->context == other->context;
}

static int add_watch(struct client *client, const struct route_watch *wanted)
{
    struct route_watch *kept = mem_dup(wanted, sizeof(*wanted));
    if (!kept)
        return CLIENT_PvmNoMem;
    list_push_back(&client->route_watches, &kept->link);
    return 0;
}

static void cancel_watches(struct client *client, const struct route_watch *wanted)
{
    LIST_EACH_ENTRY(struct route_watch, route_watch, &client->route_watches, link)
        if (is_same(route_watch, wanted))
            free_watch(route_watch);
}

bool direct_is_open(const struct client *client, int tid)
{
    struct peer *peer = peer_find(client, tid);
    return peer && *peer_direct(peer);
}

/* A PvmRouteAdd request replaces an earlier one, as for hosts (NTF-4). PvmRouteDelete fires at once
 * if there is no route. */
int direct_notify(struct client *client, int what, int tag, int count, const int *tids)
{
    struct route_watch wanted = {.kind = what & ~NOTIFY_CANCEL,
                                 .tag = tag,
                                 .context = client->thread->context,
                                 .left = count};
    if (wanted.kind == NOTIFY_ROUTE_ADD) {
        cancel_watches(client, &wanted);
        return what & NOTIFY_CANCEL || count == 0 ? 0 : add_watch(client, &wanted);
    }
    wanted.left = 1;
    int status = 0;
    for (int i = 0; i < count && status == 0; i++) {
        wanted.tid = tids[i];
        if (what & NOTIFY_CANCEL)
            cancel_watches(client, &wanted);
        else if (direct_is_open(client, tids[i]))
            status = add_watch(client, &wanted);
        else
            status = deliver_route_notice(client, &wanted, tids[i], -1);
    }
    return status;
}

bool client_route_changed(struct client *client, int tid, int descriptor)
{
    bool has_notified = false;
    LIST_EACH_ENTRY(struct route_watch, watched, &client->route_watches, link) {
        const bool is_add = watched->kind == NOTIFY_ROUTE_ADD;
        if (is_add != (descriptor >= 0) || (!is_add && watched->tid != tid) ||
            deliver_route_notice(client, watched, tid, descriptor) < 0)
            continue;
        has_notified = true;
        if (watched->left > 0 && --watched->left == 0)
            free_watch(watched);
    }
    return has_notified;
}

void direct_clear(struct client *client)
{
    LIST_EACH_ENTRY(struct route_watch, route_watch, &client->route_watches, link)
        free_watch(route_watch);
}
