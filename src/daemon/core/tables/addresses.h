/* SPDX-License-Identifier: BSD-3-Clause */
/* The addresses of a new host. Its daemon reports those of its interfaces. The one by which the
 * user knows it may be none of them, as in most clouds, so the resolved ones are kept too. */
#ifndef CORE_TABLES_ADDRESSES_H
#define CORE_TABLES_ADDRESSES_H

#include "wire/msgs.h"

/* True if the lists share an IP address, whatever the ports. */
bool addresses_overlap(struct wire_address_list a, struct wire_address_list b);
bool addresses_are_loopback(struct wire_address_list addresses);
/* Makes the list for the host table in |arena|: |resolved| with the port of |reported|, which is
 * not empty, and then |reported|. It has at most ANSWER_ADDRESSES_MAX, half of them resolved, and
 * keeps a reported loopback address. Returns 0, or -1 without memory. */
int addresses_merge(struct arena *arena, struct wire_address_list *merged,
                    struct wire_address_list resolved, struct wire_address_list reported);
/* Moves to the front the address that has the most leading bits of |other|. */
void addresses_prefer(struct wire_address *items, size_t count, const struct wire_address *other);
/* Appends "10.0.0.7, 192.0.2.7" for a message, without loopback unless there is nothing else. */
void addresses_describe(struct strbuf *text, struct wire_address_list addresses);

#endif
