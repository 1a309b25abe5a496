/* SPDX-License-Identifier: BSD-3-Clause */
/* Builds the distribution tree from the host table and introduces parents to new hosts. */
#include "core/replicated/replicate.h"

#include "base/each.h"
#include "core/tables/voters.h"
#include "log/tree.h"

#include <string.h>

/* Empty without memory. */
static struct tree make_tree(struct node *node)
{
    const struct log_voters *now = log_voters(node->log);
    struct tree_member *members = arena_calloc(&node->scratch, node->hosts.count + 1,
                                               sizeof(*members));
    struct tree tree = {.members = members};
    HOSTS_EACH(host, &node->hosts) {
        uint64_t epoch = host->info.epoch;
        if (members)
            members[tree.count++] = (struct tree_member){epoch, voters_have(now, epoch)};
    }
    return tree;
}

void replicate_to_children(struct node *node)
{
    uint64_t children[TREE_CHILDREN_MAX];
    struct tree tree = make_tree(node);
    size_t count = tree_children(&tree, node->config.epoch, children);
    if (!tree.members || log_set_children(node->log, children, count) < 0)
        node_fatal(node, "no memory to replicate the log");
}

/* ---- new hosts ---- */

static void tell(struct node *node, uint64_t epoch, const struct wire_host *hosts, size_t count)
{
    struct message message = {.type = DM_MEMBERS};
    struct wire_dm_members *members = &message.dm_members;
    members->psk_epoch = node->hosts.psk_epoch;
    memcpy(members->psk.bytes, node->hosts.psk, WIRE_KEY_BYTES);
    members->hosts = (struct wire_host_list){.count = count, .items = hosts};
    if (count)
        node_send(node, epoch, &message);
}

void replicate_announce_voters(struct node *node, uint64_t epoch)
{
    const struct log_voters *voters = log_voters(node->log);
    struct wire_host hosts[LOG_VOTERS_MAX];
    size_t count = 0;
    ARRAY_EACH(id, voters->ids, voters->count) {
        const struct host *host = host_by_epoch(&node->hosts, *id);
        if (host && *id != node->config.epoch)
            hosts[count++] = host->info;
    }
    tell(node, epoch, hosts, count);
}

void replicate_announce_parents(struct node *node, const uint64_t *epochs, size_t count)
{
    struct tree tree = make_tree(node);
    for (size_t i = 0; i < count; i++) {
        uint64_t parent = tree_parent(&tree, epochs[i]);
        const struct host *host = host_by_epoch(&node->hosts, parent ? parent : node->master);
        if (host && host->info.epoch != node->config.epoch)
            tell(node, epochs[i], &host->info, 1);
    }
}
