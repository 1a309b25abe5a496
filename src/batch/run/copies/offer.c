/* SPDX-License-Identifier: BSD-3-Clause */
/* Files are read from the folder itself when they are sent; the agent checks their digests. */
#include "run/copies/offer.h"

#include "base/hash.h"
#include "base/program.h"
#include "os/ignore.h"
#include "run/files/bare_copy.h"
#include "run/mirror/hashing.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct listing {
    struct inventory_source source;
    struct strbuf words;
    const char *left_out; /* the beginning of last names */
    struct map apart;
};

static uint64_t state_key(const char *name, const struct stat *status)
{
    return hash_text(file_stamp(status), name);
}

static void set_apart(void *context, const char *path, const char *name, const struct stat *status)
{
    struct listing *listing = context;
    if (str_has_prefix(name, listing->left_out))
        set_add(&listing->apart, inode_key(status));
}

bool offer_holds_home(const struct offer *offer)
{
    char home[PATH_BYTES];
    const char *given = getenv("HOME");
    return offer->may_be_home && given && realpath(given, home) &&
           path_lies_in(home, offer->folder);
}

static void begin_listing(struct listing *listing, const struct offer *offer)
{
    char folder[PATH_BYTES];
    *listing = (struct listing){.source = {.folder = offer->folder,
                                           .words = &listing->words,
                                           .apart = &listing->apart,
                                           .marks_links = true,
                                           .results = &offer->name_keys,
                                           .followed = &offer->followed,
                                           .follows_links = offer->follows_links,
                                           .may_be_home = offer->may_be_home,
                                           .omits_option = true,
                                           .has_any_size = !offer->is_limited}};
    if (offer->is_limited)
        listing->source.limit = INVENTORY_LIMIT;
    if (!offer->left_out)
        return;
    listing->left_out = program_last_name(offer->left_out);
    path_format(folder, "%.*s.", (int)(listing->left_out - offer->left_out), offer->left_out);
    file_each(folder, set_apart, listing);
}

static void end_listing(struct listing *listing)
{
    map_fini(&listing->apart);
}

/* A repository of the tasks is not stored beside the user's, and must stay in its copy. */
void offer_note_name(struct offer *offer, const char *name)
{
    char folder[PATH_BYTES];
    const char *slash = strrchr(name, '/');
    if (*name == '/' || ignore_lies_in_version_control(name) ||
        !set_add(&offer->name_keys, path_key(name)))
        return;
    if (slash)
        offer_note_name(offer, path_format(folder, "%.*s", (int)(slash - name), name));
    words_add(&offer->names, name);
}

void offer_note_result(struct offer *offer, const char *name)
{
    offer_note_name(offer, name);
    if (set_add(&offer->result_keys, path_key(name)))
        words_add(&offer->named, name);
}

/* Returns NULL, or why |inventory| cannot be sent. */
static const char *complete_inventory(struct offer *offer, struct strbuf *inventory)
{
    struct stat status;
    need_memory(!inventory->failed);
    if (*inventory->text)
        return inventory->text;
    if (!hashing_run(offer->folder, inventory, offer->tell, offer->context))
        return "the program has ended";
    INVENTORY_EACH(entry, inventory) {
        offer_note_name(offer, entry.name);
        if (inventory_is_current(&entry, entry.name, &status) && !S_ISDIR(status.st_mode))
            set_add(&offer->states, state_key(entry.name, &status));
    }
    return NULL;
}

const char *offer_list(struct offer *offer)
{
    struct listing listing;
    if (offer->is_fresh)
        return *offer->inventory.text ? offer->inventory.text : NULL;
    strbuf_fini(&offer->inventory);
    begin_listing(&listing, offer);
    inventory_make(&offer->inventory, &listing.source);
    end_listing(&listing);
    const char *refusal = complete_inventory(offer, &offer->inventory);
    offer->is_fresh = !refusal || *offer->inventory.text;
    if (!refusal && offer->base.length == 0)
        text_append(&offer->base, &offer->inventory);
    return refusal;
}

struct matches {
    struct strbuf patterns, names; /* word lists */
};

/* Only directories are listed, so that the walk goes on in them. */
static bool note_match(void *context, const char *path, const char *name, const struct stat *status)
{
    struct matches *matches = context;
    const bool is_match = per_host_matches(&matches->patterns, name);
    if (is_match)
        words_add(&matches->names, name);
    return is_match || !S_ISDIR(status->st_mode);
}

static struct strbuf find_matches(struct inventory_source source, const struct strbuf *per_host)
{
    struct matches matches = {};
    struct strbuf directories = {};
    WORDS_EACH(pattern, per_host)
        if (per_host_names_files(pattern))
            words_add(&matches.patterns, pattern);
    source.lacks = note_match;
    source.context = &matches;
    if (matches.patterns.length > 0)
        inventory_make(&directories, &source);
    strbuf_fini(&directories);
    strbuf_fini(&matches.patterns);
    return matches.names;
}

const char *offer_list_bare(struct offer *offer, const struct strbuf *per_host)
{
    struct listing listing;
    if (offer->is_bare_fresh)
        return NULL;
    text_cut(&offer->bare, 0);
    map_fini(&offer->bare_index);
    text_addf(&offer->bare, "--copy-folder is not given");
    begin_listing(&listing, offer);
    struct strbuf matches = per_host ? find_matches(listing.source, per_host) : (struct strbuf){};
    bare_copy_list(listing.source, per_host ? &matches : &offer->named, &offer->bare);
    strbuf_fini(&matches);
    end_listing(&listing);
    const char *refusal = complete_inventory(offer, &offer->bare);
    offer->is_bare_fresh = !refusal;
    return refusal;
}

void offer_expire(struct offer *offer)
{
    offer->is_fresh = offer->is_bare_fresh = false;
}

static bool find_in(const struct strbuf *inventory, struct map *index, const char *name,
                    struct inventory_entry *entry)
{
    need_memory(index->count > 0 || inventory_index(inventory, index) == 0);
    return inventory_find(inventory, index, name, entry);
}

bool offer_find(struct offer *offer, const char *name, struct inventory_entry *entry)
{
    return find_in(&offer->base, &offer->base_index, name, entry) ||
           find_in(&offer->bare, &offer->bare_index, name, entry);
}

bool offer_is_log(const char *name)
{
    struct stat log, status;
    return fstat(STDERR_FILENO, &log) == 0 && stat(name, &status) == 0 &&
           log.st_dev == status.st_dev && log.st_ino == status.st_ino;
}

bool offer_has_state(const struct offer *offer, const char *name, const struct stat *status)
{
    return map_get_flags(&offer->states, state_key(name, status)) != 0;
}

void offer_list_gone(const struct offer *offer, struct strbuf *names)
{
    WORDS_EACH(name, &offer->names)
        if (!file_mode(name) && (errno == ENOENT || errno == ENOTDIR))
            words_add(names, name);
}

void offer_list_changed(const struct offer *offer, struct strbuf *names)
{
    struct stat status;
    INVENTORY_EACH(entry, &offer->base)
        if (!inventory_is_current(&entry, entry.name, &status))
            words_add(names, entry.name);
}

/* A folder with content needs no mention beside that. */
static bool is_new_empty_folder(const struct offer *offer, const struct strbuf *inventory,
                                const struct inventory_entry *entry)
{
    struct inventory_entry next = *entry;
    return !map_get_flags(&offer->name_keys, path_key(entry->name)) &&
           !(inventory_next(inventory, &next) && path_lies_in(next.name, entry->name));
}

void offer_list_new(const struct offer *offer, struct strbuf *names)
{
    struct listing listing;
    struct strbuf now = {0};
    struct map index = {0};
    if (offer->base.length == 0)
        return;
    begin_listing(&listing, offer);
    inventory_make_part(&now, &listing.source, "");
    end_listing(&listing);
    need_memory(!now.failed && inventory_index(&offer->base, &index) == 0);
    INVENTORY_EACH(entry, &now)
        if ((entry.kind != INVENTORY_FOLDER || is_new_empty_folder(offer, &now, &entry)) &&
            !map_get_flags(&index, path_key(entry.name)) &&
            !inventory_is_outside(&offer->base, &index, entry.name))
            words_add(names, entry.name);
    map_fini(&index);
    strbuf_fini(&now);
}
