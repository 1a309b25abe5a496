/* SPDX-License-Identifier: BSD-3-Clause */
/* Weighs each name with all below it, and then takes the names in their order. */
#include "run/files/bare_copy.h"

#include "base/hash.h"
#include "run/util/tree.h"

#include <string.h>

struct named {
    struct inventory_size size;
    bool is_weighed, is_chosen;
};

/* The keys are the path_key() of names. */
struct choice {
    struct map named; /* -> struct named */
    struct map ways;  /* the set of the directories above these */
    struct inventory_size limit;
};

static uint64_t key_of(const char *name, size_t length)
{
    return hash_bytes(HASH_BEGIN, name, length);
}

/* Returns where the part of |name| ends that follows its first |length| bytes. */
static size_t next_end(const char *name, size_t length)
{
    return length + 1 + strcspn(name + length + 1, "/");
}

static struct choice begin_choice(const struct strbuf *names, struct inventory_size limit)
{
    struct choice choice = {.limit = limit};
    WORDS_EACH(name, names) {
        entry_make(&choice.named, path_key(name), sizeof(struct named));
        for (const char *slash = name; (slash = strchr(slash + 1, '/'));)
            set_add(&choice.ways, key_of(name, (size_t)(slash - name)));
    }
    return choice;
}

static void end_choice(struct choice *choice)
{
    map_free_values(&choice->named);
    map_fini(&choice->ways);
}

static bool fits(struct inventory_size size, struct inventory_size limit)
{
    return size.count <= limit.count && size.bytes <= limit.bytes;
}

/* Adds an entry to each name at or above it. False if all of these were too large already. */
static bool weigh_entry(const struct choice *choice, const char *name, uint64_t bytes)
{
    bool may_fit = false;
    for (size_t end = 0; name[end];) {
        end = next_end(name, end);
        struct named *named = map_get(&choice->named, key_of(name, end));
        if (!named)
            continue;
        may_fit |= fits(named->size, choice->limit);
        named->size.count++;
        named->size.bytes += bytes;
    }
    return may_fit;
}

static bool is_kept(void *context, const struct inventory_entry *entry)
{
    const struct choice *choice = context;
    for (size_t end = 0; entry->name[end];) {
        end = next_end(entry->name, end);
        const struct named *named = map_get(&choice->named, key_of(entry->name, end));
        if (named && named->is_chosen)
            return true;
    }
    return entry->kind != INVENTORY_FILE && map_get_flags(&choice->ways, path_key(entry->name));
}

void bare_copy_choose(struct strbuf *inventory, const struct strbuf *names,
                      struct inventory_size limit, const char *reason)
{
    struct choice choice = begin_choice(names, limit);
    struct inventory_size total = {};
    INVENTORY_EACH(entry, inventory)
        weigh_entry(&choice, entry.name, entry.kind == INVENTORY_FILE ? entry.size_bytes : 0);
    WORDS_EACH(name, names) {
        struct named *named = map_get(&choice.named, path_key(name));
        const struct inventory_size with = {total.count + named->size.count,
                                            total.bytes + named->size.bytes};
        if (!named->is_weighed && fits(with, limit)) {
            named->is_chosen = true;
            total = with;
        }
        named->is_weighed = true;
    }
    inventory_make_bare(inventory, reason, is_kept, &choice);
    need_memory(!inventory->failed);
    end_choice(&choice);
}

static bool is_passed_over(void *context, const char *path, const char *name,
                           const struct stat *status)
{
    const struct choice *choice = context;
    const uint64_t bytes = S_ISREG(status->st_mode) ? (uint64_t)status->st_size : 0;
    return !weigh_entry(choice, name, bytes) && !map_get_flags(&choice->ways, path_key(name));
}

void bare_copy_list(struct inventory_source source, const struct strbuf *names,
                    struct strbuf *inventory)
{
    const struct inventory_size any = {UINT64_MAX, UINT64_MAX};
    struct choice choice = begin_choice(names, source.has_any_size ? any : source.limit);
    struct strbuf listed = {};
    source.words = &(struct strbuf){};
    source.lacks = is_passed_over;
    source.context = &choice;
    source.sees_file = nullptr;
    source.may_be_home = source.has_any_size = source.follows_links = true;
    inventory_make(&listed, &source);
    need_memory(!listed.failed);
    if (!*listed.text)
        bare_copy_choose(&listed, names, choice.limit, strbuf_text(inventory));
    strbuf_fini(inventory);
    *inventory = listed;
    end_choice(&choice);
}
