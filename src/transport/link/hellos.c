/* SPDX-License-Identifier: BSD-3-Clause */
/* A set-associative cache of recent HELLOs. */
#include "link/hellos.h"

#include <string.h>

static uint64_t hello_hash(const uint8_t *packet)
{
    uint64_t hash;
    memcpy(&hash, packet + HELLO_BYTES - HELLO_MAC_BYTES, sizeof(hash));
    return hash ? hash : 1;
}

struct hello_known *hellos_find(struct hellos *hellos, const uint8_t packet[HELLO_BYTES])
{
    uint64_t hash = hello_hash(packet);
    struct hello_known *place = hellos->known[hash % HELLOS_PLACES];
    for (unsigned i = 0; i < HELLOS_WAYS; i++) {
        if (place[i].hash == hash)
            return &place[i];
    }
    return NULL;
}

struct hello_known *hellos_add(struct hellos *hellos, const uint8_t packet[HELLO_BYTES])
{
    uint64_t hash = hello_hash(packet);
    struct hello_known *known = hellos_find(hellos, packet);
    struct hello_known *place = hellos->known[hash % HELLOS_PLACES];
    if (!known) {
        memmove(place + 1, place, (HELLOS_WAYS - 1) * sizeof(*place));
        known = place;
    }
    *known = (struct hello_known){.hash = hash};
    return known;
}
