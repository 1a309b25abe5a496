/* SPDX-License-Identifier: BSD-3-Clause */
/* Questions about a link that only tests ask. */
#ifndef TESTS_LINK_PROBE_H
#define TESTS_LINK_PROBE_H

#include "link/link.h"

static inline bool mesh_peer_is_up(const struct mesh *mesh, uint64_t peer)
{
    const struct link *link = map_get(&mesh->links, peer);
    return link && link->state == LINK_UP;
}

/* The smoothed round trip; 0 when unknown. It wakes a dormant link. */
static inline uint64_t mesh_peer_rtt_ns(struct mesh *mesh, uint64_t peer, uint64_t now_ns)
{
    struct link *link = map_get(&mesh->links, peer);
    const struct live *live = link_live(link, now_ns);
    link_schedule(link);
    return live->rtt.has_sample ? live->rtt.smoothed_ns : 0;
}

#endif
