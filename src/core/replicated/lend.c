/* SPDX-License-Identifier: BSD-3-Clause */
/* One shared-memory barrier for several hosts of a machine: see the header. */
#include "core/replicated/lend.h"

#include <string.h>

/* ---- who is on this machine ---- */

/* The last address is the loopback's, which everybody has; who has no other has no network. */
static size_t telling_addresses(const struct host *host)
{
    const size_t count = host->info.addresses.count;
    return count > 1 ? count - 1 : count;
}

static bool share_an_address(const struct host *a, const struct host *b)
{
    for (size_t i = 0; i < telling_addresses(a); i++) {
        for (size_t j = 0; j < telling_addresses(b); j++) {
            const struct wire_bytes *one = &a->info.addresses.items[i].ip;
            const struct wire_bytes *other = &b->info.addresses.items[j].ip;
            if (one->length == other->length && memcmp(one->data, other->data, one->length) == 0)
                return true;
        }
    }
    return false;
}

static bool has_members(const struct group *group, const struct host *host)
{
    for (size_t i = 0; i < group->seat_count; i++) {
        if (group->seats[i].tid && tid_host_number(group->seats[i].tid) == host->info.number)
            return true;
    }
    return false;
}

/* The members are on more hosts than one, and all of those are here and of our kind. */
static bool are_neighbours(const struct node *node, const struct group *group)
{
    const struct host *own = host_by_number(&node->hosts, node->config.number);
    int hosts = 0;
    HOSTS_EACH(pos, following, &node->hosts) {
        if (!has_members(group, HOST_OF(pos)))
            continue;
        if (!own || HOST_OF(pos)->info.signature != own->info.signature ||
            !share_an_address(own, HOST_OF(pos)))
            return false;
        hosts++;
    }
    return hosts > 1;
}

/* ---- the master ---- */

static void lend_to(struct node *node, const struct host *host,
                    struct shm_barrier_record *shm_barrier)
{
    const struct message message = {.type = TM_LEND,
                                    .tm_lend = {.group = shm_barrier->group,
                                                .ticket = shm_barrier->ticket,
                                                .fds = SHM_BARRIER_FDS_COUNT}};
    struct slice bytes = node_encode(&message);
    if (!bytes.buf) {
        node_fatal(node, "no memory");
        return;
    }
    struct effect *effect = node_effect(node, EFFECT_SHM_BARRIER_LEND);
    effect->ticket = shm_barrier->ticket;
    effect->text = node_text(node, host->info.name);
    effect->bytes = bytes;
    shm_barrier->missing++;
}

static void lend(struct node *node, const struct group *group)
{
    struct shm_barrier_record *shm_barrier = shm_barrier_add(
        node, group, (node_random(node) | SHM_BARRIER_TICKET_BIT) >> 1);
    if (!shm_barrier)
        return;
    struct effect *effect = node_effect(node, EFFECT_SHM_BARRIER_MAKE);
    effect->ticket = shm_barrier->ticket;
    effect->count = group->size;
    HOSTS_EACH(pos, following, &node->hosts) {
        if (HOST_OF(pos)->info.number != node->config.number && has_members(group, HOST_OF(pos)))
            lend_to(node, HOST_OF(pos), shm_barrier);
    }
}

uint64_t lend_shm_barrier(struct node *node, const struct group *group, bool could_meet)
{
    if (!node->config.shares_memory || group->size > SHM_BARRIER_SEATS_MAX ||
        !are_neighbours(node, group))
        return SHM_BARRIER_OF_HOST;
    struct shm_barrier_record *shm_barrier = shm_barrier_waiting(node, group->id);
    if (shm_barrier && shm_barrier->missing) {
        const bool is_late = node->now_ns - shm_barrier->since_ns > LEND_PATIENCE_NS;
        return is_late ? SHM_BARRIER_OF_HOST : SHM_BARRIER_NONE;
    }
    if (!could_meet)
        return SHM_BARRIER_NONE;
    if (!shm_barrier) {
        lend(node, group);
        return SHM_BARRIER_NONE;
    }
    shm_barrier->is_waiting = false; /* whatever becomes of it, the next one is another */
    return shm_barrier->ticket;
}

void lent_message(struct node *node, uint64_t peer, const struct message *message)
{
    struct shm_barrier_record *shm_barrier = shm_barrier_by_ticket(node, message->dm_lent.ticket);
    (void)peer;
    if (shm_barrier && shm_barrier->missing)
        shm_barrier->missing--;
}

/* ---- the others ---- */

void lend_request(struct node *node, struct conn *conn, const struct message *message)
{
    const struct wire_tm_lend *lent = &message->tm_lend;
    const struct group *group = group_by_id(&node->groups, lent->group);
    if (conn->task || node->fds_came != SHM_BARRIER_FDS_COUNT ||
        shm_barrier_by_ticket(node, lent->ticket)) {
        conn_close(node, conn, "a place to meet that cannot be");
        return;
    }
    if (!group || !node_master(node) || !shm_barrier_add(node, group, lent->ticket))
        return; /* the members of each host meet by themselves */
    struct effect *effect = node_effect(node, EFFECT_SHM_BARRIER_TAKE);
    effect->conn = conn->id;
    effect->ticket = lent->ticket;
    const struct message answer = {.type = DM_LENT, .dm_lent = {.ticket = lent->ticket}};
    node_send(node, node_master(node), &answer);
}
