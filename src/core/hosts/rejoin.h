/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Coming back (decision D12). A host that was removed as failed, and lives, learns that it is none
 * any more (core/hosts/suspend.h): it ends all that acts here and asks to join again as a new host.
 * It knows the voters of before, they know its public key (core/hosts/lost.h); that, and nothing
 * secret, is what lets it in.
 *
 * It asks all voters (DM_REJOIN); the one that leads says yes and sends a welcome like to any new
 * host, the others name the master or say: later. The links of the asking carry the epoch of
 * before, those of the welcome the new one.
 */
#ifndef CORE_HOSTS_REJOIN_H
#define CORE_HOSTS_REJOIN_H

#include "core/state.h"

/* A host of before, or a master named since. */
struct rejoin_host {
    struct wire_host info;
    bool is_asked; /* it voted, or leads: the others may only tell us something */
};

/* The daemon of a removed host remembers its virtual machine, so that it can join again. */
struct rejoin {
    uint64_t old_epoch;
    struct rejoin_host *hosts; /* in node->keep */
    size_t count;
    size_t capacity;
    uint64_t until_ns;
    uint64_t accepted_by;      /* 0 = nobody did */
};

/* This host was removed as failed: EFFECT_REJOIN. */
void rejoin_lost(struct node *node);
/* EVENT_START of a node made by node_rejoin(). */
void rejoin_begin(struct node *node);
void rejoin_timer(struct node *node);
/* The link to one that was asked, or that accepted, is dead. */
void rejoin_peer_down(struct node *node, uint64_t peer);
/* What its peers call this daemon now. */
uint64_t rejoin_known_as(const struct node *node);
/* DM_REJOINED. */
void rejoined_message(struct node *node, uint64_t peer, const struct message *message);

/* DM_REJOIN, at a host that stayed. */
void rejoin_message(struct node *node, uint64_t peer, const struct message *message);

#endif
