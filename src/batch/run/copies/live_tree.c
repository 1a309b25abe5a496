/* SPDX-License-Identifier: BSD-3-Clause */
/* Each look searches the whole tree: its writers may be on other computers, or keep files
 * mapped. */
#include "run/copies/live_tree.h"

#include "base/folder_service.h"
#include "base/program.h"
#include "os/clock.h"
#include "os/ignore.h"
#include "os/revalidate.h"
#include "run/files/intake.h"
#include "run/protocol/copy_records.h"
#include "run/storing/writers_rule.h"
#include "system/clock.h"
#include "system/filesystem.h"
#include "system/open_file.h"

#include <stdio.h>
#include <string.h>

enum { TICK_US = 2 * US_PER_S }; /* at most; a write within one tick may leave a file's times */

/* Writes the |path| of the folder's entry |name|, and returns its name in the baseline. */
static const char *locate(const struct live_tree *tree, const char *name, char path[PATH_BYTES])
{
    const struct strbuf *top = &tree->slot->baseline.top;
    char place[PATH_BYTES];
    outward_links_locate(&tree->slot->links,
                         path_format(path, "%s/%s", tree->place->scratch.folder, name), place);
    return path_format(path, "%s%s", top->text, place) + top->length;
}

/* The same for the content of |entry|, which may lie behind a link. */
static const char *locate_content(const struct live_tree *tree, const struct inventory_entry *entry,
                                  char path[PATH_BYTES])
{
    const struct strbuf *top = &tree->slot->baseline.top;
    const char *real = inventory_followed(entry, NULL);
    char place[PATH_BYTES];
    return real ? path_format(path, "%s%s", top->text, annex_place(real, place)) + top->length
                : locate(tree, entry->name, path);
}

/* |below| is a name of the baseline. */
static void tell_name(const struct live_tree *tree, enum folder_answer code, const char *below)
{
    char name[PATH_BYTES];
    copy_put(tree->place->batch, COPY_NAME, code,
             path_from(tree->place->scratch.folder, annex_users_path(below), name));
}

static bool is_written(const char *path, const struct stat *status)
{
    return S_ISREG(status->st_mode) && open_file_is_written(path);
}

/* ---- changes go back ---- */

/* True if the next write is sure to change the file's times. */
static bool is_settled(const char *path, const struct stat *status)
{
    return file_ctime_ns(status) / NS_PER_US + TICK_US < clock_wall_us() &&
           !is_written(path, status);
}

static void accept_entry(struct baseline *baseline, const char *path, const struct stat *status)
{
    const char *below = path + baseline->top.length;
    struct known *known = baseline_find(baseline, below);
    if (known && known->is_folder && S_ISDIR(status->st_mode)) {
        known->mode = status->st_mode;
        return;
    }
    const bool has_stamp = baseline->has_stamps && is_settled(path, status);
    baseline_forget(baseline, below);
    known = baseline_note(baseline, below, status, file_digest(path, status));
    if (!has_stamp)
        known->state = 0;
}

/* Spares later looks the reading of a file that has come to rest. */
static void settle_entry(void *context, const char *path, const char *below,
                         const struct stat *status)
{
    struct baseline *baseline = context;
    const struct known *known = baseline_find(baseline, below);
    if (known && !known->state && S_ISREG(status->st_mode) && is_settled(path, status) &&
        baseline_is_unchanged(known, path, status))
        accept_entry(baseline, path, status);
}

static void revalidate_entry(void *context, const char *path, const char *below,
                             const struct stat *status)
{
    if (S_ISREG(status->st_mode) || S_ISDIR(status->st_mode))
        revalidate_path(path);
}

static void prepare_look(struct baseline *baseline)
{
    if (filesystem_kind(baseline->top.text) == FILESYSTEM_REMOTE)
        tree_walk(baseline->top.text, revalidate_entry, NULL, NULL);
    else if (baseline->has_stamps)
        tree_walk(baseline->top.text, settle_entry, baseline, NULL);
}

static bool has_only_grown(const struct known *known, const char *path, const struct stat *status)
{
    return known && known->looks && S_ISREG(status->st_mode) && known->mode == status->st_mode &&
           status->st_nlink == 1 && known->size_bytes < (uint64_t)status->st_size &&
           file_begins_with(path, known->size_bytes, known->digest);
}

static bool admit_entry(void *context, const char *path, const struct stat *status,
                        struct file_note *note)
{
    struct live_tree *tree = context;
    struct baseline *baseline = &tree->slot->baseline;
    const struct known *known = baseline_find(baseline, path + baseline->top.length);
    if (tree->recall_flags & RECALL_ONLY_CLOSED && is_written(path, status)) {
        tell_name(tree, FOLDER_OPEN, path + baseline->top.length);
        return false;
    }
    const bool may_conflict = writer_kind_of(writer_of_note(note)) == WRITER_DEPENDS;
    if (tree->recall_flags & RECALL_ENDS && !may_conflict && has_only_grown(known, path, status)) {
        note->start_bytes = known->size_bytes;
        note->start_digest = known->digest;
        if (!known->is_listed && note->uses & USE_APPENDS) /* an earlier call has begun it */
            note->uses &= ~(unsigned)USE_REPLACES;
    }
    note->has_end = true;
    note->end_bytes = (uint64_t)status->st_size;
    note->may_vanish = true;
    note->source = digest_is_known(note->start_digest) ? path_key(path + baseline->top.length) : 0;
    outward_links_remove(&tree->slot->links, path + baseline->top.length);
    accept_entry(baseline, path, status);
    return true;
}

/* A name that has changed its kind is among the removed ones, but is already known anew. */
static void accept_removals(struct slot_tree *slot)
{
    struct baseline *baseline = &slot->baseline;
    WORDS_EACH(name, &baseline->removed) {
        outward_links_remove(&slot->links, name);
        if (!baseline->has_new_kind || !words_have(&baseline->written, name))
            baseline_forget(baseline, name);
    }
}

void live_tree_gather(struct live_tree *tree, unsigned flags, struct sender *sender,
                      struct strbuf *error)
{
    struct workplace *place = tree->place;
    struct baseline *baseline = &tree->slot->baseline;
    struct collection collection = {.setup = &place->setup,
                                    .scratch = &place->scratch,
                                    .slot_tree = tree->slot,
                                    .record = tree->record,
                                    .admits = admit_entry,
                                    .context = tree};
    tree->recall_flags = flags;
    prepare_look(baseline);
    sender_init(&collection.sender);
    collection_gather(&collection, error);
    accept_removals(tree->slot);
    sender_take_over(sender, &collection.sender);
    collection_fini(&collection);
    WORDS_EACH(name, &baseline->staying)
        if (!str_equal(program_last_name(name), IGNORE_PYTHON_CACHE))
            record_put_note(
                place->batch,
                "a task has made %.200s, which stays on that host until the end, like all venvs",
                path_from(place->scratch.folder, name, (char[PATH_BYTES]){0}));
}

void live_tree_send_again(struct live_tree *tree, uint64_t source, struct sender *sender)
{
    struct known *known = map_get(&tree->slot->baseline.known, source);
    char path[PATH_BYTES], name[PATH_BYTES];
    if (!known)
        return;
    if (!(tree->recall_flags & RECALL_CHECKPOINT)) {
        known->state = known->looks = 0;
        return;
    }
    const struct stat status = {.st_mode = known->mode, .st_mtim = timespec_of_ns(known->mtime_ns)};
    sender_add_file(sender, path_format(path, "%s%s", tree->slot->baseline.top.text, known->name),
                    &status, 0,
                    path_from(tree->place->scratch.folder, annex_users_path(known->name), name),
                    (struct file_note){.role = FILE_NEW,
                                       .sent_mtime_ns = known->mtime_ns,
                                       .has_end = true,
                                       .end_bytes = known->size_bytes,
                                       .may_vanish = true});
}

bool live_tree_has_changes(struct live_tree *tree)
{
    struct baseline *baseline = &tree->slot->baseline;
    struct strbuf error = {0};
    prepare_look(baseline);
    baseline_compare(baseline, &error);
    const bool has_failed = error.length > 0;
    strbuf_fini(&error);
    return has_failed || baseline->written.length + baseline->removed.length > 0;
}

/* ---- the folder comes ---- */

/* True if the tree needs nothing for |entry|, or must not get it. */
static bool is_served(const struct live_tree *tree, const struct inventory_entry *entry)
{
    char path[PATH_BYTES];
    const struct known *known = baseline_find(&tree->slot->baseline,
                                              locate_content(tree, entry, path));
    if (map_get_flags(&tree->spared, path_key(entry->name)))
        return true;
    if (entry->kind == INVENTORY_FOLDER)
        return S_ISDIR(file_mode(path));
    if (!known || entry->kind != INVENTORY_FILE)
        return false;
    const uint64_t permissions = known->is_read_only ? read_only_mode(entry) : entry->permissions;
    return digest_equal(known->digest, entry->digest) && known->mtime_ns == entry->mtime_ns &&
           (known->mode & 0777) == permissions;
}

static bool has_version(void *context, const struct inventory_entry *entry)
{
    const struct live_tree *tree = context;
    return tree->slot && is_served(tree, entry);
}

/* The mirror lacks the files that tasks have written. */
static bool find_base(void *context, const struct inventory_entry *entry, char path[PATH_BYTES])
{
    const struct live_tree *tree = context;
    return tree->slot && baseline_find(&tree->slot->baseline, locate_content(tree, entry, path)) &&
           S_ISREG(file_mode(path));
}

void live_tree_take_folder(struct live_tree *tree, const struct record *record)
{
    struct workplace *place = tree->place;
    place->copy.folders = &place->folders;
    place->copy.download.is_served = has_version;
    place->copy.download.find_base = find_base;
    place->copy.download.context = tree;
    intake_take(&place->copy, &place->scratch, record, place->batch);
}

static bool remove_entry(const struct live_tree *tree, const char *path);

static void empty_folder(const struct live_tree *tree, struct known *folder, const char *path)
{
    char inner[PATH_BYTES];
    chmod(path, (folder->mode & 07777) | S_IRWXU);
    file_remove_tree(path_format(inner, "%s/" IGNORE_PYTHON_CACHE, path));
    LIST_EACH_ENTRY(struct known, child, &folder->children, link)
        remove_entry(tree, path_format(inner, "%s%s", tree->slot->baseline.top.text, child->name));
    chmod(path, folder->mode & 07777);
}

/* Removes |path| and all below it, and names what a task works on. Returns true if it has gone. */
static bool remove_entry(const struct live_tree *tree, const char *path)
{
    struct baseline *baseline = &tree->slot->baseline;
    const char *below = path + baseline->top.length;
    struct known *known = baseline_find(baseline, below);
    struct stat status;
    if (!known || lstat(path, &status) < 0)
        return false;
    const bool is_idle = baseline_is_unchanged(known, path, &status) &&
                         !(S_ISREG(status.st_mode) && open_file_is_used(path));
    if (is_idle && known->is_folder)
        empty_folder(tree, known, path);
    if (!is_idle || remove(path) < 0) {
        tell_name(tree, FOLDER_OPEN, below);
        return false;
    }
    baseline_forget(baseline, below);
    outward_links_remove(&tree->slot->links, below);
    return true;
}

/* False also if a task has just removed that name, or its folder. */
static bool is_free(const struct baseline *baseline, const char *path)
{
    char folder[PATH_BYTES];
    path_format(folder, "%.*s", (int)(program_last_name(path) - path - 1), path);
    return !baseline_find(baseline, path + baseline->top.length) && !file_mode(path) &&
           baseline_find(baseline, folder + baseline->top.length) && S_ISDIR(file_mode(folder));
}

static void update_entry(const struct live_tree *tree, const struct inventory_entry *entry)
{
    const struct baseline *baseline = &tree->slot->baseline;
    const char *real = inventory_followed(entry, NULL);
    char path[PATH_BYTES];
    const char *below = locate(tree, entry->name, path);
    const char *target = outward_links_follow(&tree->slot->links, below);
    const bool has_link = real && str_equal(annex_users_path(target), real);
    if ((!real && is_served(tree, entry)) ||
        !(has_link || is_free(baseline, path) || remove_entry(tree, path)))
        return;
    below = locate_content(tree, entry, path);
    if (real && !is_served(tree, entry))
        remove_entry(tree, path);
    if (baseline_find(baseline, below) || !file_mode(path))
        folder_copy_place(&tree->place->copy, tree->slot, entry);
}

static void set_folder_modes(const struct live_tree *tree, mode_t more)
{
    char path[PATH_BYTES];
    INVENTORY_EACH(entry, &tree->place->copy.inventory) {
        struct known *known = baseline_find(&tree->slot->baseline,
                                            locate_content(tree, &entry, path));
        if (entry.kind == INVENTORY_FOLDER && known && known->is_folder &&
            known->mode == file_mode(path) && chmod(path, (mode_t)entry.permissions | more) == 0)
            known->mode = file_mode(path);
    }
}

/* The copy has the user's files again, so it no longer matters how they were used before. */
static void restart_uses(const struct live_tree *tree)
{
    char path[PATH_BYTES];
    struct stat status;
    const struct open_entry *entry = nullptr;
    while (tree->record && (entry = open_record_next(tree->record, entry))) {
        const char *name = open_entry_name(tree->record, entry);
        if (*name != '/' && entry->flags &&
            lstat(path_format(path, "%s/%s", tree->path, name), &status) == 0 &&
            S_ISREG(status.st_mode) && !open_file_is_used(path) &&
            !map_get_flags(&tree->spared, path_key(name)))
            open_entry_restart((struct open_entry *)entry);
    }
}

static void update_tree(struct live_tree *tree)
{
    struct folder_copy *copy = &tree->place->copy;
    char path[PATH_BYTES];
    set_folder_modes(tree, S_IRWXU);
    WORDS_EACH(name, &tree->gone) {
        locate(tree, name, path);
        remove_entry(tree, path);
    }
    INVENTORY_EACH(entry, &copy->inventory)
        update_entry(tree, &entry);
    set_folder_modes(tree, 0);
    restart_uses(tree);
}

/* Slot 0 gives the path FOLDER_COPY_TOP. Job 1 was sent no files of its own. */
void live_tree_furnish(struct live_tree *tree)
{
    struct workplace *place = tree->place;
    if (tree->slot) {
        update_tree(tree);
    } else {
        place->copy.changes.fd = -1;
        tree->slot = folder_copy_furnish(&place->copy, 0, 1);
        path_format(tree->path, "%s%s", tree->slot->baseline.top.text, place->scratch.folder);
    }
    strbuf_fini(&tree->gone);
    map_fini(&tree->spared);
}
