/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a file only if it was touched and yet has its old size, time and mode. */
#include "run/files/baseline.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "system/descriptors.h"
#include "system/filesystem.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NOTES_A_READ = 1024 }; /* the events of making more files could fill the system's queue */

static uint64_t state_of(const struct stat *status)
{
    return hash_number(file_stamp(status), file_ctime_ns(status));
}

static uint64_t looks_of(const struct stat *status)
{
    const uint64_t hash = hash_number(HASH_BEGIN, (uint64_t)status->st_size);
    return hash_number(hash_number(hash, file_mtime_ns(status)), status->st_mode);
}

static struct digest digest_of(const char *path, const struct stat *status)
{
    const bool is_linked = status->st_size > COPIED_BYTES_MAX && !(status->st_mode & S_IWUSR);
    return is_linked ? (struct digest){0} : file_digest(path, status);
}

struct known *baseline_find(const struct baseline *baseline, const char *name)
{
    return map_get(&baseline->known, path_key(name));
}

struct known *baseline_find_path(const struct baseline *baseline, const char *path)
{
    const bool is_inside = path_lies_in(path, baseline->top.text);
    return is_inside ? baseline_find(baseline, path + baseline->top.length) : NULL;
}

static const char *path_of(const struct baseline *baseline, const char *name, char path[PATH_BYTES])
{
    return path_format(path, "%s%s", baseline->top.text, name);
}

static void watch_folder(struct baseline *baseline, const char *name)
{
    char path[PATH_BYTES];
    if (baseline->changes)
        changes_watch(baseline->changes, path_of(baseline, name, path), &baseline->suspects,
                      &baseline->opened);
}

/* ---- before the job ---- */

void baseline_begin(struct baseline *baseline, const char *top, struct changes *changes)
{
    text_addf(&baseline->top, "%s", top);
    tree_make(top);
    baseline->changes = changes;
    baseline->has_stamps = filesystem_stamps_mapped_writes(top);
    baseline->is_remote = !baseline->has_stamps && filesystem_kind(top) == FILESYSTEM_REMOTE;
}

struct known *baseline_note(struct baseline *baseline, const char *name, const struct stat *status,
                            struct digest digest)
{
    const char *slash = strrchr(name, '/');
    struct known *known = entry_make(&baseline->known, path_key(name),
                                     sizeof(*known) + strlen(name) + 1);
    struct known *folder = slash ? map_get(&baseline->known,
                                           hash_bytes(HASH_BEGIN, name, (size_t)(slash - name)))
                                 : NULL;
    *known = (struct known){.state = baseline->has_stamps ? state_of(status) : 0,
                            .looks = looks_of(status),
                            .digest = digest,
                            .size_bytes = (uint64_t)status->st_size,
                            .mtime_ns = file_mtime_ns(status),
                            .mode = status->st_mode,
                            .is_folder = S_ISDIR(status->st_mode),
                            .is_linked = S_ISREG(status->st_mode) && status->st_nlink > 1};
    memcpy(known->name, name, strlen(name) + 1);
    list_init(&known->link);
    list_init(&known->children);
    if (folder)
        list_push_back(&folder->children, &known->link);
    if (known->is_folder)
        watch_folder(baseline, name);
    if (baseline->changes && baseline->known.count % NOTES_A_READ == 0)
        changes_read(baseline->changes);
    return known;
}

static void note_if_new(void *context, const char *path, const char *below,
                        const struct stat *status)
{
    struct baseline *baseline = context;
    const char *name = path + baseline->top.length;
    if (!baseline_find(baseline, name))
        baseline_note(baseline, name, status, digest_of(path, status));
}

void baseline_note_all(struct baseline *baseline, const char *name)
{
    char path[PATH_BYTES];
    walk_tree(&(struct walk){.visit = note_if_new, .context = baseline},
              path_of(baseline, name, path));
}

void baseline_forget(struct baseline *baseline, const char *name)
{
    struct known *known = map_remove(&baseline->known, path_key(name));
    if (!known)
        return;
    LIST_EACH_ENTRY(struct known, child, &known->children, link)
        baseline_forget(baseline, child->name);
    baseline->has_lost_link |= known->is_linked;
    list_remove(&known->link);
    mem_free(known);
}

void baseline_remove(struct baseline *baseline, const char *name)
{
    char path[PATH_BYTES];
    file_remove_tree(path_of(baseline, name, path));
    baseline_forget(baseline, name);
}

void baseline_remove_linked(struct baseline *baseline)
{
    struct strbuf names = {0};
    MAP_EACH(const struct known, known, &baseline->known)
        if (known->is_linked)
            words_add(&names, known->name);
    WORDS_EACH(name, &names)
        baseline_remove(baseline, name);
    strbuf_fini(&names);
}

static void forget_changes(struct baseline *baseline)
{
    strbuf_fini(&baseline->written);
    strbuf_fini(&baseline->removed);
    strbuf_fini(&baseline->staying);
    map_fini(&baseline->linked);
    baseline->has_new_kind = false;
}

void baseline_forget_opened(struct baseline *baseline)
{
    changes_read(baseline->changes);
    strbuf_fini(&baseline->opened);
}

void baseline_settle(struct baseline *baseline)
{
    forget_changes(baseline);
    baseline_forget_opened(baseline);
    strbuf_fini(&baseline->suspects);
}

/* ---- after the job ---- */

bool baseline_is_unchanged(const struct known *known, const char *path, const struct stat *status)
{
    if (!known || known->is_folder)
        return known && known->mode == status->st_mode;
    if (known->is_read_only)
        return known->looks == looks_of(status);
    return known->state == state_of(status) ||
           (known->looks == looks_of(status) &&
            (!digest_is_known(known->digest) || file_has_digest(path, status, known->digest)));
}

static bool can_come_back(void *context, const char *path, const char *below,
                          const struct stat *status)
{
    struct baseline *baseline = context;
    const char *name = path + baseline->top.length;
    if (!S_ISDIR(status->st_mode) || baseline_find(baseline, name) ||
        !(str_equal(program_last_name(name), IGNORE_PYTHON_CACHE) || ignore_is_environment(path)))
        return true;
    words_add(&baseline->staying, name);
    return false;
}

/* Through a second name a file can be written without becoming a suspect. A known folder may have
 * been made anew, and so is watched again. */
static void compare_entry(void *context, const char *path, const char *below,
                          const struct stat *status)
{
    struct baseline *baseline = context;
    const char *name = path + baseline->top.length;
    struct known *known = baseline_find(baseline, name);
    if (known && known->is_folder != S_ISDIR(status->st_mode))
        baseline->has_new_kind = true;
    else if (known)
        known->seen_in = baseline->comparison_count;
    const bool has_links = S_ISREG(status->st_mode) && status->st_nlink > 1;
    baseline->needs_search |= has_links;
    if (!known || !baseline_is_unchanged(known, path, status))
        words_add(&baseline->written, name);
    else if (known->is_folder)
        watch_folder(baseline, name);
    else if (has_links)
        need_memory(map_put(&baseline->linked, inode_key(status), known) == 0);
}

static void add_unseen(struct baseline *baseline, const struct known *known)
{
    baseline->needs_search |= known->is_linked;
    if (known->seen_in != baseline->comparison_count)
        words_add(&baseline->removed, known->name);
    LIST_EACH_ENTRY(const struct known, child, &known->children, link)
        add_unseen(baseline, child);
}

/* Compares |name| and all below it. A folder that cannot be read does not count as removed. */
static void compare_part(struct baseline *baseline, const char *name, struct strbuf *error)
{
    const struct known *known = baseline_find(baseline, name);
    struct walk walk = {.visit = compare_entry, .context = baseline, .admits = can_come_back};
    char path[PATH_BYTES];
    if (file_mode(path_of(baseline, name, path)) || errno != ENOENT)
        tree_walk_with(&walk, path, error);
    if (!walk.failure && known)
        add_unseen(baseline, known);
}

static bool has_folder_among(const struct map *paths, const char *path)
{
    for (const char *slash = path; (slash = strchr(slash + 1, '/'));)
        if (map_get_flags(paths, hash_bytes(HASH_BEGIN, path, (size_t)(slash - path))))
            return true;
    return false;
}

/* A suspect below another is compared with that one. */
static void compare_suspects(struct baseline *baseline, struct strbuf *error)
{
    struct map all = {0}, done = {0};
    WORDS_EACH(path, &baseline->suspects)
        set_add(&all, path_key(path));
    WORDS_EACH(path, &baseline->suspects)
        if (str_has_prefix(path, baseline->top.text) && set_add(&done, path_key(path)) &&
            !has_folder_among(&all, path))
            compare_part(baseline, path + baseline->top.length, error);
    map_fini(&all);
    map_fini(&done);
}

static void suspect_if_new(void *context, const char *path, const char *name,
                           const struct stat *status)
{
    struct baseline *baseline = context;
    if (!baseline_find(baseline, path + baseline->top.length))
        strbuf_add(&baseline->suspects, path, strlen(path) + 1);
}

/* Adds what other computers have changed, as by srun. NFS asks its server when a file is opened. */
static void suspect_by_looks(struct baseline *baseline)
{
    char path[PATH_BYTES];
    struct stat status;
    size_t count = 0;
    MAP_EACH(const struct known, known, &baseline->known) {
        if (known->is_read_only)
            continue;
        int fd = open(path_of(baseline, known->name, path), O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
        fd_close(&fd);
        if (lstat(path, &status) < 0 || known->mode != status.st_mode ||
            (!known->is_folder && known->looks != looks_of(&status)))
            strbuf_add(&baseline->suspects, path, strlen(path) + 1);
        else if (known->is_folder)
            file_each(path, suspect_if_new, baseline);
        if (++count % NOTES_A_READ == 0)
            changes_read(baseline->changes);
    }
}

/* A job can rewrite a read-only file, and restore its mode and time. All trees and the mirror share
 * that file, and notice the change once it has a new time. */
static void expose_rewritten(const struct baseline *baseline)
{
    struct map done = {0};
    struct stat status;
    WORDS_EACH(path, &baseline->suspects) {
        const struct known *known = baseline_find_path(baseline, path);
        if (known && known->is_read_only && set_add(&done, path_key(path)) &&
            lstat(path, &status) == 0 && known->looks == looks_of(&status) &&
            !file_has_digest(path, &status, known->digest))
            utimensat(AT_FDCWD, path, NULL, 0);
    }
    map_fini(&done);
}

/* True if the job may have read a file that the job of another tree has written. */
static bool has_opened_spoiled(const struct baseline *baseline)
{
    struct stat status;
    if (!baseline->has_read_only)
        return false;
    WORDS_EACH(path, &baseline->opened) {
        const struct known *known = baseline_find_path(baseline, path);
        if (known && known->is_read_only && lstat(path, &status) == 0 &&
            !baseline_is_unchanged(known, path, &status))
            return true;
    }
    return baseline->opened.failed;
}

void baseline_compare(struct baseline *baseline, struct strbuf *error)
{
    baseline->needs_search = false;
    baseline->comparison_count++;
    if (baseline->is_remote && baseline->changes)
        suspect_by_looks(baseline);
    const bool has_all_changes = baseline->changes && changes_read(baseline->changes);
    if (baseline->has_read_only)
        expose_rewritten(baseline);
    if (has_all_changes && !baseline->suspects.failed && !has_opened_spoiled(baseline)) {
        compare_suspects(baseline, error);
        if (!baseline->needs_search)
            return;
    }
    forget_changes(baseline);
    compare_part(baseline, "", error);
}

void baseline_fini(struct baseline *baseline)
{
    forget_changes(baseline);
    strbuf_fini(&baseline->top);
    strbuf_fini(&baseline->suspects);
    strbuf_fini(&baseline->opened);
    map_free_values(&baseline->known);
}

/* ---- in a file: a word list of the top, and of "MODE LOOKS DIGEST NAME" for each entry ---- */

static void add_entries(const struct known *known, struct strbuf *words)
{
    char digits[DIGEST_TEXT_BYTES];
    digest_format(known->is_read_only ? (struct digest){0} : known->digest, digits);
    text_addf(words, "%x %" PRIx64 " %s,%" PRIx64 " %s%c", (unsigned)known->mode, known->looks,
              digits, known->mtime_ns, known->name, 0);
    LIST_EACH_ENTRY(const struct known, child, &known->children, link)
        add_entries(child, words);
}

void baseline_store(const struct baseline *baseline, const char *path)
{
    const struct known *top = baseline_find(baseline, "");
    struct strbuf words = {0};
    if (!top)
        return;
    words_add(&words, baseline->top.text);
    add_entries(top, &words);
    file_replace(path, words.text, words.length, FILE_SYNCED);
    strbuf_fini(&words);
}

static bool load_entry(struct baseline *baseline, const char *word)
{
    char *rest;
    const struct stat status = {.st_mode = (mode_t)strtoul(word, &rest, 16)};
    const uint64_t looks = strtoull(rest, &rest, 16);
    struct digest digest;
    rest += digest_parse(rest + strspn(rest, " "), &digest) - rest;
    const uint64_t mtime_ns = *rest == ',' ? strtoull(rest + 1, &rest, 16) : 0; /* from 4.4.0 */
    if (*rest != ' ' || baseline_find(baseline, rest + 1))
        return false;
    struct known *known = baseline_note(baseline, rest + 1, &status, digest);
    known->looks = looks;
    known->mtime_ns = mtime_ns;
    return true;
}

bool baseline_load(struct baseline *baseline, const char *path)
{
    struct strbuf words = {0};
    bool is_good = file_read(path, SIZE_MAX, &words) == 0;
    WORDS_EACH(word, &words) {
        if (word == words.text)
            text_addf(&baseline->top, "%s", word);
        else
            is_good = is_good && load_entry(baseline, word);
    }
    strbuf_fini(&words);
    return is_good && baseline_find(baseline, "");
}
