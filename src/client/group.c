/* SPDX-License-Identifier: BSD-3-Clause */
/* Caches the members of the groups to which this task belongs. The entry of a frozen group (GRP-5)
 * stays unchanged until this task leaves, even if others leave first. */
#include "base/mem.h"
#include "client/state.h"

#include <string.h>

struct cached_group {
    struct list link; /* in client->groups */
    struct wire_group_info info;
    struct arena memory;
};

#define CACHED_OF(pos) LIST_ENTRY(pos, struct cached_group, link)

const struct wire_group_info *client_cached_group(const struct client *client, const char *name)
{
    LIST_EACH(pos, following, &client->groups) {
        if (strcmp(CACHED_OF(pos)->info.name, name) == 0)
            return &CACHED_OF(pos)->info;
    }
    return NULL;
}

void client_forget_group(struct client *client, const char *name)
{
    LIST_EACH(pos, following, &client->groups) {
        struct cached_group *cached = CACHED_OF(pos);
        if (name && strcmp(cached->info.name, name) != 0)
            continue;
        list_remove(&cached->link);
        arena_fini(&cached->memory);
        mem_free(cached);
    }
}

static bool is_member(const struct client *client, const struct wire_group_info *info)
{
    for (size_t i = 0; i < info->tids.count; i++) {
        if (info->tids.items[i] == (uint32_t)client->identity.tid)
            return true;
    }
    return false;
}

void client_cache_group(struct client *client, const struct wire_group_info *info)
{
    if (!is_member(client, info) || client_cached_group(client, info->name))
        return;
    struct cached_group *cached = mem_calloc(1, sizeof(*cached));
    if (!cached)
        return;
    arena_init(&cached->memory);
    list_push_back(&client->groups, &cached->link);
    cached->info = *info;
    cached->info.name = arena_strndup(&cached->memory, info->name, strlen(info->name));
    uint32_t *tids = arena_calloc(&cached->memory, info->tids.count, sizeof(*tids));
    if (!cached->info.name || !tids) { /* the next call asks the daemon again */
        list_remove(&cached->link);
        arena_fini(&cached->memory);
        mem_free(cached);
        return;
    }
    memcpy(tids, info->tids.items, info->tids.count * sizeof(*tids));
    cached->info.tids.items = tids;
    cached->info.waiting.count = 0;
}
