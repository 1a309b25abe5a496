/* SPDX-License-Identifier: BSD-3-Clause */
/* Only files that this run has stored are removed, and only if another has the same bytes. */
#include "run/copies/versions.h"

#include "base/each.h"
#include "base/mem.h"
#include "os/inventory.h"
#include "run/copies/sharing.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"
#include "system/descriptors.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAMED_MAX = 4 };

/* The tasks of one host that have written a file. */
struct author {
    const char *host; /* NULL = none has */
    uint32_t rank;    /* their lowest; UINT32_MAX = unknown */
};

struct version {
    struct author author; /* without a host if the user has written it */
    uint64_t number;      /* of its copy, or 0 */
    uint64_t size_bytes;
    struct digest digest;
    char path[PATH_BYTES];
};

/* The first version has the name, and the others follow by rank. */
struct versions {
    struct fleet *fleet;
    struct origin *origin;
    const char *name;
    struct version *items;
    size_t count, capacity;
};

/* ---- their authors ---- */

static bool may_have_written(const struct fleet *fleet, uint32_t site, const char *name)
{
    const struct used_path *path = usage_find(&fleet->hub.usage, name);
    const struct site_report *report = fleet_report_of(fleet, site);
    for (size_t i = 0; path && i < path->count; i++)
        if (path->uses[i].site == site && path->uses[i].flags & OPEN_HAS_WRITTEN)
            return true;
    return report->task_count > 0 && (report->gap || !report->is_hooked);
}

/* In a copy the author is known. In the directory itself, unwatched tasks are suspected. */
static struct author find_author(const struct fleet *fleet, uint32_t place, const char *name)
{
    struct author author = {place ? fleet_host_of(fleet, place) : NULL, UINT32_MAX};
    for (uint32_t site = 0; site <= fleet->copies.count; site++) {
        const struct site_report *report = fleet_report_of(fleet, site);
        if (fleet_place_of(fleet, site) == place && report->task_count > 0 &&
            (place || may_have_written(fleet, site, name)) && report->lowest_rank <= author.rank)
            author = (struct author){fleet_host_of(fleet, site), report->lowest_rank};
    }
    return author;
}

/* ---- finding them ---- */

static struct version *add_version(struct versions *versions, const char *path)
{
    struct stat status;
    if (lstat(path, &status) < 0 || !S_ISREG(status.st_mode))
        return NULL;
    need_memory(MEM_GROW(&versions->items, &versions->capacity, versions->count + 1) == 0);
    struct version *version = &versions->items[versions->count++];
    *version = (struct version){.size_bytes = (uint64_t)status.st_size,
                                .digest = file_digest(path, &status)};
    str_copy(version->path, sizeof(version->path), path);
    return version;
}

static void offer_author(struct version *version, struct author author, uint64_t number)
{
    if (author.host && (!version->author.host || author.rank < version->author.rank)) {
        version->author = author;
        version->number = number;
    }
}

static int compare_ranks(const void *left, const void *right)
{
    const struct version *a = left, *b = right;
    if (a->author.rank != b->author.rank)
        return a->author.rank < b->author.rank ? -1 : 1;
    return a->number < b->number ? -1 : 1;
}

/* Finds none if the name itself has gone. Free |items| afterwards. */
static struct versions find_versions(struct fleet *fleet, const char *name)
{
    struct versions versions = {.fleet = fleet, .origin = &fleet->hub.origin, .name = name};
    if (!add_version(&versions, name))
        return versions;
    offer_author(versions.items, find_author(fleet, 0, name), 0);
    FLEET_EACH(copy, fleet)
    {
        const char *path = arrivals_path_of(&copy->arrivals, name);
        if (!path)
            continue;
        struct version *version = str_equal(path, name) ? versions.items
                                                        : add_version(&versions, path);
        if (version)
            offer_author(version, find_author(fleet, copy->number, name), copy->number);
    }
    qsort(versions.items + 1, versions.count - 1, sizeof(*versions.items), compare_ranks);
    return versions;
}

static bool is_repeat(const struct version *version, const struct version *of)
{
    return version->size_bytes == of->size_bytes && digest_equal(version->digest, of->digest) &&
           digest_is_known(of->digest);
}

void versions_answer_pieces(struct fleet *fleet)
{
    struct hub *hub = &fleet->hub;
    WORDS_EACH(name, &hub->origin.contested) {
        if (per_host_matches(&hub->per_host, name))
            continue;
        const struct versions versions = find_versions(fleet, name);
        for (size_t i = 1; i < versions.count; i++) {
            const struct version *first = versions.items, *other = &versions.items[i];
            if (other->size_bytes == 0 || is_repeat(other, first) ||
                (!first->author.host && first->size_bytes > 0))
                continue;
            hub_answer(hub, FOLDER_PIECE, NULL, name);
        }
        mem_free(versions.items);
    }
}

/* ---- sorting them out ---- */

static void drop_version(struct versions *versions, size_t index)
{
    unlink(versions->items[index].path);
    for (versions->count--; index < versions->count; index++)
        versions->items[index] = versions->items[index + 1];
}

static void drop_needless(struct versions *versions)
{
    for (size_t i = versions->count; i-- > 1;) {
        struct version *version = &versions->items[i];
        const bool is_first_again = is_repeat(version, versions->items);
        if (is_first_again)
            offer_author(versions->items, version->author, version->number);
        if (is_first_again || version->size_bytes == 0)
            drop_version(versions, i);
    }
}

static bool copy_into(const char *source, const char *path)
{
    static char chunk[CHUNK_BYTES];
    int from = open(source, O_RDONLY | O_CLOEXEC), to = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    ssize_t length = from < 0 || to < 0 ? -1 : 1;
    while (length > 0 && (length = read(from, chunk, sizeof(chunk))) > 0)
        length = write_all(to, chunk, (size_t)length) < 0 ? -1 : length;
    fd_close(&from);
    fd_close(&to);
    return length == 0 && file_sync(path) == 0;
}

/* A checkpoint knows a file by its inode, so that must stay. */
static void fill_empty_name(struct versions *versions)
{
    if (versions->count < 2)
        return;
    struct version *first = versions->items, *other = first + 1;
    if (first->size_bytes > 0 ||
        !(versions->origin->has_checkpoints ? copy_into(other->path, first->path)
                                            : rename(other->path, first->path) == 0))
        return;
    *first = *other;
    str_copy(first->path, sizeof(first->path), versions->name);
    drop_version(versions, 1);
    words_add(&versions->origin->syncs.paths, versions->name);
}

static void give_name_to_lowest(struct versions *versions)
{
    if (versions->count < 2)
        return;
    struct version *first = versions->items, *other = first + 1;
    if (!first->author.host || first->author.rank <= other->author.rank)
        return;
    struct version aside = *first;
    path_format(aside.path, "%s.job%" PRIu64, versions->name, aside.number);
    for (unsigned turn = 2; file_mode(aside.path); turn++)
        path_format(aside.path, "%s.job%" PRIu64 "-%u", versions->name, aside.number, turn);
    if (rename(versions->name, aside.path) < 0)
        return;
    if (rename(other->path, versions->name) < 0) {
        str_copy(first->path, sizeof(first->path), aside.path);
        return;
    }
    *first = *other;
    *other = aside;
    str_copy(first->path, sizeof(first->path), versions->name);
    words_add(&versions->origin->syncs.paths, versions->name);
    words_add(&versions->origin->syncs.paths, aside.path);
}

/* ---- messages ---- */

static void tell_of_edit(const struct versions *versions)
{
    const struct version *other = versions->items + 1;
    struct strbuf text = {0};
    text_addf(&text,
              "%s has changed both here and on %s, whose version is stored as %s; merge the two",
              versions->name, other->author.host, other->path);
    if (per_host_matches(&versions->fleet->hub.per_host, versions->name) ||
        !versions->fleet->hub.judge)
        display_say(&versions->origin->display, "%s", text.text);
    else
        hub_answer(&versions->fleet->hub, FOLDER_VERDICT, NULL, text.text);
    strbuf_fini(&text);
}

static void condemn_several(const struct versions *versions, const struct version *first,
                            size_t count)
{
    struct strbuf text = {0};
    text_addf(&text, "%s was written on several hosts with different contents: the version of",
              versions->name);
    for (size_t i = 0; i < MIN_OF(count, (size_t)NAMED_MAX); i++)
        text_addf(&text, "%s %s is in %s", i > 0 ? ", that of" : "", first[i].author.host,
                  first[i].path);
    if (count > NAMED_MAX)
        text_addf(&text, ", and %zu more are beside them", count - NAMED_MAX);
    sharing_condemn(versions->fleet, versions->name, text.text);
    strbuf_fini(&text);
}

/* After an abort the files are those of a checkpoint, and stay where they are. */
void versions_settle(struct fleet *fleet)
{
    struct hub *hub = &fleet->hub;
    struct strbuf error = {0};
    WORDS_EACH(name, &hub->origin.contested) {
        struct versions versions = find_versions(fleet, name);
        drop_needless(&versions);
        fill_empty_name(&versions);
        drop_needless(&versions);
        if (!hub->origin.is_aborted)
            give_name_to_lowest(&versions);
        const size_t first = versions.count > 1 && !versions.items->author.host ? 1 : 0;
        if (first > 0)
            tell_of_edit(&versions);
        if (versions.count > first + 1 && !per_host_matches(&hub->per_host, name)) {
            hub_answer(hub, FOLDER_PIECE, NULL, name);
            condemn_several(&versions, versions.items + first, versions.count - first);
        }
        mem_free(versions.items);
    }
    if (hub->origin.syncs.paths.length > 0)
        sync_batch_commit(&hub->origin.syncs, &error);
    if (error.length > 0)
        hub_answer(hub, FOLDER_FAILURE, NULL, error.text);
    strbuf_fini(&error);
}
