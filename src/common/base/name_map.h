/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses a struct map to find objects by a string. Each object embeds a struct name_link. The map
 * owns neither the objects nor their names. */
#ifndef BASE_NAME_MAP_H
#define BASE_NAME_MAP_H

#include "base/check.h"
#include "base/hash.h"
#include "base/map.h"

#include <string.h>

struct name_link {
    const char *name;
    struct name_link *next; /* with the same hash */
};

static inline uint64_t name_map_key(const char *name)
{
    return hash_text(HASH_BEGIN, name);
}

/* Returns the newest link with this name, or NULL. */
static inline struct name_link *name_map_get(const struct map *map, const char *name)
{
    struct name_link *link = map_get(map, name_map_key(name));
    while (link && strcmp(link->name, name) != 0)
        link = link->next;
    return link;
}

/* |name| must stay valid until the link is removed. Returns 0, or -1 without memory. */
static inline int name_map_add(struct map *map, struct name_link *link, const char *name)
{
    const uint64_t key = name_map_key(name);
    *link = (struct name_link){.name = name, .next = map_get(map, key)};
    return map_put(map, key, link);
}

/* |link| must be in the map. */
static inline void name_map_remove(struct map *map, const struct name_link *link)
{
    const uint64_t key = name_map_key(link->name);
    struct name_link *first = map_remove(map, key), **at = &first;
    while (*at != link)
        at = &(*at)->next;
    *at = link->next;
    CHECK(!first || map_put(map, key, first) == 0); /* the removal made room for it */
}

#endif
