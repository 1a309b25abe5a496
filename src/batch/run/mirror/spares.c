/* SPDX-License-Identifier: BSD-3-Clause */
/* A set has its size in its name, so choosing and bounding the sets reads none of them. */
#include "run/mirror/spares.h"

#include "os/cache.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/rand.h"
#include "system/self.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr uint64_t BLOCK_BYTES = 4096;
constexpr uint64_t DISK_SHARE = 4; /* a project's sets take at most a quarter of the free space */
constexpr int TRIES_MAX = 8;       /* other workers may take a set first */

/* The sets of one project. */
struct sets {
    char entry[PATH_BYTES];
    uint64_t boot;
    uint64_t total_bytes, largest_bytes;
    char largest[PATH_BYTES];
};

void spares_find_place(const char *parent, struct place *place)
{
    *place = (struct place){.kind = PLACE_COPIES, .is_temporary = true};
    path_format(place->path, "%s/" SPARES_PREFIX "%lu/projects", parent, (unsigned long)geteuid());
}

static bool find_entry(const struct mirror *mirror, const char *parent, bool makes,
                       struct sets *sets)
{
    char name[PATH_BYTES], boot[64];
    struct strbuf refusals = {};
    struct place place;
    self_boot_id(boot, sizeof(boot));
    *sets = (struct sets){.boot = path_key(boot)};
    spares_find_place(parent, &place);
    path_format(name, "%016" PRIx64, path_key(mirror->project));
    const bool is_there = *boot && (place_has(&place, name, sets->entry) ||
                                    (makes && place_make(&place, name, 0, sets->entry, &refusals)));
    strbuf_fini(&refusals);
    return is_there;
}

static void weigh_set(void *context, const char *path, const char *name, const struct stat *status)
{
    struct sets *sets = context;
    char *rest;
    if (!S_ISDIR(status->st_mode))
        return;
    if (strtoull(name, &rest, 16) != sets->boot || *rest != '-') {
        file_remove_tree(path);
        return;
    }
    const uint64_t bytes = strtoull(rest + 1, nullptr, 16);
    sets->total_bytes += bytes;
    if (bytes > sets->largest_bytes) {
        sets->largest_bytes = bytes;
        str_copy(sets->largest, sizeof(sets->largest), path);
    }
}

/* Also removes the sets of earlier boots. */
static void weigh_sets(struct sets *sets)
{
    sets->total_bytes = sets->largest_bytes = 0;
    file_each(sets->entry, weigh_set, sets);
}

/* ---- for a new tree ---- */

bool spares_take_set(const struct mirror *mirror, const char *parent, const char *set)
{
    struct sets sets;
    if (!find_entry(mirror, parent, false, &sets))
        return false;
    for (int i = 0; i < TRIES_MAX; i++) {
        weigh_sets(&sets);
        if (sets.largest_bytes == 0)
            break;
        if (rename(sets.largest, set) == 0) {
            cache_record(sets.entry, mirror->project, sets.total_bytes - sets.largest_bytes);
            return true;
        }
    }
    return false;
}

static const char *path_in_set(const char *set, const char *name, struct digest digest,
                               char path[PATH_BYTES])
{
    char digits[DIGEST_TEXT_BYTES];
    return path_format(path, "%s/%s-%016" PRIx64, set, digest_format(digest, digits),
                       path_key(name));
}

bool spares_use_file(const char *set, const char *name, const struct inventory_entry *entry,
                     const char *path)
{
    char spare[PATH_BYTES];
    struct stat status;
    return lstat(path_in_set(set, name, entry->digest, spare), &status) == 0 &&
           status.st_mode == (S_IFREG | entry->permissions) && status.st_nlink == 1 &&
           (uint64_t)status.st_size == entry->size_bytes &&
           file_mtime_ns(&status) == entry->mtime_ns && rename(spare, path) == 0;
}

/* ---- after the last job ---- */

void spares_add_file(const char *set, const char *name, struct digest digest, const char *path)
{
    rename(path, path_in_set(set, name, digest, (char[PATH_BYTES]){}));
}

static void add_room(void *bytes, const char *path, const char *name, const struct stat *status)
{
    *(uint64_t *)bytes += ((uint64_t)status->st_size + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

/* One set may have any size. Further ones, for more slots or for concurrent runs, keep to the usual
 * bound of a cache, where a larger set displaces smaller ones. */
void spares_keep_set(const struct mirror *mirror, const char *parent, const char *set)
{
    char path[PATH_BYTES];
    struct sets sets;
    uint64_t bytes = 0;
    file_each(set, add_room, &bytes);
    const uint64_t room_bytes = tree_free_bytes(set) / DISK_SHARE;
    if (bytes < SPARES_BYTES_MIN || bytes > room_bytes || !find_entry(mirror, parent, true, &sets))
        return;
    int used_fd = cache_hold(sets.entry, true);
    const uint64_t bytes_max = MAX_OF(bytes, MIN_OF(room_bytes, (uint64_t)CACHE_GIB << 30));
    weigh_sets(&sets);
    for (int i = 0; i < TRIES_MAX && sets.total_bytes + bytes > bytes_max; i++) {
        if (sets.largest_bytes >= bytes)
            break;
        file_remove_tree(sets.largest);
        weigh_sets(&sets);
    }
    path_format(path, "%s/%" PRIx64 "-%" PRIx64 "-%" PRIx64, sets.entry, sets.boot, bytes,
                rand_u64());
    if (sets.total_bytes + bytes <= bytes_max && rename(set, path) == 0)
        sets.total_bytes += bytes;
    cache_record(sets.entry, mirror->project, sets.total_bytes);
    cache_trim(sets.entry, sets.total_bytes, CACHE_ENTRIES);
    fd_close(&used_fd);
}

static void remove_if_outdated(void *digests, const char *path, const char *name,
                               const struct stat *status)
{
    struct digest digest;
    digest_parse(name, &digest);
    if (!map_get_flags(digests, digest.low))
        unlink(path);
}

static void prune_set(void *digests, const char *path, const char *name, const struct stat *status)
{
    if (!S_ISDIR(status->st_mode))
        return;
    file_each(path, remove_if_outdated, digests);
    rmdir(path);
}

void spares_prune(const struct mirror *mirror, const char *parent, const struct strbuf *inventory)
{
    struct map digests = {};
    struct sets sets;
    if (!find_entry(mirror, parent, false, &sets))
        return;
    INVENTORY_EACH(entry, inventory)
        set_add(&digests, entry.digest.low);
    file_each(sets.entry, prune_set, &digests);
    map_fini(&digests);
}
