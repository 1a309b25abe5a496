/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the carrier of a daemon, and notices when its links get no direct answers.
 *
 * Only an answer counts: an ACK or a completed handshake. Any packet would not do, because a
 * firewall often blocks just one direction. Our ANSWER to a HELLO expects an answer too. */
#include "link/link.h"

#include "base/mem.h"

#include <string.h>

#define PATIENCE_NS UINT64_C(2000000000)
#define PATIENCE_FIRST_NS UINT64_C(500000000) /* somebody waits for this host to be added */

enum {
    PATIENCES_PER_DEAD_AFTER = 5,
    NOTES_PER_PING = 4 /* an idle link carries only notes, which are not acknowledged */
};

struct mesh_contact {
    struct mesh *mesh;
    void *owner;
    struct list changed; /* in mesh.changed_contacts */
    uint8_t key[SEAL_KEY_BYTES];
    uint32_t carrier;
    enum mesh_reach reach;
    uint64_t asking_ns;  /* since when a direct answer is owed; 0 = none is */
    unsigned note_count; /* sent since the last answer */
};

const struct mesh_address link_carrier_path = {.ip = {1, [7] = 1}};

/* ---- for the links ---- */

void link_find_contact(struct link *link)
{
    struct mesh_contact *contact = map_get(&link->mesh->contacts,
                                           mesh_key_prefix(link->public_key));
    if (contact && memcmp(contact->key, link->public_key, SEAL_KEY_BYTES) == 0)
        link->contact = contact;
    link_contact_changed(link);
}

static void contact_mark_changed(struct mesh_contact *contact)
{
    if (list_is_empty(&contact->changed))
        list_push_back(&contact->mesh->changed_contacts, &contact->changed);
}

static void contact_set_reach(struct mesh_contact *contact, enum mesh_reach reach)
{
    if (contact->reach == reach || contact->reach == MESH_REACH_DEAD)
        return;
    contact->reach = reach;
    contact_mark_changed(contact);
}

void link_contact_changed(struct link *link)
{
    if (!link->contact)
        return;
    if (link->state == LINK_DEAD)
        contact_set_reach(link->contact, MESH_REACH_DEAD);
    contact_mark_changed(link->contact);
}

uint32_t link_carrier(const struct link *link)
{
    return link->contact ? link->contact->carrier : 0;
}

bool link_name_carrier(const struct link *link, struct mesh_address *to)
{
    if (!mesh_address_is_carrier(to))
        return true;
    to->scope_id = link_carrier(link);
    return to->scope_id != 0;
}

void link_contact_asks(struct link *link, uint64_t now_ns)
{
    if (link->contact && !link->contact->asking_ns)
        link->contact->asking_ns = MAX_OF(now_ns, (uint64_t)1);
}

void link_contact_noted(struct link *link)
{
    if (link->contact && ++link->contact->note_count >= NOTES_PER_PING && !link->contact->asking_ns)
        link->live->ping_now = true;
}

void link_contact_answered(struct link *link, uint64_t now_ns)
{
    struct mesh_contact *contact = link->contact;
    const struct live *live = link->live;
    const bool is_carried = link_is_carried(link);
    if (!contact || mesh_address_is_via(&live->path) || (is_carried && !contact->carrier))
        return;
    contact->asking_ns = live->loss.in_flight_count ? MAX_OF(now_ns, (uint64_t)1) : 0;
    contact->note_count = 0;
    contact_set_reach(contact, is_carried ? MESH_REACH_CARRIER : MESH_REACH_UDP);
}

uint64_t link_contact_deadline_ns(const struct link *link)
{
    const struct mesh_contact *contact = link->contact;
    if (!contact || !contact->asking_ns || contact->reach >= MESH_REACH_NONE)
        return UINT64_MAX;
    const uint64_t dead_after_ns = link->mesh->config.dead_after_ns;
    uint64_t patience_ns = contact->reach == MESH_REACH_UNTRIED ? PATIENCE_FIRST_NS : PATIENCE_NS;
    if (dead_after_ns)
        patience_ns = MIN_OF(patience_ns, dead_after_ns / PATIENCES_PER_DEAD_AFTER);
    return contact->asking_ns + patience_ns + mesh_lag_ns(link->mesh);
}

void link_expire_contact(struct link *link, uint64_t now_ns)
{
    const uint64_t due_ns = link_contact_deadline_ns(link);
    if (now_ns < due_ns)
        return;
    if (now_ns - due_ns > LINK_SLEPT_NS)
        link->contact->asking_ns = now_ns;
    else
        contact_set_reach(link->contact, MESH_REACH_NONE);
}

/* ---- for the owner ---- */

struct mesh_contact *mesh_contact_add(struct mesh *mesh, const uint8_t *key, void *owner)
{
    if (mesh->config.mode == SEAL_OFF || map_get(&mesh->contacts, mesh_key_prefix(key)))
        return NULL;
    struct mesh_contact *contact = map_make(&mesh->contacts, mesh_key_prefix(key),
                                            sizeof(*contact));
    if (!contact)
        return NULL;
    *contact = (struct mesh_contact){.mesh = mesh, .owner = owner};
    list_init(&contact->changed);
    memcpy(contact->key, key, SEAL_KEY_BYTES);
    MAP_EACH(struct link, link, &mesh->links) {
        if (memcmp(link->public_key, key, SEAL_KEY_BYTES) == 0)
            link_find_contact(link);
    }
    return contact;
}

void mesh_contact_remove(struct mesh_contact *contact, uint64_t now_ns)
{
    struct mesh *mesh = contact->mesh;
    mesh_contact_set_carrier(contact, 0, now_ns);
    MAP_EACH(struct link, link, &mesh->links) {
        if (link->contact == contact)
            link->contact = NULL;
    }
    list_remove(&contact->changed);
    mem_free(map_remove(&mesh->contacts, mesh_key_prefix(contact->key)));
}

void mesh_contact_set_carrier(struct mesh_contact *contact, uint32_t number, uint64_t now_ns)
{
    const struct mesh *mesh = contact->mesh;
    if (contact->carrier == number)
        return;
    contact->carrier = number;
    if (!number && contact->reach == MESH_REACH_CARRIER)
        contact_set_reach(contact, MESH_REACH_NONE);
    MAP_EACH(struct link, link, &mesh->links) {
        if (link->contact != contact || !link->live || link_is_over(link))
            continue;
        link_carrier_changed(link, now_ns);
        link_wake(link);
    }
}

/* Returns the newest link with the contact's key, or NULL if that link is over. */
static struct link *contact_link(const struct mesh_contact *contact)
{
    struct link *link = map_get(&contact->mesh->keys, mesh_key_prefix(contact->key));
    return link && link->contact == contact && !link_is_over(link) ? link : NULL;
}

void mesh_contact_probe(struct mesh_contact *contact, uint64_t now_ns)
{
    struct link *link = contact_link(contact);
    struct live *live = link ? link_live(link, now_ns) : NULL;
    if (!live || live->loss.in_flight_count)
        return;
    live->ping_now = true;
    link_wake(link);
}

enum mesh_reach mesh_contact_reach(const struct mesh_contact *contact)
{
    return contact->reach;
}

bool mesh_contact_has_link(const struct mesh_contact *contact)
{
    return contact_link(contact) != NULL;
}

void *mesh_next_contact(struct mesh *mesh)
{
    struct list *node = list_first(&mesh->changed_contacts);
    if (!node)
        return NULL;
    list_remove(node);
    return LIST_ENTRY(node, struct mesh_contact, changed)->owner;
}
