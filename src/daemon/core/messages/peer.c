/* SPDX-License-Identifier: BSD-3-Clause */
/* Adds peers to the node and the mesh, and removes them. */
#include "core/messages/peer.h"

#include "base/mem.h"
#include "core/messages/flow.h"
#include "core/messages/mcast_tree.h"

#include <string.h>

static struct peer *peer_create(struct node *node, uint64_t epoch, enum peer_role role)
{
    struct peer *peer = mem_calloc(1, sizeof(*peer));

    if (!peer || map_put(&node->peers, epoch, peer) < 0) {
        mem_free(peer);
        return NULL;
    }
    peer->epoch = epoch;
    peer->role = role;
    timer_init(&peer->timer, TIMER_PEER);
    return peer;
}

void peer_destroy(struct node *node, struct peer *peer)
{
    timer_stop(node, &peer->timer);
    map_remove(&node->peers, peer->epoch);
    mem_free(peer);
}

/* |psk| is the virtual machine's key of |peer->psk_epoch|, or NULL. */
static void add_to_mesh(struct node *node, const struct peer *peer, const struct wire_host *info,
                        uint64_t self, const uint8_t *psk)
{
    struct effect *effect = node_effect(node, EFFECT_PEER_ADD);
    effect->peer = peer->epoch;
    effect->self = self ? self : node->config.epoch;
    effect->psk_epoch = peer->psk_epoch;
    /* The founder is the one host whose first address the user has not named. */
    effect->flag = peer->role == PEER_JOINER ||
                   (peer->role != PEER_WELCOMER && node->config.number < info->number);
    memcpy(effect->public_key, info->public_key.bytes, WIRE_KEY_BYTES);
    if (psk)
        memcpy(effect->psk, psk, WIRE_KEY_BYTES);
    struct wire_address *copy = node_addresses(node, info->addresses.items, info->addresses.count);
    effect->addresses = copy;
    effect->address_count = copy ? info->addresses.count : 0;
}

struct peer *peer_add_as(struct node *node, enum peer_role role, const struct wire_host *info,
                         uint64_t self)
{
    struct peer *peer = peer_create(node, info->epoch, role);
    if (peer)
        add_to_mesh(node, peer, info, self, NULL);
    return peer;
}

void peer_add_with_key(struct node *node, enum peer_role role, const struct wire_host *host,
                       const uint8_t *psk, uint32_t psk_epoch)
{
    struct peer *peer = peer_create(node, host->epoch, role);
    if (!peer) {
        node_fatal(node, "no memory for a host");
        return;
    }
    peer->psk_epoch = psk_epoch;
    add_to_mesh(node, peer, host, 0, psk);
}

void peer_remove(struct node *node, uint64_t epoch, bool say_goodbye)
{
    struct peer *peer = peer_find(node, epoch);
    if (!peer)
        return;
    flows_forget_peer(node, epoch);
    mcasts_forget_peer(node, epoch);
    peer_destroy(node, peer);
    struct effect *effect = node_effect(node, EFFECT_PEER_REMOVE);
    effect->peer = epoch;
    effect->flag = say_goodbye;
}

void peer_remove_later(struct node *node, uint64_t epoch)
{
    struct peer *peer = peer_find(node, epoch);
    if (!peer)
        return;
    peer->role = PEER_PARTING;
    if (timer_set(node, &peer->timer, node->now_ns + PARTING_NS) < 0)
        peer_remove(node, epoch, true);
}
