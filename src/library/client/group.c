/* SPDX-License-Identifier: BSD-3-Clause */
/* Caches the members of the groups to which this task belongs. The entry of a frozen group (GRP-5)
 * stays unchanged until this task leaves, even if others leave first. */
#include "client/group.h"

#include "base/mem.h"

#include <string.h>

struct cached_group {
    struct list link; /* in client->groups */
    struct wire_group_info info;
    struct arena memory;
};

const struct wire_group_info *client_cached_group(const struct client *client, const char *name)
{
    LIST_EACH_ENTRY(struct cached_group, cached, &client->groups, link) {
        if (str_equal(cached->info.name, name))
            return &cached->info;
    }
    return NULL;
}

static void destroy(struct cached_group *cached)
{
    list_remove(&cached->link);
    arena_fini(&cached->memory);
    mem_free(cached);
}

void client_forget_group(struct client *client, const char *name)
{
    LIST_EACH_ENTRY(struct cached_group, cached, &client->groups, link) {
        if (!name || str_equal(cached->info.name, name))
            destroy(cached);
    }
}

/* |tid| may be the base tid of a host. */
static bool lists(const struct wire_group_info *info, uint32_t tid)
{
    for (size_t i = 0; i < info->tids.count; i++) {
        if (info->tids.items[i] == tid || (info->tids.items[i] & TID_HOST) == tid)
            return true;
    }
    return false;
}

void client_forget_groups_of(struct client *client, uint32_t tid)
{
    LIST_EACH_ENTRY(struct cached_group, cached, &client->groups, link) {
        if (!client_group_is_frozen(&cached->info) && lists(&cached->info, tid))
            destroy(cached);
    }
}

void client_cache_group(struct client *client, const struct wire_group_info *info)
{
    if (!lists(info, (uint32_t)client->identity.tid) || client_cached_group(client, info->name))
        return;
    struct cached_group *cached = mem_calloc(1, sizeof(*cached));
    if (!cached)
        return;
    list_push_back(&client->groups, &cached->link);
    cached->info = *info;
    cached->info.name = arena_strdup(&cached->memory, info->name);
    uint32_t *tids = arena_calloc(&cached->memory, info->tids.count, sizeof(*tids));
    if (!cached->info.name || !tids) { /* the next call asks the daemon again */
        destroy(cached);
        return;
    }
    memcpy(tids, info->tids.items, info->tids.count * sizeof(*tids));
    cached->info.tids.items = tids;
    cached->info.waiting.count = 0;
}
