/* SPDX-License-Identifier: BSD-3-Clause */
/* Large messages that the receiver fetches from the sender's memory. The gain is in
 * docs/dev/datapath.md. */
#ifndef LIBPVM_SINGLE_COPY_H
#define LIBPVM_SINGLE_COPY_H

#include "libpvm/memory/pairs.h"

#pragma GCC visibility push(hidden)

/* Returns true if it has published a pull for |desc|. The body must not change before the drain. */
bool single_copy_send(struct pair *pair, const struct msg_desc *desc);
/* The slot of shm_route. */
int single_copy_drain(bool is_leaving);
void single_copy_forget(void);
/* Takes the pull in pair->desc. Returns true if it has passed a message to the client. */
bool single_copy_receive(struct pair *pair);
/* A large buffer is posted for the peer of |pair|. */
void single_copy_post(struct pair *pair);

#pragma GCC visibility pop

#endif
