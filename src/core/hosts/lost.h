/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hosts that were removed while they may have been out of reach: their public keys, by which they
 * may call again. One that failed may ask to join as a new host (decision D12,
 * core/hosts/rejoin.h), one that was deleted is told to end. Part of the state of the log. The
 * voters keep a link to each that carries nothing else (PEER_LOST in core/hosts/member.h).
 */
#ifndef CORE_HOSTS_LOST_H
#define CORE_HOSTS_LOST_H

#include "wire/msgs.h"

#include <stddef.h>

enum { LOST_MAX = 64 };

struct lost {
    struct wire_lost hosts[LOST_MAX]; /* oldest first */
    size_t count;
};

/* Remembers the host; the oldest of too many is forgotten. */
void lost_note(struct lost *lost, uint64_t epoch, const struct wire_key *key, int32_t reason);
/* A host with this key is in the table: it is lost no more. */
void lost_forget_key(struct lost *lost, const struct wire_key *key);
const struct wire_lost *lost_find(const struct lost *lost, uint64_t epoch);
/* Takes a list out of a snapshot; more than there may be are left out. */
void lost_restore(struct lost *lost, const struct wire_lost_list *list);

#endif
