/* SPDX-License-Identifier: BSD-3-Clause */
/* Carriers, as the mesh sees them. A carrier is a reliable byte stream, such as ssh, that takes the
 * place of UDP. It is a third kind of path: a link prefers UDP to it, and it to a relay.
 *
 * A contact stands for the daemon with one public key. It outlives the links to that daemon, which
 * are replaced when either end rejoins. It holds their carrier, and watches whether they get
 * answers without a relay. The mesh neither opens nor closes carriers; carry/carry.h does. */
#ifndef LINK_CONTACT_H
#define LINK_CONTACT_H

#include "link/mesh.h"

enum { MESH_CARRIED_BYTES_MAX = 8900 }; /* of a datagram on a carrier */

enum mesh_reach {
    MESH_REACH_UNTRIED,
    MESH_REACH_UDP,     /* the last answer came that way */
    MESH_REACH_CARRIER, /* likewise */
    MESH_REACH_NONE,    /* an answer is overdue or needs a relay, or the carrier in use is gone */
    MESH_REACH_DEAD     /* a death notice came; this is final */
};

struct mesh_contact;

/* NULL without memory, if |key| has a contact, or if the mesh does not seal its datagrams. Remove
 * all contacts before mesh_destroy(). */
struct mesh_contact *mesh_contact_add(struct mesh *mesh, const uint8_t *key, void *owner);
void mesh_contact_remove(struct mesh_contact *contact, uint64_t now_ns);
/* Replaces the carrier by the caller's |number|; 0 = none. */
void mesh_contact_set_carrier(struct mesh_contact *contact, uint32_t number, uint64_t now_ns);
/* Asks for an answer, unless one is owed already. The contact must have a carrier. */
void mesh_contact_probe(struct mesh_contact *contact, uint64_t now_ns);
enum mesh_reach mesh_contact_reach(const struct mesh_contact *contact);
/* True if it has a link that was not closed. */
bool mesh_contact_has_link(const struct mesh_contact *contact);
/* The owner of a contact for which one of those two may have changed, or NULL. */
void *mesh_next_contact(struct mesh *mesh);

/* Handles one datagram from a carrier. */
void mesh_receive_carried(struct mesh *mesh, const uint8_t *bytes, size_t length, uint64_t now_ns);

/* The number of the carrier that an address from the mesh stands for; 0 for a UDP address. */
static inline uint32_t mesh_address_carrier(const struct mesh_address *address)
{
    return address->port == 0 ? address->scope_id : 0;
}

#endif
