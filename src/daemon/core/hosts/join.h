/* SPDX-License-Identifier: BSD-3-Clause */
/* How a daemon becomes a host. The founder starts a log of its own. Any other daemon waits for
 * DM_WELCOME from the master (its welcomer) and replies with DM_READY. The welcomer names the
 * parent that will replicate the log to it (core/replicated/replicate.h). The daemon is a host, and
 * learns its number, when it applies the entry that adds it.
 *
 * The master calls first. If no welcome comes soon, the new daemon calls too, so one open direction
 * is enough.
 *
 * It stops if that takes too long. If the welcomer disappears it waits only briefly: the next
 * master either commits the entry or starts another daemon. See also core/add/add.h and
 * core/hosts/rejoin.h. */
#ifndef CORE_HOSTS_JOIN_H
#define CORE_HOSTS_JOIN_H

#include "base/buf.h"
#include "base/list.h"
#include "core/state/handlers.h"
#include "wire/msgs.h"

#include <stdbool.h>
#include <stdint.h>

/* A part of struct node. */
struct joining {
    uint64_t welcomer; /* epoch of the sender of DM_WELCOME; 0 = none yet */
    bool has_members;  /* DM_MEMBERS has arrived */
    bool has_parent;   /* so has a second, which follows the entry that adds this host */
    struct list held;  /* struct held_message: see join_hold() */
    size_t held_bytes;
    uint64_t until_ns; /* when to give up */
};

/* EVENT_START of a new host, of a founder. */
void join_begin(struct node *node);
void join_begin_founder(struct node *node);
/* Makes the link to |master| come up from this side. */
void join_call(struct node *node, uint64_t master);
/* DM_WELCOME. */
peer_handler join_welcome;
/* DM_MEMBERS. */
peer_handler join_members;
/* Stores a message from a peer that learned of our join before we did. Returns false if this daemon
 * is not joining or does not expect |peer|. */
bool join_hold(struct node *node, uint64_t peer, struct slice bytes);
/* After the join, takes the oldest stored message; the caller drops it. False if there is none. */
bool join_next_held(struct node *node, uint64_t *peer, struct slice *bytes);
void join_fini(struct node *node);
/* Completes the join. Call when the log adds this host. */
void join_done(struct node *node, const struct wire_host *info);
/* Handles a lost link during the join. */
void join_peer_down(struct node *node, uint64_t peer);
/* Repeats the call, DM_READY or DM_REJOIN, or gives up. */
timer_handler join_timer;

#endif
