/* SPDX-License-Identifier: BSD-3-Clause */
/* Path MTU discovery: DPLPMTUD (RFC 8899) with a fixed ladder of sizes.
 *
 * A probe is a padded packet, sent only while bulk data is queued. The first probe has the largest
 * allowed size: on loopback it succeeds, and elsewhere the kernel refuses it at no cost. Later
 * probes climb the ladder, and three lost ones pause the search. If several large packets are lost
 * in a row, the path is a black hole for them and the size returns to the base.
 *
 * A full queue loses packets in a row too, but only of one flight. So the losses must span several
 * flights, between which the congestion window has shrunk. */
#ifndef LINK_MTU_H
#define LINK_MTU_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MTU_BASE = 1200 };

struct mtu {
    size_t base; /* MTU_BASE, a little less through a relay */
    size_t current;
    size_t max;
    size_t probing; /* size of the probe in flight; 0 = none */
    bool tried_max; /* the first probe was acknowledged or lost */
    unsigned probes_lost;
    unsigned lost_in_row; /* large packets lost since one as large arrived */
    size_t lost_bytes_min; /* the smallest of them */
    unsigned lost_flights; /* each was sent after a loss of the one before was known */
    uint64_t flight_ns;    /* when the first loss of the last of them was known */
    uint64_t search_after_ns;
};

void mtu_init(struct mtu *mtu, size_t base, size_t datagram_bytes_max);
/* The size of a probe that is worth sending now, at most |size_max|; 0 = none. */
size_t mtu_probe_size(const struct mtu *mtu, size_t size_max, uint64_t now_ns);
void mtu_probe_sent(struct mtu *mtu, size_t bytes);
void mtu_probe_acked(struct mtu *mtu, size_t bytes);
void mtu_probe_lost(struct mtu *mtu, uint64_t now_ns);
/* An ordinary packet arrived or is lost. The latter returns true when |current| went down. */
void mtu_acked(struct mtu *mtu, size_t bytes);
bool mtu_lost(struct mtu *mtu, size_t bytes, uint64_t sent_ns, uint64_t now_ns);

#endif
