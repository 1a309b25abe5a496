/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hash map from a 64-bit key to a pointer, and the same for a pair of keys. Open addressing.
 *
 * The map owns nothing it points to. Iteration follows the order of insertion as long as nothing
 * was removed, and is in any case the same on every machine: no address is ever a key.
 */
#ifndef BASE_MAP_H
#define BASE_MAP_H

#include <stddef.h>
#include <stdint.h>

struct map_entry {
    uint64_t key;
    uint64_t key2; /* 0 in maps of single keys */
    void *value;   /* never NULL */
};

struct map {
    struct map_entry *entries; /* dense: entries[0..count) */
    size_t count;
    size_t capacity;
    uint32_t *slots; /* index into entries plus one; 0 = free */
    size_t slot_count;
};

void map_init(struct map *map);
/* Frees the map's own memory, not the values. */
void map_fini(struct map *map);
/* Like map_fini(), and calls mem_free() on each value. */
void map_free_values(struct map *map);
/* The value, or NULL. */
void *map_get(const struct map *map, uint64_t key);
void *map_get2(const struct map *map, uint64_t key, uint64_t key2);
/* Sets or replaces. |value| must not be NULL. Returns 0, or -1 without memory (nothing changed). */
int map_put(struct map *map, uint64_t key, void *value);
int map_put2(struct map *map, uint64_t key, uint64_t key2, void *value);
/* Returns the value, after inserting |size_bytes| zeros if it is absent. NULL without memory. */
void *map_make(struct map *map, uint64_t key, size_t size_bytes);
/* Removes and returns the value, or NULL. The last entry takes the place of the removed one: walk
 * backwards if you remove. */
void *map_remove(struct map *map, uint64_t key);
void *map_remove2(struct map *map, uint64_t key, uint64_t key2);

/* Declares |entry|, a pointer to |type|, for each value of |map|. The outer loop runs once, and
 * only declares the index. A removal makes it miss a value. */
#define MAP_EACH(type, entry, map)                                                                 \
    for (size_t entry##_at = 0, entry##_once = 1; entry##_once; entry##_once = 0)                  \
        for (type * entry;                                                                         \
             entry##_at < (map)->count && (entry = (map)->entries[entry##_at].value, 1);           \
             entry##_at++)

/* The same from the last value to the first; the current one may be removed. */
#define MAP_EACH_BACKWARDS(type, entry, map)                                                       \
    for (size_t entry##_at = (map)->count, entry##_once = 1; entry##_once; entry##_once = 0)       \
        for (type * entry; entry##_at > 0 && (entry = (map)->entries[--entry##_at].value, 1);)

/* For a map whose values are flags, which must not be 0. An absent key has none. */
static inline unsigned map_get_flags(const struct map *map, uint64_t key)
{
    return (unsigned)(uintptr_t)map_get(map, key);
}

static inline int map_put_flags(struct map *map, uint64_t key, unsigned flags)
{
    return map_put(map, key, (void *)(uintptr_t)flags);
}

#endif
