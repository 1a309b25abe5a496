/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a file only if it was touched and yet has its old size, time and mode. */
#include "run/files/baseline.h"

#include "base/hash.h"
#include "os/inventory.h"

#include <string.h>

#define PYTHON_CACHE "/__pycache__"

struct comparison {
    struct baseline *baseline;
    struct map visited; /* flags by path_key() of a name */
    bool needs_search;
};

static uint64_t state_of(const struct stat *status)
{
    return hash_number(file_stamp(status), file_ctime_ns(status));
}

static uint64_t looks_of(const struct stat *status)
{
    const uint64_t hash = hash_number(HASH_BEGIN, (uint64_t)status->st_size);
    return hash_number(hash_number(hash, file_mtime_ns(status)), status->st_mode);
}

static uint64_t digest_of(const char *path, const struct stat *status)
{
    const bool is_linked = status->st_size > COPIED_BYTES_MAX && !(status->st_mode & S_IWUSR);
    return is_linked ? 0 : inventory_digest(path, status);
}

struct known *baseline_note(struct baseline *baseline, const char *name, const struct stat *status,
                            uint64_t digest)
{
    struct known *known = entry_make(&baseline->known, path_key(name),
                                     sizeof(*known) + strlen(name) + 1);
    *known = (struct known){state_of(status), looks_of(status), digest, file_mtime_ns(status),
                            .is_folder = S_ISDIR(status->st_mode)};
    memcpy(known->name, name, strlen(name) + 1);
    return known;
}

static void note_if_new(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    struct baseline *baseline = context;
    if (!map_get(&baseline->known, path_key(name)) && !strstr(name, PYTHON_CACHE))
        baseline_note(baseline, name, status, digest_of(path, status));
}

void baseline_note_all(struct baseline *baseline)
{
    tree_walk(baseline->top.text, note_if_new, baseline, NULL);
}

bool baseline_is_unchanged(const struct known *known, const char *path, const struct stat *status)
{
    if (!known || known->is_folder)
        return known && S_ISDIR(status->st_mode);
    return known->state == state_of(status) ||
           (known->looks == looks_of(status) &&
            known->digest == (known->digest ? inventory_digest(path, status) : 0));
}

/* Through a second name a file can be written without becoming a suspect. */
static void compare_entry(void *context, const char *path, const char *below,
                          const struct stat *status)
{
    struct comparison *comparison = context;
    struct baseline *baseline = comparison->baseline;
    const char *name = path + baseline->top.length;
    struct known *known = map_get(&baseline->known, path_key(name));
    const bool has_new_kind = known && known->is_folder != S_ISDIR(status->st_mode);
    if (known)
        known->is_seen = !has_new_kind;
    baseline->has_new_kind |= has_new_kind;
    comparison->needs_search |= has_new_kind || (S_ISREG(status->st_mode) && status->st_nlink > 1);
    if (!baseline_is_unchanged(known, path, status) && !strstr(name, PYTHON_CACHE))
        words_add(&baseline->written, name);
}

/* Only a search finds the changes below a known folder that was moved or removed. */
static void compare_suspect(struct comparison *comparison, const char *path, struct strbuf *error)
{
    struct baseline *baseline = comparison->baseline;
    const char *name = path + baseline->top.length;
    const struct known *known = map_get(&baseline->known, path_key(name));
    struct stat status;
    if (!set_add(&comparison->visited, path_key(name)))
        return;
    const bool is_there = lstat(path, &status) == 0;
    if (known && known->is_folder)
        comparison->needs_search = true;
    else if (is_there && S_ISDIR(status.st_mode))
        tree_walk(path, compare_entry, comparison, error);
    else if (is_there)
        compare_entry(comparison, path, "", &status);
    else if (known)
        words_add(&baseline->removed, name);
}

static void forget_changes(struct baseline *baseline)
{
    strbuf_fini(&baseline->written);
    strbuf_fini(&baseline->removed);
    baseline->has_new_kind = false;
}

static void search_tree(struct comparison *comparison, struct strbuf *error)
{
    struct baseline *baseline = comparison->baseline;
    const struct map *all = &baseline->known;
    forget_changes(baseline);
    for (size_t i = 0; i < all->count; i++)
        ((struct known *)all->entries[i].value)->is_seen = false;
    tree_walk(baseline->top.text, compare_entry, comparison, error);
    for (size_t i = 0; i < all->count && error->length == 0; i++) {
        const struct known *known = all->entries[i].value;
        if (!known->is_seen)
            words_add(&baseline->removed, known->name);
    }
}

void baseline_compare(struct baseline *baseline, const struct strbuf *suspects,
                      struct strbuf *error)
{
    struct comparison comparison = {baseline, .needs_search = !suspects};
    forget_changes(baseline);
    if (suspects)
        WORDS_EACH(path, suspects)
            compare_suspect(&comparison, path, error);
    baseline->was_searched = comparison.needs_search;
    if (comparison.needs_search)
        search_tree(&comparison, error);
    map_fini(&comparison.visited);
}

void baseline_fini(struct baseline *baseline)
{
    forget_changes(baseline);
    strbuf_fini(&baseline->top);
    map_free_values(&baseline->known);
}
