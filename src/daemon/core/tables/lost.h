/* SPDX-License-Identifier: BSD-3-Clause */
/* The public keys of hosts that may have missed their removal. When such a host makes contact, a
 * failed one may rejoin (core/hosts/rejoin.h) and a deleted one is ordered to halt. The list is
 * replicated. Voters accept a link from each, for that purpose only (PEER_LOST in
 * core/hosts/member.h). */
#ifndef CORE_TABLES_LOST_H
#define CORE_TABLES_LOST_H

#include "wire/msgs.h"

enum { LOST_MAX = 64 };

struct lost {
    struct wire_lost hosts[LOST_MAX]; /* oldest first */
    size_t count;
};

/* Adds a host; |reason| is an enum removal_reason. A full list drops its oldest entry. */
void lost_note(struct lost *lost, uint64_t epoch, const struct wire_key *key, int32_t reason);
/* Removes the entry with |key|, whose daemon is in the host table again. */
void lost_forget_key(struct lost *lost, const struct wire_key *key);
const struct wire_lost *lost_find(const struct lost *lost, uint64_t epoch);
/* Replaces the list with at most LOST_MAX entries of a snapshot. */
void lost_restore(struct lost *lost, const struct wire_lost_list *list);

#endif
