/* SPDX-License-Identifier: BSD-3-Clause */
/* Rejoining (docs/decisions/0046). A live daemon that learns that it was removed as failed
 * (core/hosts/suspend.h) ends its tasks and asks to join as a new host. It knows the old voters,
 * and they authenticate it by its public key (core/tables/lost.h).
 *
 * It sends DM_REJOIN to all of them. The master accepts and welcomes it like any new host; the
 * others name the master or tell it to retry. The request uses the old epoch, and the welcome the
 * new one. The daemon stops if it is refused, or after REJOIN_NS.
 *
 * No relay serves a removed host, so it may have no path to the master. While the master is
 * silent, the host keeps asking the voter that named the master. That voter then claims the
 * master's place (core/hosts/laptop.h). */
#ifndef CORE_HOSTS_REJOIN_H
#define CORE_HOSTS_REJOIN_H

#include "core/state/state.h"

/* A host of the old table, or a master named in a reply. */
struct rejoin_host {
    struct wire_host info;
    bool is_asked;     /* it gets DM_REJOIN; the others may only contact us */
    bool has_answered; /* since its link was last lost */
};

/* The daemon of a removed host remembers its virtual machine, so that it can join again. */
struct rejoin {
    uint64_t old_epoch;
    struct rejoin_host *hosts; /* in node->keep */
    size_t count;
    size_t capacity;
    uint64_t until_ns;
    uint64_t accepted_by;      /* the master's epoch; 0 = not accepted yet */
    uint64_t accepted_ns;
    struct rejoin_host *named; /* the master, by the last answer that named one; or NULL */
    uint64_t named_by;         /* the sender of that answer */
};

/* Emits EFFECT_REJOIN, because this host was removed as failed. */
void rejoin_lost(struct node *node);
/* Copies the hosts of |old| into its successor. Returns 0, or -1 without memory. */
int rejoin_remember_hosts(struct node *node, const struct node *old);
/* EVENT_START of a node made by node_rejoin(). */
void rejoin_begin(struct node *node);
void rejoin_timer(struct node *node);
/* Drops |peer| after its link was lost; the timer asks it again. */
void rejoin_peer_down(struct node *node, uint64_t peer);
/* The epoch by which the peers know this daemon now. */
uint64_t rejoin_known_as(const struct node *node);
/* DM_REJOINED. */
peer_handler rejoined_message;

/* DM_REJOIN, at a host that stayed. */
peer_handler rejoin_message;

#endif
