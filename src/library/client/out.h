/* SPDX-License-Identifier: BSD-3-Clause */
/* The outbox: frames that wait to be sent to the daemon. */
#ifndef CLIENT_OUT_H
#define CLIENT_OUT_H

#include "client/state.h"

/* Room for |count| more items. 0 or -1. */
int out_reserve(struct outbox *out, size_t count);
/* Puts an item into reserved room. Takes over the references in |list| and |data|; |data| of a
 * small body is copied. */
void out_put(struct outbox *out, const struct frame_header *header, const struct message_head *head,
             struct slice list, struct slice data, bool is_small);
void out_clear(struct outbox *out);

#endif
