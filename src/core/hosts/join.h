/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How a daemon becomes a host. A new one waits for the host that had it started, is welcomed, says
 * that it is ready, and is a host when the log says so: then it learns its number. The log comes to
 * it as to everybody, from a host of which the welcomer tells it (core/replicated/replicate.h). It
 * does not wait for ever: not for a welcome, and not long when the welcomer goes before the log
 * spoke (another master may have finished the adding; if not, it starts another daemon). The
 * founder begins a log of its own. The master's side: core/hosts/add.h; who comes back:
 * core/hosts/rejoin.h.
 */
#ifndef CORE_HOSTS_JOIN_H
#define CORE_HOSTS_JOIN_H

#include "base/buf.h"
#include "base/list.h"
#include "wire/msgs.h"

#include <stdbool.h>
#include <stdint.h>

struct node;
struct message;

/* A part of struct node. */
struct joining {
    uint64_t welcomer; /* epoch of who sent DM_WELCOME; 0 = nobody yet */
    bool has_members;  /* DM_MEMBERS came: there are others than the welcomer */
    struct list held;  /* what they said to the host that we are not yet: struct held_message */
    size_t held_bytes;
    uint64_t until_ns; /* give up then */
};

/* EVENT_START of a new host, of a founder. */
void join_begin(struct node *node);
void join_begin_founder(struct node *node);
/* DM_WELCOME. */
void join_welcome(struct node *node, uint64_t peer, const struct message *message);
/* DM_MEMBERS. */
void join_members(struct node *node, uint64_t peer, const struct message *message);
/* |peer| may know before us that we are a host, and speak to us as to one: keeps what it said until
 * we know too. False: that is not so. */
bool join_hold(struct node *node, uint64_t peer, struct slice bytes);
/* Takes the first that was kept, once we are a host; the caller drops it. False: none. */
bool join_next_held(struct node *node, uint64_t *peer, struct slice *bytes);
void join_fini(struct node *node);
/* A command of the log made us a host. */
void join_done(struct node *node, const struct wire_host *info);
/* A link that is needed for joining is dead. */
void join_peer_down(struct node *node, uint64_t peer);
/* Something is late. */
void join_timer(struct node *node);

#endif
