/* SPDX-License-Identifier: BSD-3-Clause */
/* A peer is a daemon known to the mesh, whether or not it is in the host table. Its role limits the
 * messages that it may send (peer_rules in core/node.c). The node owns its peers, and
 * core/hosts/member.h keeps them in step with the host table. */
#ifndef CORE_MESSAGES_PEER_H
#define CORE_MESSAGES_PEER_H

#include "core/state/timer.h"
#include "wire/msgs.h"

enum peer_role {
    PEER_HOST,     /* in the table */
    PEER_JOINER,   /* this master is adding it */
    PEER_WELCOMER, /* we want to join: it may welcome us, or replicate to us */
    PEER_PARTING,  /* deleted; the link stays until its goodbye */
    PEER_TOKEN,    /* the holder of a join token; may send DM_ARRIVED once */
    PEER_LOST      /* failed, and may ask to rejoin: core/tables/lost.h */
};

struct peer {
    uint64_t epoch;
    enum peer_role role;
    uint32_t psk_epoch;         /* of the key the mesh was given; 0 = none */
    bool is_down;               /* the link is lost */
    bool was_up;                /* the link has been up before */
    bool is_silent;             /* the detector suspects it */
    bool is_dead;               /* known from a death notice */
    bool is_marked_for_removal; /* core/hosts/master.h */
    bool is_told_to_leave;      /* over the present link: core/hosts/leave.h */
    bool has_said_goodbye;      /* its tasks have ended */
    bool is_mobile;             /* known only to a master: core/hosts/laptop.h */
    bool is_indirect;           /* we logged in by a forwarded port, a gateway or a proxy */
    uint64_t removal_term;      /* in which its removal was proposed */
    uint64_t referred_term;     /* a PEER_LOST was referred to the master of this term, */
    uint64_t referred_ns;       /* first at this time */
    uint64_t direct_until_ns;   /* multicasts go to it directly: core/messages/mcast.h */
    uint64_t bytes_per_s;       /* as core/messages/flow.h measures them; 0 = unknown */
    uint64_t trip_ns;
    struct timer timer; /* TIMER_PEER: parting */
};

/* Adds a peer whose link does not use the virtual machine's key. It knows us as |self| (0 = our
 * epoch). Returns NULL without memory. */
struct peer *peer_add_as(struct node *node, enum peer_role role, const struct wire_host *info,
                         uint64_t self);
/* Adds a peer whose link uses the key |psk|. Without memory the daemon stops. */
void peer_add_with_key(struct node *node, enum peer_role role, const struct wire_host *host,
                       const uint8_t *psk, uint32_t psk_epoch);
/* Drops the peer with its link and flows, if it exists. */
void peer_remove(struct node *node, uint64_t epoch, bool say_goodbye);
/* Drops the peer after PARTING_NS, so that our last message can arrive. */
void peer_remove_later(struct node *node, uint64_t epoch);
void peer_destroy(struct node *node, struct peer *peer);

#endif
