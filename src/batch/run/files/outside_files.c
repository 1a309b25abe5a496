/* SPDX-License-Identifier: BSD-3-Clause */
/* The host chooses by index, so it gets nothing that was not offered. */
#include "run/files/outside_files.h"

#include "base/hash.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "os/ssh_keys.h"
#include "run/files/read_only.h"
#include "run/options/per_host.h"
#include "run/storing/placement.h"
#include "run/util/folder.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"
#include "run/verdict/ownership.h"

#include <string.h>
#include <unistd.h>

struct search {
    const struct outside_source *source;
    uint64_t left_bytes;
    struct strbuf offer;
    struct map seen; /* path_key() of names */
    struct ssh_keys keys;
    bool has_keys;
    bool omits_results;
    const char *top; /* the name of the read-only data that are being walked */
};

/* Writes the absolute |path| that the name of an entry has on the user's computer. */
static const char *users_path(const struct outside_source *source, const char *name,
                              char path[PATH_BYTES])
{
    return *name == '~' ? path_format(path, "%s%s", source->home, name + 1)
                        : path_reached(strbuf_text(source->folders), name, path);
}

static const char *source_path(const struct outside_source *source, const char *name,
                               char path[PATH_BYTES])
{
    return path_format(path, "%s%s", source->root ? source->root : "",
                       users_path(source, name, (char[PATH_BYTES]){0}));
}

/* ---- the entries ---- */

static bool is_ssh_key(struct search *search, const char *path, const struct stat *status)
{
    if (!search->has_keys)
        ssh_keys_load(&search->keys);
    need_memory(!search->keys.failed);
    search->has_keys = true;
    return ssh_keys_include(&search->keys, path, status);
}

static void add_entry(struct search *search, const char *name, const struct stat *status,
                      enum file_role role)
{
    struct file_note note = {
        .role = role, .mode = status->st_mode, .mtime_ns = file_mtime_ns(status)};
    text_addf(&note.name, "%s", name);
    if (set_add(&search->seen, path_key(name)))
        file_note_put(&search->offer, (uint64_t)status->st_size, &note);
    strbuf_fini(&note.name);
}

static bool is_omitted(const struct outside_source *source, const char *name)
{
    if (*name == '.')
        return source->omits_neighbours;
    return source->omits_home &&
           path_below(users_path(source, name, (char[PATH_BYTES]){0}), source->home) != nullptr;
}

/* Behind its first dots it has no others, since these could follow a link. */
static bool is_plain_way_out(const char *name)
{
    const char *rest = name;
    while (str_has_prefix(rest, "../"))
        rest += strlen("../");
    return (rest > name || *name == '/' || str_has_prefix(name, "~/")) && !strstr(rest, "/../") &&
           !strstr(rest, "/./");
}

/* Only the home is never mounted at its path, so only there a file of the directory is lent. */
static bool is_of_copy(const struct outside_source *source, const char *name, const char *path)
{
    const char *rest = same_path_below(source->folders, path);
    if (!rest)
        return false;
    if (*name == '.' || !folder_holds_home(source->folders))
        return true;
    return !source->root && read_only_is_left_out(strbuf_text(source->folders), rest + 1);
}

/* A pattern such as *.key is meant for the files of other directories too. */
static bool is_ignored(const struct outside_source *source, const char *path)
{
    struct strbuf patterns = {};
    const bool matches = ignore_read(&patterns, strbuf_text(source->folders)) ||
                         ignore_reason(&patterns, path, program_last_name(path), false) ==
                             IGNORE_BY_PATTERN;
    strbuf_fini(&patterns);
    return matches;
}

static bool is_hers(const struct outside_source *source, const char *path,
                    const struct stat *status)
{
    char top[PATH_BYTES];
    struct map known = {};
    const char *in_home = path_below(path, source->home);
    const bool is_hosts = in_home ? ownership_in_home(in_home, false) == HOME_HOSTS
                                  : ownership_is_systems(path, status);
    const bool is_own = !is_hosts && !ignore_is_secret(path, false) && !is_ignored(source, path) &&
                        ownership_find_environment(&known, path, top) == ENVIRONMENT_NONE;
    map_fini(&known);
    return is_own;
}

static bool lies_in_any(const char *path, const struct strbuf *tops)
{
    if (tops)
        WORDS_EACH(top, tops)
            if (path_lies_in(path, top))
                return true;
    return false;
}

/* A detached run has stored only what may be sent. */
static void add_named(struct search *search, const char *name)
{
    const struct outside_source *source = search->source;
    char path[PATH_BYTES], stored[PATH_BYTES];
    struct stat status;
    if (!is_plain_way_out(name) || is_omitted(source, name) ||
        stat(source_path(source, name, stored), &status) < 0 || !S_ISREG(status.st_mode) ||
        (uint64_t)status.st_size > search->left_bytes || access(stored, R_OK) < 0)
        return;
    users_path(source, name, path);
    if (is_of_copy(source, name, path) ||
        (source->per_host &&
         (per_host_matches(source->per_host, path) || per_host_matches(source->per_host, name))) ||
        lies_in_any(path, source->apart) ||
        (!source->root && (!is_hers(source, path, &status) || is_ssh_key(search, path, &status))))
        return;
    search->left_bytes -= (uint64_t)status.st_size;
    add_entry(search, name, &status, FILE_SPARE);
}

static bool follows_any(void *context, const char *path, const char *below,
                        const struct stat *status)
{
    return true;
}

/* A secret goes only if the option names that very file, and the home never does. */
static bool may_be_sent(void *context, const char *path, const char *below,
                        const struct stat *status)
{
    struct search *search = context;
    const bool is_folder = S_ISDIR(status->st_mode);
    return (is_folder || S_ISREG(status->st_mode)) && access(path, R_OK) == 0 &&
           !(*below && ignore_is_secret(path, is_folder)) &&
           !(is_folder && folder_has_name(path, search->source->home)) &&
           !is_ssh_key(search, path, status);
}

static void add_read_only_entry(void *context, const char *path, const char *below,
                                const struct stat *status)
{
    struct search *search = context;
    char name[PATH_BYTES];
    path_format(name, "%s%s", search->top, below);
    if (!search->omits_results || *name != '.' || !placement_has_file(status))
        add_entry(search, name, status, FILE_INPUT);
}

static bool is_named_by_path(const struct strbuf *named, const char *path)
{
    if (named)
        WORDS_EACH(each, named)
            if (path_lies_in(each, path))
                return true;
    return false;
}

/* The shell has replaced a ~ in the option, but not in a script. So data in the home go to the
 * host's home, unless the command has their absolute path. */
static void add_read_only(struct search *search, const char *name, const struct strbuf *named)
{
    char top[PATH_BYTES], path[PATH_BYTES];
    const char *in_home = path_below(name, search->source->home);
    if (!is_plain_way_out(name) || is_omitted(search->source, name))
        return;
    search->top = in_home && !is_named_by_path(named, name) ? path_format(top, "~/%s", in_home)
                                                            : name;
    tree_walk_with(&(struct walk){.visit = add_read_only_entry,
                                  .context = search,
                                  .follows = follows_any,
                                  .admits = may_be_sent},
                   source_path(search->source, name, path), nullptr);
    search->top = nullptr;
}

static struct strbuf make_offer(const struct outside_source *source, struct outside_request request,
                                uint64_t limit_bytes)
{
    struct search search = {.source = source,
                            .left_bytes = limit_bytes,
                            .omits_results = request.occasion == OUTSIDE_RENEWAL};
    if (request.read_only)
        WORDS_EACH(name, request.read_only)
            add_read_only(&search, name, request.named);
    if (request.named)
        WORDS_EACH(name, request.named)
            add_named(&search, name);
    map_fini(&search.seen);
    ssh_keys_fini(&search.keys);
    return search.offer;
}

void outside_files_list(const struct outside_source *source, struct outside_request request,
                        uint64_t limit_bytes, struct strbuf *paths)
{
    char path[PATH_BYTES];
    struct strbuf offer = make_offer(source, request, limit_bytes);
    struct record entry;
    for (struct rd rest = text_reader(&offer); record_next(&rest, &entry);) {
        struct file_note note = {};
        if (file_note_read(entry.body, &note) && S_ISREG(note.mode))
            words_add(paths, users_path(source, note.name.text, path));
        strbuf_fini(&note.name);
    }
    strbuf_fini(&offer);
}

uint64_t outside_files_stamp(const struct outside_source *source, struct outside_request request)
{
    struct strbuf offer = make_offer(source, request, INVENTORY_LIMIT.bytes);
    const uint64_t stamp = hash_bytes(HASH_BEGIN, offer.text, offer.length);
    strbuf_fini(&offer);
    return stamp;
}

/* ---- the exchange ---- */

void outside_files_offer(const struct outside_source *source, struct outside_request request,
                         uint64_t job, struct strbuf *offers, struct sender *sender)
{
    struct strbuf offer = make_offer(source, request, INVENTORY_LIMIT.bytes);
    struct strbuf body = {};
    if (offer.length > 0) {
        record_put(offers, RECORD_OUTSIDE, job, offer.text, offer.length);
        if (request.occasion != OUTSIDE_FIRST)
            record_put(&body, RECORD_RECALL, request.occasion, nullptr, 0);
        text_append(&body, &offer);
        record_put(sender_tail(sender), RECORD_OUTSIDE, job, body.text, body.length);
    }
    strbuf_fini(&body);
    strbuf_fini(&offer);
}

static void send_entry(const struct outside_source *source, struct rd entry, struct rd wished,
                       uint64_t job, struct sender *sender)
{
    char path[PATH_BYTES], name[PATH_BYTES];
    struct file_note note = {};
    struct stat status;
    string_of_rest(name, sizeof(name), wished);
    if (file_note_read(entry, &note) && *name &&
        stat(source_path(source, note.name.text, path), &status) == 0) {
        if (note.role == FILE_INPUT && S_ISREG(status.st_mode))
            status.st_mode &= ~(mode_t)(S_IWUSR | S_IWGRP | S_IWOTH);
        sender_add_file(sender, path, &status, job, name,
                        (struct file_note){.role = note.role, .may_vanish = true});
    }
    strbuf_fini(&note.name);
}

uint64_t outside_files_answer(const struct outside_source *source, const struct record *wish,
                              bool is_current, struct strbuf *offers, struct sender *sender)
{
    struct rd later = text_reader(offers);
    struct record offer, entry, wished;
    if (!record_next(&later, &offer))
        return 0;
    uint64_t index = 0, total_bytes = 0;
    for (struct rd rest = wish->body; is_current && record_next(&rest, &wished);)
        for (; index <= wished.number && record_next(&offer.body, &entry); index++) {
            if (index != wished.number)
                continue;
            send_entry(source, entry.body, wished.body, offer.number, sender);
            total_bytes += entry.number;
        }
    if (rd_left(&wish->body) > 0)
        record_put(sender_tail(sender), RECORD_OUTSIDE, offer.number, nullptr, 0);
    text_drop(offers, offers->length - rd_left(&later));
    return total_bytes;
}
