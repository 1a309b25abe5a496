/* SPDX-License-Identifier: BSD-3-Clause */
/* Fills the trees of the slots from the mirror. */
#include "run/files/folder_copy.h"

#include "base/mem.h"
#include "base/program.h"
#include "os/clock.h"
#include "run/mirror/spares.h"
#include "system/file.h"
#include "system/open_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum { LINKS_MAX = 8, BLOCK_BYTES = 4096, INODE_BYTES = 512, NAME_BYTES = 64 };
/* A step of folder_copy_prepare() takes some milliseconds. Each entry counts as some bytes. */
enum { STEP_BYTES = 8 << 20, ENTRY_COST_BYTES = 16 << 10 };

/* ---- the inventory ---- */

static const char *cached_path(const struct folder_copy *copy, const struct inventory_entry *entry,
                               char path[PATH_BYTES])
{
    return mirror_path(&copy->download.shared.mirror, entry, path);
}

void folder_copy_take(struct folder_copy *copy, struct scratch *scratch, struct strbuf inventory)
{
    strbuf_fini(&copy->inventory);
    strbuf_fini(&copy->closed);
    map_fini(&copy->missing);
    map_fini(&copy->entries);
    copy->inventory = inventory;
    copy->scratch = scratch;
    need_memory(inventory_index(&inventory, &copy->entries) == 0);
    copy->edition++;
    kept_links_fini(&copy->kept_links);
    copy->kept_links = (struct kept_links){.mirror = &copy->download.shared.mirror,
                                           .inventory = &copy->inventory,
                                           .index = &copy->entries,
                                           .read_only = &copy->read_only};
    INVENTORY_EACH(entry, &inventory) {
        if (entry.kind == INVENTORY_FOLDER && mode_is_closed(S_IFDIR | (mode_t)entry.permissions))
            words_add(&copy->closed, entry.name);
        if (entry.kind == INVENTORY_FILE)
            scratch_age_decoy(scratch, entry.mtime_ns);
    }
}

/* The room that |entry| takes in each further tree. */
static uint64_t room_of_entry(const struct folder_copy *copy, const struct inventory_entry *entry)
{
    if (read_only_has(&copy->read_only, entry))
        return NAME_BYTES;
    if (entry->kind == INVENTORY_FILE && copy->sharing & SHARES_BLOCKS)
        return INODE_BYTES;
    return (entry->size_bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

uint64_t folder_copy_count_room(struct folder_copy *copy)
{
    struct statvfs disk;
    uint64_t bytes = BLOCK_BYTES, inodes = 1, once_bytes = 0;
    if (!copy->room_bytes && statvfs(copy->scratch->path, &disk) == 0) {
        copy->room_bytes = disk.f_blocks ? (uint64_t)disk.f_bavail * disk.f_frsize / 2 : UINT64_MAX;
        copy->room_files = disk.f_files ? disk.f_favail / 2 : UINT64_MAX;
        copy->sharing = tree_try_sharing(copy->scratch->cache, copy->scratch->path);
    }
    INVENTORY_EACH(entry, &copy->inventory) {
        bytes += room_of_entry(copy, &entry);
        if (!read_only_has(&copy->read_only, &entry))
            inodes++;
        else if (!copy->sharing)
            once_bytes += entry.size_bytes;
    }
    const uint64_t room_bytes = copy->room_bytes - MIN_OF(once_bytes / 2, copy->room_bytes);
    return MAX_OF(MIN_OF(room_bytes / bytes, copy->room_files / inodes), 1);
}

bool folder_copy_find(const struct folder_copy *copy, const char *name,
                      struct inventory_entry *entry)
{
    return inventory_find(&copy->inventory, &copy->entries, name, entry);
}

/* Appends |name| to |real|, which is "." or begins with "./". */
static void follow_name(const struct folder_copy *copy, const char *name, struct strbuf *real,
                        unsigned links_left)
{
    struct inventory_entry entry;
    for (size_t length; *(name += strspn(name, "/")); name += length) {
        const size_t start = real->length;
        const bool is_in_copy = start > 1 && folder_copy_find(copy, real->text + 2, &entry);
        length = strcspn(name, "/");
        text_addf(real, "/%.*s", (int)length, name);
        if (str_equal(real->text + start, "/.")) {
            text_cut(real, start);
        } else if (is_in_copy && str_equal(real->text + start, "/..")) {
            text_cut(real, start - strlen(program_last_name(entry.name)) - 1);
        } else if (links_left > 0 && folder_copy_find(copy, real->text + 2, &entry) &&
                   entry.kind == INVENTORY_LINK) {
            text_cut(real, start);
            follow_name(copy, entry.target, real, links_left - 1);
        }
    }
}

char *folder_copy_resolve(const struct folder_copy *copy, const char *name, char path[PATH_BYTES])
{
    struct strbuf real = {0};
    text_addf(&real, ".");
    follow_name(copy, name, &real, LINKS_MAX);
    str_copy(path, PATH_BYTES, real.text);
    strbuf_fini(&real);
    return path;
}

bool folder_copy_has_file(const struct folder_copy *copy, const char *name)
{
    char real[PATH_BYTES];
    struct inventory_entry entry;
    return folder_copy_resolve(copy, name, real)[1] && folder_copy_find(copy, real + 2, &entry);
}

/* It gets the present time, so that no cleaner takes it before the decoy. */
bool folder_copy_put_program(const struct folder_copy *copy, const char *path, const char *name,
                             struct strbuf *problem)
{
    char real[PATH_BYTES];
    struct stat status;
    unlink(folder_copy_resolve(copy, name, real));
    if (make_parents(real) < 0 || stat(path, &status) < 0 ||
        file_copy(path, real, status.st_mode | S_IXUSR, clock_wall_us() * NS_PER_US) < 0)
        fail_to_write(problem, name);
    return access(real, X_OK) == 0;
}

/* ---- the trees ---- */

static const char *place_of(const struct folder_copy *copy, const struct slot_tree *tree,
                            const char *name, char place[PATH_BYTES])
{
    char path[PATH_BYTES];
    return outward_links_locate(&tree->links,
                                path_format(path, "%s/%s", copy->scratch->folder, name), place);
}

/* Writes the |path| of the entry |name| in the tree, and returns its name there. */
static const char *locate_entry(const struct folder_copy *copy, const struct slot_tree *tree,
                                const char *name, char path[PATH_BYTES])
{
    const struct strbuf *top = &tree->baseline.top;
    char place[PATH_BYTES];
    place_of(copy, tree, name, place);
    return path_format(path, "%s%s", top->text, outward_links_follow(&tree->links, place)) +
           top->length;
}

/* A file that has changed on its way is not as the inventory says, so each tree gets a copy. */
static bool is_shared(const struct folder_copy *copy, const struct inventory_entry *entry)
{
    return read_only_has(&copy->read_only, entry) && !map_get_flags(&copy->missing, entry->end);
}

/* For trees on another file system than the mirror: only the first gets a copy of the file. */
static bool link_to_other_tree(const struct folder_copy *copy, const struct inventory_entry *entry,
                               const char *path)
{
    char source[PATH_BYTES];
    struct stat status;
    MAP_EACH(const struct slot_tree, other, &copy->trees) {
        if (other->edition != copy->edition)
            continue;
        const struct known *known = baseline_find(&other->baseline,
                                                  locate_entry(copy, other, entry->name, source));
        if (known && known->is_read_only && lstat(source, &status) == 0 &&
            baseline_is_unchanged(known, source, &status))
            return link(source, path) == 0;
    }
    return false;
}

static bool link_shared(const struct folder_copy *copy, const struct inventory_entry *entry,
                        const char *source, const char *path)
{
    if (!read_only_restore(entry, source))
        text_fail(copy->scratch->problem,
                  "a program has written its read-only file %s; the next run sends that again",
                  entry->name);
    return link(source, path) == 0 || link_to_other_tree(copy, entry, path);
}

static const char *spares_of(const struct slot_tree *tree, char set[PATH_BYTES])
{
    return path_format(set, "%s.spares", tree->baseline.top.text);
}

/* A program that the daemon has brought is in tree 0, and takes the place of the cached file.
 * Returns as file_copy_part(). */
static int place_file(struct folder_copy *copy, const struct slot_tree *tree,
                      const struct inventory_entry *entry, const char *path,
                      struct copy_progress *progress)
{
    char common[PATH_BYTES], source[PATH_BYTES];
    mode_t mode = (mode_t)entry->permissions;
    path_format(source, "%s%s/%s", scratch_tree(copy->scratch, 0, common), copy->scratch->folder,
                entry->name);
    if (access(source, F_OK) == 0)
        return file_copy(source, path, mode, entry->mtime_ns);
    cached_path(copy, entry, source);
    if (is_shared(copy, entry)) {
        if (progress->done_bytes == 0 && link_shared(copy, entry, source, path))
            return 0;
        mode = read_only_mode(entry);
    } else if (tree->has_spares && progress->done_bytes == 0 &&
               !map_get_flags(&copy->missing, entry->end) &&
               spares_use_file(spares_of(tree, common), path + tree->baseline.top.length, entry,
                               path)) {
        return 0;
    }
    return file_copy_part(source, path, mode, entry->mtime_ns, progress);
}

/* False unless |path| has become a further name of an earlier entry. */
static bool place_hard_link(const struct folder_copy *copy, const struct slot_tree *tree,
                            const struct inventory_entry *entry, const char *path)
{
    char source[PATH_BYTES];
    if (!*entry->target || inventory_followed(entry, NULL))
        return false;
    struct known *first = baseline_find(&tree->baseline,
                                        locate_entry(copy, tree, entry->target, source));
    if (!first || linkat(AT_FDCWD, source, AT_FDCWD, path, 0) < 0)
        return false;
    first->is_linked = true;
    return true;
}

static int place_link(const struct folder_copy *copy, const struct baseline *baseline,
                      const struct inventory_entry *entry, const char *path)
{
    char target[PATH_BYTES];
    const char *name = entry->target;
    if (!(entry->permissions & INVENTORY_ABSOLUTE))
        return file_make_link(name, path, entry->mtime_ns);
    while (str_has_prefix(name, "../"))
        name += strlen("../");
    path_format(target, "%s%s/%s", baseline->top.text, copy->scratch->folder, name);
    return file_make_link(target + (copy->scratch->same_names ? baseline->top.length : 0), path,
                          entry->mtime_ns);
}

/* FAT and some file servers refuse the mode. */
static int place_folder(const struct inventory_entry *entry, const char *path)
{
    if (mkdir(path, S_IRWXU) < 0)
        return -1;
    chmod(path, (mode_t)entry->permissions | S_IRWXU);
    return 0;
}

/* Gives the closed folders their modes and |more|. They are open only between two jobs. */
static void set_closed_modes(const struct folder_copy *copy, const struct slot_tree *tree,
                             mode_t more)
{
    char path[PATH_BYTES];
    struct inventory_entry entry;
    WORDS_EACH(name, &copy->closed) {
        struct known *known = baseline_find(&tree->baseline, locate_entry(copy, tree, name, path));
        if (known && folder_copy_find(copy, name, &entry) && S_ISDIR(file_mode(path)) &&
            chmod(path, (mode_t)entry.permissions | more) == 0)
            known->mode = file_mode(path);
    }
}

static void note_entry(const struct folder_copy *copy, struct baseline *baseline,
                       const struct inventory_entry *entry, const char *path,
                       const struct stat *status)
{
    const bool is_as_listed = entry->kind == INVENTORY_FILE &&
                              !map_get_flags(&copy->missing, entry->end);
    const struct digest digest = is_as_listed ? entry->digest : file_digest(path, status);
    struct known *known = baseline_note(baseline, path + baseline->top.length, status, digest);
    known->mtime_ns = entry->mtime_ns;
    known->is_listed = true;
    if (is_shared(copy, entry)) {
        known->is_read_only = baseline->has_read_only = true;
        known->is_linked = false;
    }
}

static const char *folder_above(const char *place, char folder[PATH_BYTES])
{
    return path_format(folder, "%.*s", (int)(program_last_name(place) - place - 1), place);
}

/* Makes the link |place|, which leads to the place |target|. */
static void link_places(const struct folder_copy *copy, struct baseline *baseline,
                        const char *place, const char *target, bool is_relative, uint64_t mtime_ns)
{
    char path[PATH_BYTES], text[PATH_BYTES];
    scratch_age_decoy(copy->scratch, mtime_ns);
    if (is_relative && !copy->scratch->same_names)
        path_from(folder_above(place, path), target, text);
    else
        path_format(text, "%s%s", baseline->top.text, target);
    if (file_make_link(text, path_format(path, "%s%s", baseline->top.text, place), mtime_ns) < 0)
        fail_to_write(copy->scratch->problem, path);
    baseline_note_all(baseline, place);
}

static void make_folders_above(struct baseline *baseline, const char *place)
{
    char path[PATH_BYTES];
    for (const char *slash = place; (slash = strchr(slash + 1, '/'));) {
        path_format(path, "%s%.*s", baseline->top.text, (int)(slash - place), place);
        if (mkdir(path, 0777) == 0)
            baseline_note_all(baseline, path + baseline->top.length);
    }
}

/* If |entry| is the target of a link, makes that link, and prepares the annex for the target. */
static void place_outward_link(const struct folder_copy *copy, struct slot_tree *tree,
                               const struct inventory_entry *entry)
{
    struct baseline *baseline = &tree->baseline;
    char place[PATH_BYTES], target[PATH_BYTES];
    uint64_t mtime_ns;
    const char *real = inventory_followed(entry, &mtime_ns);
    if (!real)
        return;
    if (!baseline_find(baseline, annex_place(copy->scratch->folder, place))) {
        make_folders_above(baseline, place);
        link_places(copy, baseline, place, copy->scratch->folder, true, mtime_ns);
    }
    make_folders_above(baseline, annex_place(real, target));
    outward_links_add(&tree->links, entry->name, place_of(copy, tree, entry->name, place), target);
    if (!baseline_find(baseline, place))
        link_places(copy, baseline, place, target, inventory_follows_relative(entry), mtime_ns);
}

/* Makes |entry| unless the tree has it. Returns false if it needs a further call. The cache had
 * each listed file when it was checked. */
static bool place_entry(struct folder_copy *copy, struct slot_tree *tree,
                        const struct inventory_entry *entry, struct copy_progress *progress)
{
    struct baseline *baseline = &tree->baseline;
    char path[PATH_BYTES];
    struct stat status;
    int outcome = 0;
    if (!map_get(&copy->entries, path_key(entry->name)))
        return true;
    place_outward_link(copy, tree, entry);
    if (baseline_find(baseline, locate_entry(copy, tree, entry->name, path)))
        return true;
    if (entry->kind == INVENTORY_FOLDER)
        outcome = place_folder(entry, path);
    else if (entry->kind == INVENTORY_LINK)
        outcome = place_link(copy, baseline, entry, path);
    else if (entry->kind == INVENTORY_OUTSIDE)
        outcome = symlink(entry->target + strcspn(entry->target, "/"), path);
    else if (!place_hard_link(copy, tree, entry, path))
        outcome = place_file(copy, tree, entry, path, progress);
    if (outcome == COPY_UNFINISHED)
        return false;
    if (outcome == 0 && lstat(path, &status) == 0)
        note_entry(copy, baseline, entry, path, &status);
    else if (errno == ENOENT)
        copy->scratch->is_damaged = true;
    else
        fail_to_write(copy->scratch->problem, path);
    return true;
}

void folder_copy_place(struct folder_copy *copy, struct slot_tree *tree,
                       const struct inventory_entry *entry)
{
    place_entry(copy, tree, entry, &(struct copy_progress){.allowed_bytes = UINT64_MAX});
}

static void note_common(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    struct slot_tree *tree = context;
    char place[PATH_BYTES];
    if (!baseline_find(&tree->baseline, outward_links_locate(&tree->links, name, place)))
        baseline_note_all(&tree->baseline, place);
}

static void add_common_files(const struct folder_copy *copy, struct slot_tree *tree)
{
    scratch_add_common(copy->scratch, tree->baseline.top.text, "");
    tree_walk(scratch_tree(copy->scratch, 0, (char[PATH_BYTES]){0}), note_common, tree, NULL);
}

static void begin_tree(struct folder_copy *copy, struct slot_tree *tree, uint32_t slot)
{
    char top[PATH_BYTES], folder[PATH_BYTES];
    baseline_fini(&tree->baseline);
    outward_links_fini(&tree->links);
    strbuf_fini(&tree->renewed);
    strbuf_fini(&tree->folders);
    *tree = (struct slot_tree){.mirror = &copy->download.shared.mirror,
                               .begun_edition = copy->edition};
    file_remove_tree(path_format(top, "%s/" SLOT_TREE "%u", scratch_trees(copy->scratch), slot));
    baseline_begin(&tree->baseline, top, &copy->changes);
    tree_make(path_format(folder, "%s%s", top, copy->scratch->folder));
    baseline_note_all(&tree->baseline, "");
    kept_links_take(&copy->kept_links, copy->scratch->path, folder, &tree->baseline);
    file_remove_tree(spares_of(tree, folder));
    tree->has_spares = copy->keeps_spares &&
                       spares_take_set(tree->mirror, copy->scratch->parent, folder);
}

bool folder_copy_prepare(struct folder_copy *copy, uint32_t slot)
{
    struct slot_tree *tree = entry_make(&copy->trees, slot, sizeof(*tree));
    struct copy_progress *progress = &tree->progress;
    if (tree->edition == copy->edition)
        return true;
    if (tree->begun_edition != copy->edition)
        begin_tree(copy, tree, slot);
    progress->allowed_bytes = STEP_BYTES;
    for (struct inventory_entry entry = {.end = tree->placed_end};
         inventory_next(&copy->inventory, &entry); tree->placed_end = entry.end) {
        if (progress->allowed_bytes < ENTRY_COST_BYTES)
            return false;
        progress->allowed_bytes -= ENTRY_COST_BYTES;
        if (!place_entry(copy, tree, &entry, progress))
            return false;
    }
    add_common_files(copy, tree);
    tree->edition = copy->edition;
    tree->begun_edition = 0;
    if (tree->has_spares)
        file_remove_tree(spares_of(tree, (char[PATH_BYTES]){0}));
    else if (!(copy->sharing & SHARES_BLOCKS))
        copy->untold_copies++;
    tree->has_spares = false;
    return true;
}

/* ---- after the last job ---- */

struct gathering {
    const struct slot_tree *tree;
    char set[PATH_BYTES];
    char common[PATH_BYTES]; /* tree 0, whose files may stand in for the listed ones */
};

/* A job may have left a process that still writes. */
static void gather_file(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    const struct gathering *gathering = context;
    const struct known *known = baseline_find(&gathering->tree->baseline, name);
    if (mode_is_closed(status->st_mode))
        chmod(path, S_IRWXU);
    if (S_ISREG(status->st_mode) && status->st_nlink == 1 && known && known->is_listed &&
        !known->is_read_only && digest_is_known(known->digest) &&
        !file_exists_in(gathering->common, name) && !open_file_is_written(path) &&
        baseline_is_unchanged(known, path, status))
        spares_add_file(gathering->set, name, known->digest, path);
}

/* It follows no link, since a job may have moved a part of its tree to a place of its own. */
static void keep_spares(struct folder_copy *copy)
{
    const struct mirror *mirror = &copy->download.shared.mirror;
    spares_prune(mirror, copy->scratch->parent, &copy->inventory);
    uint64_t bytes = 0;
    INVENTORY_EACH(entry, &copy->inventory)
        bytes += room_of_entry(copy, &entry);
    if (bytes < SPARES_BYTES_MIN)
        return;
    MAP_EACH(const struct slot_tree, tree, &copy->trees) {
        struct gathering gathering = {.tree = tree};
        scratch_tree(copy->scratch, 0, gathering.common);
        mkdir(spares_of(tree, gathering.set), S_IRWXU);
        walk_tree(&(struct walk){.visit = gather_file, .context = &gathering},
                  tree->baseline.top.text);
        spares_keep_set(mirror, copy->scratch->parent, gathering.set);
    }
}

void folder_copy_keep(struct folder_copy *copy)
{
    char folder[PATH_BYTES];
    const struct scratch *scratch = copy->scratch;
    if (!scratch)
        return;
    if (copy->keeps_spares && !(copy->sharing & SHARES_BLOCKS))
        keep_spares(copy);
    if (!(copy->sharing & SHARES_INODES) || !kept_links_are_many(&copy->kept_links))
        return;
    MAP_EACH(const struct slot_tree, tree, &copy->trees)
        kept_links_keep(&copy->kept_links,
                        path_format(folder, "%s%s", tree->baseline.top.text, scratch->folder));
}

/* ---- between two jobs ---- */

/* Makes the entry |name| of the tree anew, with all below it. */
static void restore_part(struct folder_copy *copy, struct slot_tree *tree, const char *name)
{
    struct baseline *baseline = &tree->baseline;
    const char *folder = copy->scratch->folder;
    char path[PATH_BYTES];
    struct inventory_entry entry = {0};
    baseline_remove(baseline, name);
    if (path_lies_in(folder, name)) {
        path_format(path, "%s%s", baseline->top.text, folder);
        tree_make(path);
        baseline_note_all(baseline, name);
        while (inventory_next(&copy->inventory, &entry))
            folder_copy_place(copy, tree, &entry);
    } else if (path_lies_in(name, folder) &&
               folder_copy_find(copy, name + strlen(folder) + 1, &entry)) {
        const char *first = entry.name;
        do
            folder_copy_place(copy, tree, &entry);
        while (inventory_next(&copy->inventory, &entry) && path_lies_in(entry.name, first));
    }
    scratch_add_common(copy->scratch, baseline->top.text, name);
    baseline_note_all(baseline, name);
}

/* In the word list |names| a folder comes just before its content. */
static void restore_parts(struct folder_copy *copy, struct slot_tree *tree,
                          const struct strbuf *names)
{
    const char *last = NULL;
    WORDS_EACH(name, names) {
        if (last && path_lies_in(name, last))
            continue;
        restore_part(copy, tree, name);
        last = name;
    }
}

/* Removes those of the |names| that lie outside the folder. True if the tree has had one before. */
static bool clear_outside(const char *folder, struct baseline *baseline, const struct strbuf *names)
{
    const size_t known_count = baseline->known.count;
    const char *last = NULL;
    WORDS_EACH(name, names)
        if (!path_lies_in(name, folder) && !path_lies_in(folder, name) &&
            !(last && path_lies_in(name, last)))
            baseline_remove(baseline, last = name);
    return baseline->known.count < known_count;
}

/* Undoes the last job. No name tells the entries behind a link, or the other names of a file. So if
 * the job has changed such a file, all entries are looked for. */
static void restore_tree(struct folder_copy *copy, struct slot_tree *tree)
{
    struct baseline *baseline = &tree->baseline;
    const struct strbuf *changes[] = {&tree->folders, &baseline->written, &baseline->removed,
                                      &tree->renewed, &baseline->staying};
    const size_t count = ARRAY_LEN(changes) - (tree->has_succeeded ? 1 : 0);
    bool has_gaps = false;
    set_closed_modes(copy, tree, S_IRWXU);
    for (size_t i = 0; i < count; i++)
        has_gaps |= clear_outside(copy->scratch->folder, baseline, changes[i]);
    for (size_t i = 0; i < count; i++)
        restore_parts(copy, tree, changes[i]);
    if (!has_gaps && !baseline->has_lost_link)
        return;
    if (baseline->has_lost_link)
        baseline_remove_linked(baseline);
    INVENTORY_EACH(entry, &copy->inventory)
        folder_copy_place(copy, tree, &entry);
    add_common_files(copy, tree);
}

/* ---- the files that were sent with a job ---- */

struct renewal {
    struct folder_copy *copy;
    struct slot_tree *tree;
    uint64_t job;
};

/* Writes the |place| of the user's absolute |path|. False if the job is to use the host's own. */
static bool find_in_tree(const struct renewal *renewal, const char *path, char place[PATH_BYTES])
{
    struct scratch *scratch = renewal->copy->scratch;
    char top[PATH_BYTES], sent[PATH_BYTES];
    WORDS_EACH(folder, renewal->copy->folders) {
        if (*folder == '/' && path_lies_in(path, folder)) {
            path_format(place, "%s%s", scratch->folder, path + strlen(folder));
            return true;
        }
    }
    str_copy(place, PATH_BYTES, path);
    path_format(sent, "%s%s", scratch_tree(scratch, renewal->job, top), path);
    return !path_lies_in(scratch->folder, path) &&
           (baseline_find(&renewal->tree->baseline, path) || file_mode(sent));
}

/* As file_copy_entry(), but hard links stay, and an absolute link leads into the tree. */
static int copy_renewed(const struct renewal *renewal, const char *source,
                        const struct stat *status, const char *path)
{
    char target[PATH_BYTES] = "", place[PATH_BYTES];
    if (S_ISLNK(status->st_mode) && readlink(source, target, sizeof(target) - 1) > 0 &&
        *target == '/' && !renewal->copy->scratch->same_names &&
        find_in_tree(renewal, target, place))
        return file_make_link(path_format(target, "%s%s", renewal->tree->baseline.top.text, place),
                              path, file_mtime_ns(status));
    if (S_ISREG(status->st_mode) && status->st_nlink > 1)
        return linkat(AT_FDCWD, source, AT_FDCWD, path, 0);
    return file_copy_entry(source, status, path);
}

/* False unless |source| is a link whose target is in the annex, and |place| now leads there. */
static bool renew_outward_link(const struct renewal *renewal, const char *source,
                               const struct stat *status, const char *place)
{
    struct scratch *scratch = renewal->copy->scratch;
    char text[PATH_BYTES] = "", path[PATH_BYTES], real[PATH_BYTES], target[PATH_BYTES];
    const char *rest;
    if (!S_ISLNK(status->st_mode) || readlink(source, text, sizeof(text) - 1) <= 0)
        return false;
    path_reached(folder_above(annex_users_path(place), path), text, real);
    if (path_lies_in(scratch->folder, real))
        return false;
    annex_place(real, target);
    if (!outward_links_find(&renewal->tree->links, target, &rest) &&
        !file_exists_in(scratch_tree(scratch, renewal->job, path), target + 1))
        return false;
    link_places(renewal->copy, &renewal->tree->baseline, place, target, *text != '/',
                file_mtime_ns(status));
    return true;
}

/* True if the folder |source| only leads to other entries, as the tree's |place| does already. */
static bool is_way(const struct renewal *renewal, const char *source, const char *place)
{
    if (!scratch_folder_mode(renewal->copy->scratch, renewal->job, source))
        place = outward_links_follow(&renewal->tree->links, place);
    const struct known *known = baseline_find(&renewal->tree->baseline, place);
    return known && known->is_folder;
}

/* The run keeps its programs. Behind an INVENTORY_OUTSIDE are the user's own files. */
static void renew_entry(void *context, const char *source, const char *name,
                        const struct stat *status)
{
    const struct renewal *renewal = context;
    struct scratch *scratch = renewal->copy->scratch;
    struct baseline *baseline = &renewal->tree->baseline;
    char path[PATH_BYTES], common[PATH_BYTES], place[PATH_BYTES];
    outward_links_locate(&renewal->tree->links, name, place);
    path_format(path, "%s%s", scratch_tree(scratch, 0, common), name);
    if (S_ISDIR(status->st_mode) ? is_way(renewal, source, place) : file_is_executable(path))
        return;
    if (path_lies_in(name, scratch->folder) &&
        inventory_is_outside(&renewal->copy->inventory, &renewal->copy->entries,
                             name + strlen(scratch->folder) + 1))
        return;
    outward_links_remove(&renewal->tree->links, place);
    baseline_remove(baseline, place);
    words_add(&renewal->tree->renewed, place);
    if (renew_outward_link(renewal, source, status, place))
        return;
    path_format(path, "%s%s", baseline->top.text, place);
    if (!S_ISFIFO(status->st_mode) && copy_renewed(renewal, source, status, path) < 0)
        fail_to_write(scratch->problem, path);
    baseline_note_all(baseline, place);
}

static void renew_mode(void *context, const char *source, const char *name,
                       const struct stat *status)
{
    const struct renewal *renewal = context;
    const struct baseline *baseline = &renewal->tree->baseline;
    const mode_t mode = scratch_folder_mode(renewal->copy->scratch, renewal->job, source);
    char path[PATH_BYTES], place[PATH_BYTES];
    struct known *known = baseline_find(baseline,
                                        outward_links_locate(&renewal->tree->links, name, place));
    if (!mode || !known || !known->is_folder || known->mode == mode)
        return;
    chmod(path_format(path, "%s%s", baseline->top.text, place), mode & 07777);
    known->mode = file_mode(path);
    words_add(&renewal->tree->folders, place);
}

struct slot_tree *folder_copy_furnish(struct folder_copy *copy, uint32_t slot, uint64_t job)
{
    struct slot_tree *tree = entry_make(&copy->trees, slot, sizeof(*tree));
    struct baseline *baseline = &tree->baseline;
    char path[PATH_BYTES];
    while (!folder_copy_prepare(copy, slot))
        continue;
    restore_tree(copy, tree);
    baseline->has_lost_link = false;
    tree->has_succeeded = false;
    strbuf_fini(&tree->renewed);
    strbuf_fini(&tree->folders);
    struct renewal renewal = {copy, tree, job};
    tree_walk(scratch_tree(copy->scratch, job, path), renew_entry, &renewal, NULL);
    set_closed_modes(copy, tree, 0);
    tree_walk(path, renew_mode, &renewal, NULL);
    baseline_settle(baseline);
    return tree;
}

/* Writes and returns the |name| in the inventory of a |place| that is listed. */
static const char *listed_name(const struct folder_copy *copy, const struct slot_tree *tree,
                               const char *place, char name[PATH_BYTES])
{
    const char *rest, *link = outward_links_find(&tree->links, place, &rest);
    return link ? path_format(name, "%s%s", link, rest)
                : path_from(copy->scratch->folder, place, name);
}

void folder_copy_tell_opened(struct folder_copy *copy, const struct slot_tree *tree,
                             struct strbuf *batch)
{
    const struct baseline *baseline = &tree->baseline;
    char name[PATH_BYTES];
    struct strbuf names = {0};
    if ((!changes_read(&copy->changes) || baseline->opened.failed) &&
        set_add(&copy->opened, path_key("")))
        words_add(&names, "");
    WORDS_EACH(path, &baseline->opened) {
        const struct known *known = baseline_find_path(baseline, path);
        if (known && !known->is_folder && known->is_listed &&
            set_add(&copy->opened, path_key(listed_name(copy, tree, known->name, name))))
            words_add(&names, name);
    }
    if (names.length > 0 || copy->untold_copies > 0)
        record_put(batch, RECORD_OPENED, copy->untold_copies, names.text, names.length);
    copy->untold_copies = 0;
    strbuf_fini(&names);
}
