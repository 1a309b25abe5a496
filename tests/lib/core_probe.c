/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the private state of a node. */
#include "sim/probe.h"

#include "base/hash.h"
#include "core/state/state.h"

#include <string.h>

/* ---- hashes ---- */

uint64_t hosts_hash(const struct host_table *table)
{
    uint64_t hash = hash_number(HASH_BEGIN, table->hash);
    hash = hash_bytes(hash, table->psk, sizeof(table->psk));
    hash = hash_number(hash, table->psk_epoch);
    return hash_number(hash, table->last_number);
}

uint64_t applied_hash(const struct applied *applied)
{
    uint64_t hash = HASH_BEGIN;
    LIST_EACH_ENTRY(struct applied_asker, asker, &applied->askers, link) {
        hash = hash_number(hash, asker->asker);
        for (size_t i = 0; i < COMMAND_LANES; i++) {
            const struct applied_lane *lane = &asker->lanes[i];
            hash = hash_number(hash, lane->floor);
            for (size_t k = 0; k < lane->count; k++) {
                hash = hash_number(hash, lane->known[k].number);
                hash = hash_bytes(hash, lane->known[k].answer, lane->known[k].length);
            }
        }
    }
    return hash;
}

static uint64_t hash_classes(uint64_t hash, const struct mboxes *mboxes)
{
    LIST_EACH_ENTRY(const struct mbox_class, class, &mboxes->classes, link) {
        hash = hash_word(hash, class->name);
        for (size_t i = 0; i < class->count; i++) {
            const struct mbox_entry *entry = &class->entries[i];
            hash = hash_number(hash, (uint32_t)entry->index);
            hash = hash_number(hash, entry->owner);
            hash = hash_number(hash, entry->flags);
            hash = hash_number(hash, entry->body->number);
        }
    }
    return hash;
}

uint64_t mboxes_hash(const struct mboxes *mboxes)
{
    uint64_t hash = hash_classes(hash_number(HASH_BEGIN, mboxes->last_body), mboxes);
    LIST_EACH_ENTRY(const struct mbox_body, body, &mboxes->bodies, link) {
        hash = hash_number(hash, body->number);
        hash = hash_number(hash, (uint64_t)body->uploader << 32 | body->upload);
        for (size_t i = 0; i < body->pieces.count; i++)
            hash = hash_bytes(hash, body->pieces.items[i].data, body->pieces.items[i].length);
    }
    LIST_EACH_ENTRY(const struct mbox_waiter, waiter, &mboxes->waiters, link) {
        hash = hash_number(hash, waiter->asker.epoch);
        hash = hash_number(hash, waiter->asker.number);
        hash = hash_number(hash, waiter->asker.tid);
        hash = hash_word(hash, waiter->name);
        hash = hash_number(hash, (uint32_t)waiter->index);
        hash = hash_number(hash, waiter->flags);
    }
    LIST_EACH_ENTRY(const struct mbox_taken, taken, &mboxes->taken, link) {
        hash = hash_number(hash, taken->epoch);
        hash = hash_number(hash, taken->number);
        hash = hash_number(hash, (uint32_t)taken->status);
        hash = hash_number(hash, taken->body ? taken->body->number : 0);
    }
    return hash_number(hash, mboxes->table_bytes + mboxes->body_bytes);
}

static uint64_t hash_view(uint64_t hash, const struct view *view)
{
    hash = hash_number(hash_number(hash, view->number), view->since);
    hash = hash_number(hash, view->state);
    for (size_t i = 0; i < view->count; i++)
        hash = hash_number(hash, view->tids[i]);
    for (size_t i = 0; i < view->host_count; i++)
        hash = hash_number(hash, view->hosts[i]);
    return hash;
}

static uint64_t hash_group(uint64_t hash, const struct group *group)
{
    hash = hash_number(hash, group->id);
    hash = hash_bytes(hash, group->name, strlen(group->name) + 1);
    hash = hash_number(hash, group->state);
    for (size_t i = 0; i < group->seat_count; i++) {
        const struct group_seat *seat = &group->seats[i];
        hash = hash_number(hash, seat->tid);
        hash = hash_number(hash, seat->was_lost);
        hash = hash_number(hash, (uint64_t)seat->number << 32 | (uint32_t)seat->status);
    }
    return hash_view(hash_number(hash, group->seat_count), &group->view);
}

uint64_t groups_hash(const struct groups *groups)
{
    uint64_t hash = hash_number(HASH_BEGIN, groups->last_id);
    LIST_EACH_ENTRY(struct group, group, &groups->all, link)
        hash = hash_group(hash, group);
    return hash_number(hash, groups->bytes);
}

static uint64_t hash_numbers(uint64_t hash, const uint64_t *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++)
        hash = hash_number(hash, numbers[i]);
    return hash;
}

static uint64_t hash_team(uint64_t hash, const struct wire_team *team)
{
    const uint64_t fields[] = {team->id,        team->state,      team->era,
                               team->version,   team->group,      team->decisions,
                               team->has_state, team->copies,     (uint32_t)team->verdict,
                               team->limit,     team->recoveries, (uint32_t)team->status,
                               team->fruitless};
    hash = hash_numbers(hash, fields, ARRAY_LEN(fields));
    hash = hash_bytes(hash, team->name, strlen(team->name) + 1);
    hash = hash_bytes(hash, team->reason, strlen(team->reason) + 1);
    for (size_t i = 0; i < team->unfit.count; i++)
        hash = hash_number(hash, team->unfit.items[i]);
    for (size_t i = 0; i < team->seats.count; i++) {
        const struct wire_team_seat *seat = &team->seats.items[i];
        const uint64_t of_seat[] = {seat->tid,        seat->former,      seat->is_new,
                                    seat->has_joined, seat->has_arrived, seat->losses,
                                    seat->attempt,    seat->spawner,     seat->host};
        hash = hash_numbers(hash, of_seat, ARRAY_LEN(of_seat));
    }
    return hash;
}

static uint64_t teams_hash(const struct teams *teams)
{
    uint64_t hash = hash_number(HASH_BEGIN, teams->last_id);
    LIST_EACH_ENTRY(struct team, team, &teams->all, link)
        hash = hash_team(hash, &team->info);
    return hash;
}

uint64_t node_table_hash(const struct node *node)
{
    uint64_t hash = hosts_hash(&node->hosts);

    hash = hash_number(hash, node->master);
    hash = hash_number(hash, node->master_term);
    for (size_t i = 0; i < node->lost.count; i++) {
        const struct wire_lost *lost = &node->lost.hosts[i];

        hash = hash_number(hash, lost->epoch);
        hash = hash_bytes(hash, lost->public_key.bytes, WIRE_KEY_BYTES);
        hash = hash_number(hash, (uint64_t)lost->reason);
    }
    hash = hash_bytes(hash, node->hostfile_text.data, node->hostfile_text.length);
    hash = hash_number(hash, applied_hash(&node->commands.applied));
    hash = hash_number(hash, mboxes_hash(&node->mboxes));
    hash = hash_number(hash, groups_hash(&node->groups));
    return hash_number(hash, teams_hash(&node->teams));
}

uint64_t node_mbox_hash(const struct node *node)
{
    return hash_number(mboxes_hash(&node->mboxes), applied_hash(&node->commands.applied));
}

/* ---- views ---- */

size_t node_host_count(const struct node *node)
{
    return node->hosts.count;
}

bool node_knows_host(const struct node *node, uint64_t epoch)
{
    return host_by_epoch(&node->hosts, epoch) != NULL;
}

bool node_is_removing(const struct node *node, uint64_t epoch)
{
    const struct peer *peer = peer_find(node, epoch);
    return peer && node_is_master(node) && peer->removal_term == node->master_term;
}

uint64_t node_leads(const struct node *node)
{
    return node->log && log_is_leader(node->log) ? log_term(node->log) : 0;
}

const struct log_voters *node_voters(const struct node *node)
{
    return node->log ? log_voters(node->log) : NULL;
}

uint64_t node_applied_index(const struct node *node)
{
    return node->log ? log_applied_index(node->log) : 0;
}

uint64_t node_group_id(const struct node *node, const char *name)
{
    const struct group *group = group_find(&node->groups, name);
    return group ? group->id : 0;
}

bool node_is_suspended(const struct node *node)
{
    return node->suspension.is_on;
}

size_t node_task_count(const struct node *node)
{
    return node->tasks.count;
}

size_t node_mcast_count(const struct node *node)
{
    return node->mcasts_out.count;
}

size_t node_wait_count(const struct node *node)
{
    return node->waits.by_number.count;
}

size_t node_watch_count(const struct node *node)
{
    return node->watches.count;
}
