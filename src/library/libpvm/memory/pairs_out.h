/* SPDX-License-Identifier: BSD-3-Clause */
/* Sending through pairs. */
#ifndef LIBPVM_PAIRS_OUT_H
#define LIBPVM_PAIRS_OUT_H

#include "libpvm/memory/pairs.h"

#pragma GCC visibility push(hidden)

/* Fills in this route's callbacks for the client, all but |room|. */
void pairs_callbacks(struct client_routes *callbacks);
/* True if a pair with |tid| exists or is being set up. */
bool pairs_may_share(int tid);
/* As shm_heap_get() on the own segment; NULL if there is no segment. */
struct buf *pairs_room(size_t wanted);
/* A client_send_f. */
int pair_send(struct client_route *route, const struct msg_desc *desc);
/* The function that sends through the pair with |tid|, a task or the daemon. */
client_send_f pair_sender_for(int tid);

#pragma GCC visibility pop

#endif
