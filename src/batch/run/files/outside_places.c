/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides for each top of an offer, which is a named file or the whole of some read-only data. */
#include "run/files/outside_places.h"

#include "base/mem.h"
#include "base/program.h"
#include "os/ignore.h"
#include "run/files/named_files.h"
#include "run/files/outside_files.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"
#include "system/file.h"
#include "system/private_mount.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

constexpr size_t MOUNTS_MAX = 64; /* of one offer; each may repeat a whole directory */

struct entry {
    struct file_note note;
    uint64_t size_bytes;
    char name[PATH_BYTES]; /* absolute, or ../NAME in a tree */
};

struct choice {
    struct outside_places *places;
    struct scratch *scratch;
    uint64_t job;
    uint64_t index; /* of the next entry in the offer */
    struct strbuf wish;
    bool is_renewal, outdates;
};

/* Under --same-path, and outside a tree, ".." is the host's own. */
static bool read_entry(const struct scratch *scratch, struct rd *offer, struct entry *entry)
{
    char here[PATH_BYTES] = "";
    struct record record;
    entry->note = (struct file_note){};
    const bool is_valid = record_next(offer, &record) && file_note_read(record.body, &entry->note);
    const char *name = strbuf_text(&entry->note.name);
    entry->size_bytes = is_valid ? record.number : 0;
    if (*name == '.' && scratch->same_names)
        path_reached(strbuf_text(scratch->same_names), name, entry->name);
    else if (*name == '.' && !scratch->folder && getcwd(here, sizeof(here)))
        path_reached(here, name, entry->name);
    else
        named_files_locate(name, entry->name);
    strbuf_fini(&entry->note.name);
    strbuf_fini(&entry->note.linked);
    return is_valid;
}

/* Reads the next entry if it belongs to |top|. */
static bool read_below(const struct scratch *scratch, struct rd *offer, const struct entry *top,
                       struct entry *entry)
{
    struct rd rest = *offer;
    if (!read_entry(scratch, &rest, entry) || entry->note.role != top->note.role ||
        !path_lies_in(entry->name, top->name))
        return false;
    *offer = rest;
    return true;
}

/* ---- the host's own version ---- */

enum finding { FOUND_SAME, FOUND_OTHER, FOUND_NOTHING };

static enum finding look_at(const struct entry *entry, const char *path)
{
    struct stat status;
    if (stat(path, &status) < 0)
        return FOUND_NOTHING;
    const bool is_same = S_ISDIR(entry->note.mode)
                             ? S_ISDIR(status.st_mode)
                             : (uint64_t)status.st_size == entry->size_bytes &&
                                   file_mtime_ns(&status) == entry->note.mtime_ns;
    return is_same ? FOUND_SAME : FOUND_OTHER;
}

/* Writes the first part of the absolute |path| that does not lead on. True if we can make it. */
static bool find_gap(const char *path, char gap[PATH_BYTES])
{
    char above[PATH_BYTES] = "/";
    for (size_t end = 0; path[end]; str_copy(above, sizeof(above), gap)) {
        end += 1 + strcspn(path + end + 1, "/");
        if (access(path_format(gap, "%.*s", (int)end, path), path[end] ? X_OK : F_OK) < 0)
            return errno == ENOENT && access(above, W_OK) == 0;
    }
    return false;
}

/* A file that this worker has lent gives way to its new version. */
static bool is_wanted(const struct choice *choice, const struct entry *entry, const char *path)
{
    const enum finding finding = look_at(entry, path);
    return finding == FOUND_NOTHING ||
           (finding == FOUND_OTHER &&
            (entry->note.role == FILE_INPUT || scratch_lent_mtime_ns(choice->scratch, path)));
}

static bool is_blocked(const struct choice *choice, const struct entry *entry)
{
    return is_wanted(choice, entry, entry->name) &&
           !scratch_lent_mtime_ns(choice->scratch, entry->name) &&
           !find_gap(entry->name, (char[PATH_BYTES]){0});
}

static enum finding look_in_tree(const struct choice *choice, const struct entry *entry,
                                 uint64_t job)
{
    char top[PATH_BYTES], path[PATH_BYTES], reached[PATH_BYTES];
    path_format(path, "%s%s", scratch_tree(choice->scratch, job, top),
                path_reached(choice->scratch->folder, entry->name, reached));
    return look_at(entry, path);
}

/* ---- the shadow ---- */

static bool can_mount(struct outside_places *places)
{
    struct strbuf refusal = {};
    if (places->mounting == MOUNTS_UNTRIED)
        places->mounting = same_path_try(&(struct strbuf){}, ".", &refusal) == 0 ? MOUNTS_WORK
                                                                                 : MOUNTS_FAIL;
    strbuf_fini(&refusal);
    return places->mounting == MOUNTS_WORK;
}

static bool has_mount_at(const struct outside_places *places, uint64_t job, const char *path)
{
    const struct strbuf *paths = map_get(&places->mounts, job);
    if (paths)
        WORDS_EACH(each, paths)
            if (path_lies_in(path, each))
                return true;
    return false;
}

/* Returns true if the job will see the shadow at |top|. */
static bool choose_shadow(const struct choice *choice, const struct entry *top, struct rd rest)
{
    struct outside_places *places = choice->places;
    char gap[PATH_BYTES];
    if (has_mount_at(places, 0, top->name) || has_mount_at(places, choice->job, top->name))
        return true;
    if (choice->is_renewal)
        return false;
    bool is_needed = is_blocked(choice, top);
    for (struct entry entry; !is_needed && read_below(choice->scratch, &rest, top, &entry);)
        is_needed = is_blocked(choice, &entry);
    if (!is_needed || !can_mount(places))
        return false;
    struct strbuf *paths = entry_make(&places->mounts, choice->job, sizeof(*paths));
    if (words_count(paths) >= MOUNTS_MAX)
        return false;
    find_gap(top->name, gap);
    words_add(paths, gap);
    path_format(places->shadow, "%s/shadow", scratch_top(choice->scratch));
    return true;
}

/* ---- the wish ---- */

/* Editors and Python leave such files by themselves. */
static bool is_litter(const char *name)
{
    return *program_last_name(name) == '.' || strstr(name, "/" IGNORE_PYTHON_CACHE "/");
}

static bool renews_in_tree(const struct choice *choice, const struct entry *entry)
{
    char path[PATH_BYTES];
    const enum finding finding = look_in_tree(choice, entry, 0);
    if (finding == FOUND_NOTHING && S_ISREG(entry->note.mode) && !is_litter(entry->name) &&
        !outside_places_await(choice->places, 0)) {
        path_reached(choice->scratch->folder, entry->name, path);
        while (*path && set_add(&choice->places->withheld, path_key(path)))
            *strrchr(path, '/') = '\0';
    }
    return finding == FOUND_OTHER;
}

static void consider_entry(struct choice *choice, const struct entry *entry, const char *root)
{
    char path[PATH_BYTES];
    bool is_wished;
    path_format(path, "%s%s", root, entry->name);
    if (*path == '/' && choice->is_renewal)
        is_wished = is_wanted(choice, entry, path) && (*root || !is_blocked(choice, entry)) &&
                    scratch_borrow(choice->scratch, choice->job, path);
    else if (*path == '/')
        is_wished = scratch_borrow(choice->scratch, choice->job, path) &&
                    is_wanted(choice, entry, path) &&
                    (*root || entry->note.role == FILE_INPUT || !is_blocked(choice, entry));
    else if (choice->is_renewal)
        is_wished = renews_in_tree(choice, entry);
    else
        is_wished = look_in_tree(choice, entry, 0) != FOUND_SAME &&
                    look_in_tree(choice, entry, choice->job) != FOUND_SAME;
    if (is_wished)
        record_put(&choice->wish, RECORD_FILE_BEGIN, choice->index, path, strlen(path));
    choice->index++;
}

static void skip_top(struct choice *choice, const struct entry *top, struct rd *offer)
{
    choice->index++;
    for (struct entry entry; read_below(choice->scratch, offer, top, &entry);)
        choice->index++;
}

static bool can_renew(const struct choice *choice, const struct entry *top)
{
    return map_get_flags(&choice->places->received, path_key(top->name)) &&
           (*top->name == '/' || top->note.role == FILE_INPUT);
}

static void consider_top(struct choice *choice, const struct entry *top, struct rd *offer)
{
    const size_t length = choice->wish.length;
    const bool is_shadowed = *top->name == '/' && choose_shadow(choice, top, *offer);
    const char *root = is_shadowed ? choice->places->shadow : "";
    consider_entry(choice, top, root);
    for (struct entry entry; read_below(choice->scratch, offer, top, &entry);)
        consider_entry(choice, &entry, root);
    if (choice->job || choice->wish.length == length)
        return;
    set_add(&choice->places->received, path_key(top->name));
    if (choice->is_renewal && (*top->name != '/' || (is_shadowed && !S_ISDIR(top->note.mode))))
        choice->outdates = true;
}

static enum outside_occasion take_occasion(struct rd *offer)
{
    struct rd rest = *offer;
    struct record first;
    if (!record_next(&rest, &first) || first.type != RECORD_RECALL)
        return OUTSIDE_FIRST;
    *offer = rest;
    return first.number == OUTSIDE_RENEWAL ? OUTSIDE_RENEWAL : OUTSIDE_TAKEOVER;
}

static void count_awaited(struct outside_places *places, uint64_t job, unsigned count)
{
    if (count > 0)
        need_memory(map_put_flags(&places->awaited, job, count) == 0);
    else
        map_remove(&places->awaited, job);
}

bool outside_places_take(struct outside_places *places, struct scratch *scratch,
                         const struct record *record, struct strbuf *batch)
{
    struct choice choice = {.places = places, .scratch = scratch, .job = record->number};
    const unsigned open_count = map_get_flags(&places->awaited, choice.job);
    struct rd offer = record->body;
    if (rd_left(&offer) == 0) {
        count_awaited(places, choice.job, MAX_OF(open_count, 1) - 1);
        return false;
    }
    const enum outside_occasion occasion = take_occasion(&offer);
    const bool is_needless = occasion == OUTSIDE_TAKEOVER && places->has_chosen;
    choice.is_renewal = occasion == OUTSIDE_RENEWAL;
    places->has_chosen |= !choice.job;
    for (struct entry top; !is_needless && read_entry(scratch, &offer, &top);) {
        if (choice.is_renewal && !can_renew(&choice, &top))
            skip_top(&choice, &top, &offer);
        else
            consider_top(&choice, &top, &offer);
    }
    if (choice.wish.length > 0)
        count_awaited(places, choice.job, open_count + 1);
    record_put(batch, RECORD_OUTSIDE, choice.job, choice.wish.text, choice.wish.length);
    strbuf_fini(&choice.wish);
    return choice.outdates;
}

/* ---- jobs ---- */

bool outside_places_await(const struct outside_places *places, uint64_t job)
{
    return map_get_flags(&places->awaited, 0) || map_get_flags(&places->awaited, job);
}

void outside_places_list_mounts(const struct outside_places *places, uint64_t job,
                                struct strbuf *paths)
{
    const struct strbuf *common = map_get(&places->mounts, 0), *own = map_get(&places->mounts, job);
    if (common)
        text_append(paths, common);
    if (own && job)
        text_append(paths, own);
}

bool outside_places_have_mounts(const struct outside_places *places, uint64_t job)
{
    return map_get(&places->mounts, 0) || map_get(&places->mounts, job);
}

/* A file that has vanished on the user's computer has not come. */
static int mount_shadow(const char *shadow, const struct strbuf *paths, bool joins,
                        struct strbuf *error)
{
    char source[PATH_BYTES];
    WORDS_EACH(path, paths) {
        const struct private_mount wish = {.folder = path_format(source, "%s%s", shadow, path),
                                           .paths = (const char *const[]){path, nullptr},
                                           .joins = joins,
                                           .is_read_only = true};
        if (file_mode(source) && private_mount_make(&wish, error) < 0)
            return -1;
    }
    return 0;
}

int outside_places_enter(const struct outside_places *places, uint64_t job, struct strbuf *error)
{
    struct strbuf paths = {};
    outside_places_list_mounts(places, job, &paths);
    const int status = mount_shadow(places->shadow, &paths, false, error);
    strbuf_fini(&paths);
    return status;
}

void outside_places_release(struct outside_places *places, uint64_t job)
{
    struct strbuf *paths = map_remove(&places->mounts, job);
    if (paths)
        strbuf_fini(paths);
    mem_free(paths);
}

void outside_places_begin_anew(struct outside_places *places)
{
    if (map_get_flags(&places->awaited, 0))
        places->has_chosen = false;
    map_fini(&places->awaited);
}

/* ---- tasks ---- */

static bool locate_note(uint64_t key, char path[PATH_BYTES])
{
    char machines[PATH_BYTES];
    return machines_folder(machines) && *path_format(path, "%s/.shadow-%016" PRIx64, machines, key);
}

/* The note is a word list: the shadow, and then the paths. */
void outside_places_publish(struct outside_places *places, uint64_t key, struct strbuf *error)
{
    struct strbuf words = {};
    if (!outside_places_have_mounts(places, 0))
        return;
    words_add(&words, places->shadow);
    outside_places_list_mounts(places, 0, &words);
    if (!locate_note(key, places->note) ||
        file_replace(places->note, words.text, words.length, 0) < 0)
        fail_to_write(error, places->note);
    strbuf_fini(&words);
}

void outside_places_withdraw(struct outside_places *places)
{
    if (*places->note)
        unlink(places->note);
}

int outside_places_join(uint64_t key, struct strbuf *error)
{
    char note[PATH_BYTES], shadow[PATH_BYTES], here[PATH_BYTES] = "/";
    struct strbuf words = {};
    if (!locate_note(key, note) || file_read(note, SIZE_MAX, &words) != 0)
        return 0;
    str_copy(shadow, sizeof(shadow), strbuf_text(&words));
    text_drop(&words, strlen(shadow) + 1);
    (void)!getcwd(here, sizeof(here));
    const int status = mount_shadow(shadow, &words, true, error);
    (void)!chdir(here);
    strbuf_fini(&words);
    return status;
}
