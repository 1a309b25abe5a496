/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses the entries of a report, and gives them the names that the user's directory has. */
#include "run/copies/site.h"

#include "base/hash.h"
#include "base/ranks.h"
#include "os/clock.h"
#include "run/software/remedy.h"
#include "run/util/outward_links.h"
#include "run/util/same_path.h"
#include "settings/settings.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* A larger file gets its digest only when it goes back. */
enum { DIGESTED_BYTES_MAX = 64 * 1024 };

/* ---- the record ---- */

/* The agent of a node leaves with its last task, so tasks must not find its record without
 * asking. */
static const char *write_key(const struct folder_address *address, const char *directory,
                             bool is_of_node, char key[SITE_KEY_BYTES])
{
    const uint64_t hash = hash_word(folder_address_key(address), directory);
    str_format(key, SITE_KEY_BYTES, "%016" PRIx64 "%s", hash, is_of_node ? "n" : "");
    return key;
}

int site_open(struct site *site, const char *directory)
{
    char key[SITE_KEY_BYTES];
    if (site->watch.record || site->plan.site_count == 0)
        return 0;
    str_copy(site->directory, sizeof(site->directory), directory);
    const char *seen = site->plan.has_same_path ? same_path_pwd(&site->address->names) : nullptr;
    const struct watch_plan plan = {
        .directory = site->directory,
        .seen = seen,
        .key = write_key(site->address, directory, site->plan.is_of_node, key),
        .site = site->plan.site,
        .site_count = MIN_OF(site->plan.site_count, (uint32_t)OPEN_RECORD_SITES_MAX),
        .only_signs_in = !site->plan.wants_hook};
    site->scene.directory = site->directory;
    const int error = watch_open(&site->watch, &plan);
    if (!error)
        site->watch.record->is_served = site->address->is_shared;
    return error == EEXIST ? 0 : error;
}

void site_close(struct site *site)
{
    watch_close(&site->watch);
    witness_close(site->witness);
    site->witness = nullptr;
    strbuf_fini(&site->fault);
}

/* ---- a task ---- */

const char *site_key(const struct folder_address *address, const char *directory,
                     char key[SITE_KEY_BYTES])
{
    return write_key(address, directory, false, key);
}

bool site_exists(const struct folder_address *address, const char *directory)
{
    char key[SITE_KEY_BYTES];
    struct watch watch = {0};
    const bool exists = watch_join(&watch, write_key(address, directory, false, key));
    watch_close(&watch);
    return exists;
}

bool site_enter(struct watch *watch, const struct folder_address *address, const char *directory)
{
    char key[SITE_KEY_BYTES];
    const char *word = getenv(RANKS_VARIABLE) ? getenv(RANKS_VARIABLE)
                                              : settings_text(SETTING_PVM_INDEX);
    if (!watch_join(watch, write_key(address, directory, false, key)) &&
        !watch_join(watch, write_key(address, directory, true, key)))
        return false;
    open_record_sign_in(watch->record,
                        word && *word ? (uint32_t)strtoul(word, nullptr, 10) : UINT32_MAX);
    return true;
}

/* ---- reports ---- */

/* The length of the part of a copy's path that stands for the user's root; 0 for no copy. */
static size_t top_length(const struct site *site)
{
    const size_t length = strlen(site->directory), own = strlen(site->address->names.text);
    return site->scene.kind == SCENE_SHARED || own > length ? 0 : length - own;
}

/* A path outside the directory is shared too if the copies have it, as behind a link. Returns
 * nullptr for any other. */
static const char *users_name(const struct site *site, const char *recorded, char name[PATH_BYTES])
{
    const size_t length = top_length(site);
    if (*recorded != '/')
        return recorded;
    if (strncmp(recorded, site->directory, length) != 0 || recorded[length] != '/')
        return nullptr;
    return path_from(site->address->names.text, annex_users_path(recorded + length), name);
}

static struct path_state find_state(const char *path, const struct baseline *compared)
{
    const struct known *known = compared ? baseline_find_path(compared, path) : nullptr;
    struct path_state state = path_state_read(path, known ? 0 : DIGESTED_BYTES_MAX);
    if (known && known->size_bytes == state.size_bytes)
        state.digest = known->digest;
    return state;
}

static void write_state(const struct site *site, const char *recorded,
                        const struct baseline *compared, enum report_item item, struct wr *out)
{
    char path[PATH_BYTES], memory[PATH_BYTES];
    const char *name = users_name(site, recorded, memory);
    if (!name || (site->address->is_shared && *recorded != '/'))
        return;
    if (*recorded != '/')
        recorded = path_format(path, "%s/%s", site->directory, recorded);
    const struct path_state state = find_state(recorded, compared);
    site_report_put_state(out, item, name, &state);
}

static void write_changes(const struct site *site, const struct baseline *compared, struct wr *out)
{
    char path[PATH_BYTES];
    const struct open_record *record = site->watch.record;
    for (const struct open_entry *entry = nullptr; (entry = open_record_next(record, entry));)
        if (entry->flags & OPEN_ANY_CHANGE)
            write_state(site, open_entry_name(record, entry), compared, REPORT_STATE, out);
    WORDS_EACH(name, &compared->removed)
        write_state(site, path_format(path, "%s%s", compared->top.text, name), compared,
                    REPORT_FOUND, out);
    WORDS_EACH(name, &compared->written)
        write_state(site, path_format(path, "%s%s", compared->top.text, name), compared,
                    REPORT_FOUND, out);
}

/* True for a directory outside the copy that the tasks have made, and for what lies below it. */
static bool is_in_made_directory(const struct site *site, const char *recorded)
{
    char above[PATH_BYTES];
    if (*recorded != '/')
        return false;
    for (const char *end = recorded; *end;) {
        end += 1 + strcspn(end + 1, "/");
        const struct open_entry *entry = open_record_lookup(
            site->watch.record, path_format(above, "%.*s", (int)(end - recorded), recorded));
        if (entry && entry->flags & OPEN_HAS_MADE_DIRECTORY)
            return true;
    }
    return false;
}

/* A repeated use outside is no news in the record, so these are all written anew. */
static void write_made_directories(const struct site *site, struct wr *out)
{
    const struct open_record *record = site->watch.record;
    for (const struct open_entry *entry = nullptr; (entry = open_record_next(record, entry));)
        if (is_in_made_directory(site, open_entry_name(record, entry)))
            site_report_put_use(out, open_entry_name(record, entry), record, entry);
}

/* The service itself can look at the files of the user's directory. */
static void write_uses(struct site *site, struct wr *out)
{
    char memory[PATH_BYTES];
    const struct open_record *record = site->watch.record;
    const uint32_t since = site->reported_count;
    site->reported_count = record->change_count;
    if (site->reported_count == since)
        return;
    for (const struct open_entry *entry = nullptr;
         (entry = open_record_next_changed(record, entry, since));) {
        const char *recorded = open_entry_name(record, entry);
        const char *name = users_name(site, recorded, memory);
        if (name)
            site_report_put_use(out, name, record, entry);
        if (entry->flags & OPEN_ANY_CHANGE && site->scene.kind != SCENE_SHARED)
            write_state(site, recorded, nullptr, REPORT_STATE, out);
    }
}

void site_write_report(struct site *site, bool has_ended, const struct baseline *compared,
                       struct strbuf *bytes)
{
    const struct open_record *record = watch_read(&site->watch);
    struct strbuf evidence = {0};
    struct wr out = {0};
    if (!record)
        return;
    const uint64_t read_us = clock_wall_us();
    if (site->witness)
        witness_testify(site->witness, &site->scene, record, has_ended, &evidence);
    if (site->software)
        remedy_add(site->software, false, &evidence);
    site_report_put_head(&out, record, read_us, &evidence);
    if (site->plan.has_order)
        write_uses(site, &out);
    if (site->plan.has_order && has_ended)
        write_made_directories(site, &out);
    if (site->plan.has_order && compared)
        write_changes(site, compared, &out);
    text_add_rest(bytes, written_reader(&out));
    wr_fini(&out);
    strbuf_fini(&evidence);
}

const char *site_fault(struct site *site)
{
    const struct open_record *record = site->watch.record;
    const uint32_t offset = record ? record->unwritten : 0;
    if (!offset || site->fault.length > 0)
        return site->fault.text;
    const struct open_entry *entry = open_record_next(record, nullptr);
    while (entry && (const char *)entry != (const char *)record + offset)
        entry = open_record_next(record, entry);
    text_addf(&site->fault, "could not write %s, because its disk or your quota is full; make room",
              entry ? open_entry_name(record, entry) : "a new file");
    return site->fault.text;
}

void site_explain(struct site *site, struct strbuf *evidence)
{
    if (remedy_may_help(site->software))
        witness_explain(site->witness, &site->scene, watch_read(&site->watch), evidence);
    remedy_add(site->software, true, evidence);
}
