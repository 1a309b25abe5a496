/* SPDX-License-Identifier: BSD-3-Clause */
/* Limits the data that peers have in flight towards this daemon, so that its socket's receive
 * buffer does not overflow. For example, 200 hosts may answer a broadcast at once into 208 KiB.
 *
 * The unit is the charge: roughly the kernel memory that a datagram takes, which is much more than
 * its bytes. Half of the budget is divided into a standing quota for each peer, at least one small
 * datagram. The other half is a pool. A peer that has more to send requests a part of it (WANT) and
 * is granted one (GRANT). The grant is revoked when the peer is idle, or when its turn is over and
 * others wait. Revoked credit is free again once the peer acknowledges the smaller grant, or after
 * a timeout.
 *
 * On a long path most of what is in flight is on the wire, not in the socket. There the sender does
 * not wait for acknowledgements, but assumes that the receiver reads its quota in CREDIT_DRAIN_NS.
 * If it reads less, datagrams are lost, and congestion control slows the sender.
 *
 * This file builds no frames and allocates nothing. The mesh calls credit_next_changed() to find
 * the peers that need a GRANT. */
#ifndef LINK_CREDIT_H
#define LINK_CREDIT_H

#include "base/list.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    CREDIT_FLOOR = 768, /* one datagram of at most CREDIT_FLOOR_BYTES is always allowed */
    CREDIT_FLOOR_BYTES = 128,
    CREDIT_GRANT_MIN = 16384, /* smaller grants are not worth their packets */
    CREDIT_BUDGET_MIN = 65536 /* a smaller socket buffer is treated as this one */
};

/* The charge of a datagram, and the size of the largest datagram within |charge| (0 if none). */
uint64_t credit_charge(size_t datagram_bytes);
size_t credit_room(uint64_t charge);

#define CREDIT_DRAIN_NS UINT64_C(4000000)

/* The sender's estimate of its charge in a distant socket. It adds what it sends. */
struct credit_drain {
    uint64_t charge, at_ns;
};

/* Subtracts what a receiver that granted |limit| has read since the last call. */
void credit_drain(struct credit_drain *drain, uint64_t limit, uint64_t now_ns);

/* One peer's quota. */
struct credit_quota {
    struct list node;    /* in credit.waiting, in credit.holding, or unlinked */
    struct list changed; /* in credit.changed while a GRANT is due */
    struct list returns; /* in credit.returns while |returning| is not 0 */
    bool is_holding;
    uint64_t limit;    /* the standing quota plus |granted| */
    uint64_t sequence; /* of |limit| */
    uint64_t wanted;   /* requested beyond the standing quota */
    uint64_t granted;  /* from the pool */
    uint64_t returning, returning_sequence, returning_ns; /* revoked, not yet acknowledged */
    uint64_t rtt_ns; /* set by the link; a grant lasts longer for a distant peer */
    uint64_t since_ns;                                    /* time of the last grant */
    uint64_t used_ns;                                     /* time of the last data received */
};

struct credit {
    uint64_t budget;
    uint64_t standing; /* quota of each peer */
    uint64_t pool;
    int64_t available; /* of |pool|; below 0 for a while after peers were added */
    struct list waiting, holding, changed;
    struct list returns; /* oldest first */
};

void credit_init(struct credit *credit, size_t receive_buffer_bytes);
/* Sets the number of peers. If it returns true, the standing quota changed: call
 * credit_quota_refresh() for every quota in use. */
bool credit_set_peers(struct credit *credit, size_t count);
void credit_quota_init(struct credit_quota *quota, const struct credit *credit);
/* Frees all credit of a peer that is gone. */
void credit_quota_fini(struct credit *credit, struct credit_quota *quota);
void credit_quota_refresh(struct credit *credit, struct credit_quota *quota);
/* The peer requests a charge of |amount|; 0 returns its grant. */
void credit_want(struct credit *credit, struct credit_quota *quota, uint64_t amount,
                 uint64_t now_ns);
/* Data arrived from the peer. */
void credit_used(struct credit_quota *quota, uint64_t now_ns);
/* The peer acknowledged the grant with that sequence. */
void credit_confirmed(struct credit *credit, struct credit_quota *quota, uint64_t sequence,
                      uint64_t now_ns);
/* Revokes and grants credit. Call it at credit_deadline_ns() and after credit_want(). */
void credit_run(struct credit *credit, uint64_t now_ns);
uint64_t credit_deadline_ns(const struct credit *credit);
/* Removes one quota from |changed| and returns it; NULL if the list is empty. */
struct credit_quota *credit_next_changed(struct credit *credit);

#endif
