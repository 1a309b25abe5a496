/* SPDX-License-Identifier: BSD-3-Clause */
/* Both sides of DM_REJOIN. */
#include "core/hosts/rejoin.h"

#include "base/each.h"
#include "core/add/add.h"
#include "core/hosts/alive.h"
#include "core/hosts/halt.h"
#include "core/hosts/join.h"
#include "core/hosts/laptop.h"

#include <string.h>

enum { REJOIN_MASTERS_MAX = 32, REJOIN_LATER = 1 };
#define REFERRAL_NS (5 * NS_PER_S) /* a host that has a path to the master has reached it by then */
#define WELCOME_NS (10 * NS_PER_S) /* after that the master has probably given up the add */

/* ---- at the removed host ---- */

void rejoin_lost(struct node *node)
{
    if (!node_move(node, NODE_LOST))
        return; /* it is stopping anyway */
    node_log(node, LOG_LEVEL_WARN,
             "the other hosts removed this one while they could not hear it: its tasks end, and it "
             "joins again as a new host");
    node_effect(node, EFFECT_REJOIN);
}

uint64_t rejoin_known_as(const struct node *node)
{
    return node->rejoin && !node->rejoin->accepted_by ? node->rejoin->old_epoch
                                                      : node->config.epoch;
}

static struct rejoin_host *rejoin_find(const struct node *node, uint64_t epoch)
{
    ARRAY_EACH(host, node->rejoin->hosts, node->rejoin->count) {
        if (host->info.epoch == epoch)
            return host;
    }
    return NULL;
}

static void send_rejoin(struct node *node, uint64_t to)
{
    const struct node_config *config = &node->config;
    struct message message = {
        .type = DM_REJOIN,
        .dm_rejoin = {
            .old_epoch = node->rejoin->old_epoch,
            .epoch = config->epoch,
            .name = config->name,
            .arch = config->arch,
            .speed = config->speed,
            .signature = config->signature,
            .addresses = {.count = config->address_count, .items = config->addresses},
        }};
    node_send(node, to, &message);
}

/* Hosts that we do not ask become peers too, because they may contact us. */
static void reach_host(struct node *node, const struct rejoin_host *host)
{
    if (!peer_find(node, host->info.epoch) &&
        !peer_add_as(node, PEER_WELCOMER, &host->info, node->rejoin->old_epoch))
        node_fatal(node, "no memory to join again");
    if (host->is_asked)
        send_rejoin(node, host->info.epoch);
}

static void reach_all(struct node *node)
{
    ARRAY_EACH(host, node->rejoin->hosts, node->rejoin->count) {
        if (!peer_find(node, host->info.epoch))
            reach_host(node, host);
    }
}

static void ask_again(struct node *node)
{
    const struct rejoin *rejoin = node->rejoin;
    if (rejoin->named && !rejoin->named->has_answered && peer_find(node, rejoin->named_by))
        send_rejoin(node, rejoin->named_by);
    reach_all(node);
}

void rejoin_begin(struct node *node)
{
    node_log(node, LOG_LEVEL_INFO, "asking to join again, %zu hosts are known",
             node->rejoin->count);
    node->rejoin->until_ns = node->now_ns + REJOIN_NS;
    reach_all(node);
    timer_require(node, &node->timer, node->now_ns + REJOIN_AGAIN_NS);
}

void rejoin_timer(struct node *node)
{
    if (node->now_ns >= node->rejoin->until_ns) {
        node_log(node, LOG_LEVEL_ERROR,
                 "no master has added this host again within %d s: giving up",
                 (int)(REJOIN_NS / NS_PER_S));
        node_stop(node, EXIT_STATUS_FAILED);
        return;
    }
    if (node->rejoin->accepted_by && node->now_ns - node->rejoin->accepted_ns >= WELCOME_NS)
        rejoin_peer_down(node, node->rejoin->accepted_by);
    if (node->rejoin->accepted_by)
        join_call(node, node->rejoin->accepted_by);
    else
        ask_again(node);
    timer_require(node, &node->timer, node->now_ns + REJOIN_AGAIN_NS);
}

static void forget_peers(struct node *node)
{
    ARRAY_EACH(host, node->rejoin->hosts, node->rejoin->count)
        peer_remove(node, host->info.epoch, true);
}

/* The link may have failed because the peer had not applied our removal yet. */
void rejoin_peer_down(struct node *node, uint64_t peer)
{
    struct rejoin_host *host = rejoin_find(node, peer);
    if (host)
        host->has_answered = false;
    peer_remove(node, peer, false);
    if (node->rejoin->accepted_by == peer)
        node->rejoin->accepted_by = 0; /* the timer asks again */
}

/* Replaces all links with one under the new epoch. */
static void take_acceptance(struct node *node, uint64_t peer)
{
    const struct rejoin_host *host = rejoin_find(node, peer);
    node_log(node, LOG_LEVEL_INFO, "the master admits this host again");
    forget_peers(node);
    node->rejoin->accepted_by = peer;
    node->rejoin->accepted_ns = node->now_ns;
    if (!peer_add_as(node, PEER_WELCOMER, &host->info, 0))
        node_fatal(node, "no memory to join again");
}

static void ask_other(struct node *node, uint64_t peer, const struct wire_dm_rejoined *answer)
{
    struct rejoin *rejoin = node->rejoin;
    struct rejoin_host *other = rejoin_find(node, answer->master);
    if (!other) {
        if (rejoin->count == rejoin->capacity)
            return;
        other = &rejoin->hosts[rejoin->count];
        other->info = (struct wire_host){.epoch = answer->master, .public_key = answer->public_key};
        if (wire_addresses_copy(&node->keep, &other->info.addresses, answer->addresses.items,
                                answer->addresses.count) < 0) {
            node_fatal(node, "no memory to join again");
            return;
        }
        rejoin->count++;
    }
    const bool is_waiting = other == rejoin->named && !other->has_answered;
    other->is_asked = true;
    rejoin->named = other;
    rejoin->named_by = peer;
    if (!is_waiting)
        reach_host(node, other);
}

void rejoined_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_rejoined *answer = &message->dm_rejoined;
    struct rejoin_host *host = node->rejoin ? rejoin_find(node, peer) : NULL;
    if (node->state != NODE_JOINING || !host || node->rejoin->accepted_by)
        return;
    host->has_answered = true;
    if (answer->status < 0) {
        node_log(node, LOG_LEVEL_ERROR, "cannot join again: %s", answer->error);
        node_stop(node, EXIT_STATUS_FAILED);
    } else if (answer->status == REJOIN_LATER) {
        peer_remove(node, peer, true); /* the timer asks again */
    } else if (answer->master) {
        ask_other(node, peer, answer);
    } else {
        take_acceptance(node, peer);
    }
}

/* ---- the new node ---- */

int rejoin_remember_hosts(struct node *node, const struct node *old)
{
    struct rejoin *rejoin = arena_calloc(&node->keep, 1, sizeof(*rejoin));
    if (!rejoin)
        return -1;
    node->rejoin = rejoin;
    rejoin->old_epoch = old->config.epoch;
    rejoin->capacity = old->hosts.count + REJOIN_MASTERS_MAX;
    rejoin->hosts = arena_calloc(&node->keep, rejoin->capacity, sizeof(*rejoin->hosts));
    if (!rejoin->hosts)
        return -1;
    HOSTS_EACH(each, &old->hosts) {
        const struct wire_host *info = &each->info;
        if (info->epoch == old->config.epoch)
            continue;
        struct rejoin_host *host = &rejoin->hosts[rejoin->count++];
        host->is_asked = log_is_voter(old->log, info->epoch) ||
                         info->epoch == old->suspension.removed_by;
        if (wire_host_copy(&node->keep, &host->info, info) < 0)
            return -1;
    }
    return 0;
}

/* ---- at a remaining host ---- */

static void answer_rejoin(struct node *node, uint64_t peer, int32_t status, const char *error)
{
    struct message message = {.type = DM_REJOINED,
                              .dm_rejoined = {.status = status, .error = error}};
    node_send(node, peer, &message);
}

/* Refers |peer| to the master. If it still asks after REFERRAL_NS, it has no path to the master, so
 * this voter, which it does reach, claims the master's place. */
static void name_master(struct node *node, uint64_t peer, const struct host *master)
{
    struct peer *asker = peer_find(node, peer);
    if (asker->referred_term != node->master_term) {
        asker->referred_term = node->master_term;
        asker->referred_ns = node->now_ns;
    } else if (node->now_ns - asker->referred_ns >= REFERRAL_NS) {
        laptop_claim(node);
    }
    struct message message = {.type = DM_REJOINED,
                              .dm_rejoined = {.master = master->info.epoch,
                                              .public_key = master->info.public_key,
                                              .addresses = master->info.addresses}};
    node_send(node, peer, &message);
}

static bool is_valid(const struct wire_dm_rejoin *request, uint64_t peer)
{
    size_t length = strlen(request->name);
    return request->old_epoch == peer && request->epoch && request->epoch != peer && length > 0 &&
           length <= HOST_NAME_BYTES_MAX && *request->arch && request->addresses.count > 0;
}

void rejoin_message(struct node *node, uint64_t peer, const struct message *message)
{
    const struct wire_dm_rejoin *request = &message->dm_rejoin;
    const struct host *master = host_by_epoch(&node->hosts, node_master(node));
    const struct wire_lost *lost = lost_find(&node->lost, peer);
    if (halt_is_for_all(node) && !node->halting.is_deleted) {
        halt_send_order(node, peer);
        return;
    }
    if (node->state == NODE_JOINING)
        return;
    if (lost && lost->reason == REMOVAL_DELETED) {
        halt_send_order(node, peer);
    } else if (!lost || node->state != NODE_RUNNING) {
        answer_rejoin(node, peer, REJOIN_LATER, "");
    } else if (!node_is_master(node)) {
        if (master && master->info.epoch != node->config.epoch)
            name_master(node, peer, master);
        else
            answer_rejoin(node, peer, REJOIN_LATER, "");
    } else if (!is_valid(request, peer)) {
        answer_rejoin(node, peer, STATUS_BAD_PARAM, "the request is invalid");
    } else {
        const char *why = NULL;
        int32_t status = add_rejoined(node, request, &lost->public_key, &why);
        /* The name is taken by a host that is only being added. That add may fail, because the
         * asking daemon runs there, and the name is then free. */
        if (status == STATUS_DUP_HOST && !host_by_name(&node->hosts, request->name))
            status = REJOIN_LATER;
        answer_rejoin(node, peer, status, why);
    }
}
