/* SPDX-License-Identifier: BSD-3-Clause */
/* Selects hosts for a spawn and divides its tasks among them. */
#include "core/tables/place.h"

#include "wire/arch.h"

#include <string.h>

/* The length of the IPv6 address without brackets with which |where| begins, or 0. */
static size_t address_length(const char *where)
{
    size_t length = strspn(where, "0123456789abcdefABCDEF:."), colons = 0;
    bool has_gap = false;
    while (length > 0 && !strchr(":%", where[length]))
        length--; /* that was the start of a directory */
    for (size_t i = 0; i < length; i++) {
        if (where[i] == ':')
            colons++;
        has_gap |= i > 0 && where[i] == ':' && where[i - 1] == ':';
    }
    return has_gap || colons == 7 ? length + strcspn(where + length, ":") : 0;
}

/* An IPv6 address has colons of its own, and may have brackets round it. */
static size_t name_length(const char *where)
{
    const char *bracket = *where == '[' ? strchr(where, ']') : NULL;
    return bracket ? (size_t)(bracket - where) + 1
                   : MAX_OF(address_length(where), strcspn(where, ":"));
}

const char *place_directory(const char *where)
{
    const char *colon = where + name_length(where);
    return *colon == ':' ? colon + 1 : "";
}

static bool is_name(const char *name, const char *where)
{
    size_t length = name_length(where);
    return strlen(name) == length && memcmp(name, where, length) == 0;
}

/* SPAWN_HOST takes precedence over SPAWN_ARCH. Without either, the name is ignored. */
static bool is_meant(const struct host *host, uint32_t flags, const char *where, uint32_t own)
{
    if (flags & SPAWN_HOST)
        return is_name(".", where) ? host->info.number == own : is_name(host->info.name, where);
    return flags & SPAWN_ARCH ? arch_runs(host->info.arch, where, name_length(where)) : true;
}

size_t place_choose(const struct host_table *table, uint32_t flags, const char *where, uint32_t own,
                    uint32_t *numbers)
{
    size_t count = 0;
    bool complement = flags & SPAWN_COMPLEMENT;
    HOSTS_EACH(host, table) {
        if (is_meant(host, flags, where, own) != complement)
            numbers[count++] = host->info.number;
    }
    return count;
}

size_t place_divide(const uint32_t *numbers, size_t number_count, uint32_t count, uint32_t *next,
                    struct spawn_part *parts)
{
    size_t used = MIN_OF(number_count, (size_t)count);
    size_t first = 0;
    if (used == 0)
        return 0;
    while (first < number_count && numbers[first] < *next)
        first++;
    for (size_t i = 0; i < used; i++) {
        uint32_t extra = i < count % used ? 1 : 0;
        parts[i].number = numbers[(first + i) % number_count];
        parts[i].count = (uint32_t)(count / used) + extra;
    }
    *next = parts[used - 1].number + 1;
    return used;
}
