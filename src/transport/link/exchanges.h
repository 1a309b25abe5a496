/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides when a daemon spends time on a key exchange. An exchange costs as much as dozens of
 * packets, and an all-to-all needs one for each pair of hosts. The notes that renew leases must
 * wait behind few exchanges, however many the tasks ask for.
 *
 * - Between two turns of its timer a daemon begins few calls and answers few HELLOs, and so it soon
 *   reads its socket again. The other calls and HELLOs wait here.
 * - A bounded number of calls is open, that is, neither answered nor overdue. The bound shrinks as
 *   mesh_lag_ns() grows, and a daemon whose timer comes late rests between its calls. So daemons
 *   that share a processor keep it busy, but keep the queue for it short.
 * - The public keys form a ring, and a daemon calls its peers in the order in which they follow its
 *   own key. So not all daemons call the same peer at once. If B is in the first half of A's ring,
 *   A is in the second half of B's. A call into the second half is held back while the peer's own
 *   call is likely to come: while our calls into the first half are open, and while other peers
 *   forestall our calls.
 *
 * A call for a lease or an election does not come here (link_call()). */
#ifndef LINK_EXCHANGES_H
#define LINK_EXCHANGES_H

#include "base/heap.h"
#include "base/list.h"
#include "link/mesh.h"

struct link;

struct exchanges {
    struct heap waiting; /* live.call_turn, by the distance in the ring */
    struct heap open;    /* calling.place, by the time of the start */
    struct list hellos;  /* struct kept_packet, oldest first */
    unsigned hello_count;
    unsigned answered, calls_left; /* in this period */
    uint64_t period_end_ns;
    uint64_t begun_ns, rest_ns; /* the newest call began, and the next waits so long after it */
    bool calls_second_half;     /* the newest call went there */
    uint64_t held_until_ns;     /* for calls into the second half */
    uint64_t trip_ns;           /* the longest answered call of this burst, fading */
    uint64_t due_ns;            /* when to look again at what waits; UINT64_MAX = never */
};

void exchanges_init(struct exchanges *exchanges);
/* Destroy the links first. */
void exchanges_fini(struct exchanges *exchanges);
/* Queues a call to the peer of |link|. Returns -1 without memory. */
int exchanges_add_call(struct link *link);
/* The peer of |link| has called, so a call that waits is needless. */
void exchanges_note_called(struct link *link, uint64_t now_ns);
/* True if the caller may read the HELLO |packet| now. Otherwise a copy waits for
 * mesh_answer_hello(), or is dropped and counted if too many wait or it waits too long. */
bool exchanges_admit_hello(struct mesh *mesh, const struct mesh_address *from,
                           const uint8_t *packet, uint64_t now_ns);
/* Begins one call or answers one HELLO. Returns false if none may go on now. */
bool exchanges_step(struct mesh *mesh, uint64_t now_ns);
/* The timer has run, |late_ns| after its time: a new period may begin. */
void exchanges_expire(struct exchanges *exchanges, uint64_t late_ns, uint64_t now_ns);

#endif
