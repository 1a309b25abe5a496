/* SPDX-License-Identifier: BSD-3-Clause */
/* Caches the members of the groups to which this task belongs. The entry of a frozen group (GRP-5)
 * stays unchanged until this task leaves, even if others leave first. */
#include "base/mem.h"
#include "client/state.h"

#include <string.h>

struct kept_group {
    struct list link; /* in client->groups */
    struct wire_group_info info;
    struct arena memory;
};

#define KEPT_OF(pos) LIST_ENTRY(pos, struct kept_group, link)

const struct wire_group_info *client_kept_group(const struct client *client, const char *name)
{
    LIST_EACH(pos, following, &client->groups) {
        if (strcmp(KEPT_OF(pos)->info.name, name) == 0)
            return &KEPT_OF(pos)->info;
    }
    return NULL;
}

void client_forget_group(struct client *client, const char *name)
{
    LIST_EACH(pos, following, &client->groups) {
        struct kept_group *kept = KEPT_OF(pos);
        if (name && strcmp(kept->info.name, name) != 0)
            continue;
        list_remove(&kept->link);
        arena_fini(&kept->memory);
        mem_free(kept);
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

void client_keep_group(struct client *client, const struct wire_group_info *info)
{
    if (!is_member(client, info) || client_kept_group(client, info->name))
        return;
    struct kept_group *kept = mem_calloc(1, sizeof(*kept));
    if (!kept)
        return;
    arena_init(&kept->memory);
    list_push_back(&client->groups, &kept->link);
    kept->info = *info;
    kept->info.name = arena_strndup(&kept->memory, info->name, strlen(info->name));
    uint32_t *tids = arena_calloc(&kept->memory, info->tids.count, sizeof(*tids));
    if (!kept->info.name || !tids) { /* the next call asks the daemon again */
        list_remove(&kept->link);
        arena_fini(&kept->memory);
        mem_free(kept);
        return;
    }
    memcpy(tids, info->tids.items, info->tids.count * sizeof(*tids));
    kept->info.tids.items = tids;
    kept->info.waiting.count = 0;
}
