/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the names and patterns of --return, and the changes of a tree, into files to send. */
#include "run/files/collect.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/program.h"
#include "os/clock.h"
#include "os/ignore.h"
#include "run/util/same_path.h"
#include "run/util/tree.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CLOCK_SLACK_S = 2 }; /* some file systems round their times */

enum { RETURNED = 1, RETURNED_FOR_ALL = 2 };

static const char wildcards[] = "*?[";

/* One name or match of --return, on its way through tree_walk(). */
struct origin {
    struct collection *collection;
    const char *name; /* for the controller */
    enum file_role role;
    bool is_common; /* other jobs have the same name */
    bool is_in_place;
    const char *place; /* below the job's tree; NULL = outside */
};

const struct baseline *collection_tree(const struct collection *collection)
{
    return collection->slot_tree ? &collection->slot_tree->baseline : &collection->job_tree;
}

static void escape_wildcards(struct strbuf *text, const char *bytes, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (bytes[i] && strchr("*?[]\\", bytes[i]))
            text_add(text, "\\", 1);
        text_add(text, bytes + i, 1);
    }
}

/* Appends the path of |name| as the job sees it. Returns where |name| begins in it. */
static size_t locate_name(const struct collection *collection, const char *name,
                          struct strbuf *path)
{
    if (*name != '/' && collection->folder.length > 0)
        text_addf(path, "%s/", collection->folder.text);
    const size_t start = path->length;
    text_addf(path, "%s", name);
    return start;
}

/* ---- before the job ---- */

/* Makes the folders that lead to a name of --return, as far as they have no wildcards. */
static void make_folders_for(const struct collection *collection, const char *pattern,
                             const char *value)
{
    struct strbuf plain = {0}, name = {0}, path = {0};
    const char *short_name = path_after_dot(pattern);
    pattern = short_name ? short_name : pattern;
    text_add(&plain, pattern, strcspn(pattern, wildcards));
    while (!pattern[plain.length] && plain.length > 0 && plain.text[plain.length - 1] == '/')
        text_cut(&plain, plain.length - 1);
    template_expand_for(&collection->setup->template, plain.text, collection->job, value, &name);
    same_path_shorten(collection->scratch->same_names, &name);
    locate_name(collection, name.text, &path);
    make_parents(path.text);
    strbuf_fini(&plain);
    strbuf_fini(&name);
    strbuf_fini(&path);
}

/* ---- a file of the job's tree ---- */

/* As outward_links_find(). */
static const char *find_link(const struct collection *collection, const char *place,
                             const char **rest)
{
    return collection->slot_tree ? outward_links_find(&collection->slot_tree->links, place, rest)
                                 : NULL;
}

/* True if |link| still leads to the first |length| bytes of |place|. */
static bool leads_to(const struct collection *collection, const char *link, const char *place,
                     size_t length)
{
    const char *top = collection_tree(collection)->top.text;
    char path[PATH_BYTES];
    struct stat found, target;
    return stat(path_format(path, "%s%s/%s", top, collection->scratch->folder, link), &found) ==
               0 &&
           lstat(path_format(path, "%s%.*s", top, (int)length, place), &target) == 0 &&
           inode_key(&found) == inode_key(&target);
}

/* The job's name for what lies |below| the top of its tree, within |name|; or else the absolute
 * one. */
static const char *name_of(const struct collection *collection, const char *below,
                           char name[PATH_BYTES])
{
    const char *folder = collection->scratch->folder;
    const char *rest, *link = find_link(collection, below, &rest);
    if (link && *rest && leads_to(collection, link, below, (size_t)(rest - below)))
        return path_format(name, "%s%s", link, rest);
    const char *real = annex_users_path(below);
    return link || path_lies_in(real, folder) ? path_from(folder, real, name) : real;
}

/* A link into the job's tree must lead to the user's file, whose path the tree repeats. Writes and
 * returns the |text| for that. The job may know the folders above the scratch folder by other
 * names. */
static const char *read_users_target(const struct collection *collection, const char *path,
                                     char text[PATH_BYTES])
{
    const char *scratch = collection->scratch->path;
    const char *top = collection_tree(collection)->top.text +
                      (program_last_name(scratch) - scratch);
    char target[PATH_BYTES] = "";
    const char *found = readlink(path, target, sizeof(target) - 1) > 0 ? strstr(target, top) : NULL;
    const char *place = found && found[strlen(top)] == '/' ? found + strlen(top) : target;
    return annex_users_target(collection->scratch->folder, place, text);
}

/* Appends the first name by which the user has or gets this file. */
static void find_first_name(struct collection *collection, const struct stat *status,
                            const char *name, struct strbuf *other)
{
    char first[PATH_BYTES];
    const struct known *known = map_get(&collection_tree(collection)->linked, inode_key(status));
    text_addf(other, "%s",
              known ? name_of(collection, known->name, first)
                    : inode_first_name(&collection->first_names, status, name));
}

/* cp and SQLite give their files the mode of the data, which --read-only has changed. The owner
 * gets the permission to write back, except for a file that she has protected herself. */
static mode_t users_mode(const struct baseline *tree, const char *path, mode_t mode)
{
    if (!tree->has_read_only || !S_ISREG(mode) || !path_lies_in(path, tree->top.text))
        return mode;
    const struct known *known = baseline_find(tree, path + tree->top.length);
    return known && !known->is_read_only && known->mode == mode ? mode : mode | S_IWUSR;
}

static void send_from_tree(struct collection *collection, const char *path,
                           const struct stat *status, mode_t mode, const char *name,
                           struct file_note note)
{
    char text[PATH_BYTES];
    if (S_ISLNK(status->st_mode))
        text_addf(&note.target, "%s", read_users_target(collection, path, text));
    if (S_ISREG(status->st_mode) && status->st_nlink > 1)
        find_first_name(collection, status, name, &note.linked);
    if (S_ISREG(status->st_mode) && note.role != FILE_UNCHANGED)
        text_addf(&collection->results, "%s%c%s%c", path, 0, name, 0);
    struct stat sent = *status;
    sent.st_mode = mode;
    sender_add_file(&collection->sender, path, &sent, 0, name, note);
}

/* |known| may be NULL. */
static void note_sent(const struct known *known, struct file_note *note)
{
    note->sent_mtime_ns = known ? known->mtime_ns : 0;
    note->sent_bytes = known ? known->size_bytes : 0;
    note->sent_mode = known && known->is_folder ? known->mode : 0;
}

/* ---- --return ---- */

static struct file_note note_for(const struct origin *origin, const char *path, const char *below,
                                 const struct stat *status)
{
    struct collection *collection = origin->collection;
    struct file_note note = {.role = *below ? FILE_MATCHED : origin->role};
    note.is_common = origin->is_common && note.role == FILE_NAMED;
    note.is_in_place = origin->is_in_place;
    if (!origin->place) {
        note.source = path_key(path);
        note.sent_mtime_ns = scratch_lent_mtime_ns(collection->scratch, path);
        note.uses = note.is_in_place ? 0 : uses_of_outside_file(&collection->uses, path, status);
        const uint64_t *first_bytes = map_get(&collection->scratch->first_sizes, note.source);
        note.sent_bytes = first_bytes && !note.sent_mtime_ns ? *first_bytes : 0;
        return note;
    }
    const struct known *known = map_get(&collection_tree(collection)->known,
                                        hash_text(path_key(origin->place), below));
    note_sent(known, &note);
    note.role = baseline_is_unchanged(known, path, status) ? FILE_UNCHANGED : FILE_NAMED;
    if (note.role == FILE_NAMED)
        note.uses = uses_of_file(&collection->uses, path, status, known);
    return note;
}

/* A hash of |name| that is equal for a/b and ./a//b. */
static uint64_t plain_key(const char *name)
{
    uint64_t key = hash_number(HASH_BEGIN, *name == '/');
    for (size_t length; *(name += strspn(name, "/")); name += length) {
        length = strcspn(name, "/");
        if (length > 1 || *name != '.')
            key = hash_number(hash_bytes(key, name, length), length);
    }
    return key;
}

/* Gives a file to the sender, but only once if two words of --return name it. A pattern that all
 * jobs share skips the files that are older than the job, or that the journal has already. */
static void add_returned(void *context, const char *path, const char *below,
                         const struct stat *status)
{
    const struct origin *origin = context;
    struct collection *collection = origin->collection;
    const struct file_note note = note_for(origin, path, below, status);
    const bool is_old = (uint64_t)status->st_ctime + CLOCK_SLACK_S <
                        collection->start_us / US_PER_S;
    struct strbuf name = {0};
    const bool is_for_all = note.role == FILE_MATCHED && origin->is_common;
    const uint64_t stamp = file_stamp(status);
    if ((is_for_all && (is_old || map_get_flags(&collection->scratch->journaled, stamp))) ||
        (*below && file_receiver_is_draft(below)))
        return;
    text_addf(&name, "%s%s", origin->name, below);
    const bool is_first = set_add(&collection->returned, plain_key(name.text));
    if (is_first && origin->place)
        send_from_tree(collection, path, status,
                       users_mode(collection_tree(collection), path, status->st_mode), name.text,
                       note);
    else if (is_first)
        sender_add_file(&collection->sender, path, status, 0, name.text, note);
    need_memory(map_put_flags(&collection->returned, stamp,
                              is_for_all && note.is_in_place ? RETURNED_FOR_ALL : RETURNED) == 0);
    strbuf_fini(&name);
}

/* Appends what |name| or else |pattern| matches in the job's folder to the word list |names|. */
static enum file_role find_names(const struct collection *collection, const char *name,
                                 const char *pattern, struct strbuf *names)
{
    struct strbuf path = {0}, folder = {0}, paths = {0};
    const size_t start = locate_name(collection, name, &path);
    const bool is_there = access(path.text, F_OK) == 0;
    if (is_there) {
        words_add(names, name);
    } else if (pattern) {
        escape_wildcards(&folder, path.text, start);
        text_addf(&folder, "%s", pattern);
        tree_match(folder.text, &paths);
    }
    WORDS_EACH(match, &paths)
        words_add(names, match + start);
    strbuf_fini(&path);
    strbuf_fini(&folder);
    strbuf_fini(&paths);
    return is_there ? FILE_NAMED : FILE_MATCHED;
}

/* The part of |path| below the job's tree as a walk spells it, or NULL. It may lie in |real|. */
static const char *place_in_tree(const struct collection *collection, const char *path,
                                 char real[PATH_BYTES])
{
    char tree[PATH_BYTES], folder[PATH_BYTES];
    const char *slash = strrchr(path, '/');
    const bool is_link = slash && S_ISLNK(file_mode(path));
    const size_t length = is_link ? (size_t)(slash - path) : strlen(path);
    path_format(folder, "%.*s", (int)length, path);
    if (collection_tree(collection)->top.length == 0 ||
        !realpath(collection_tree(collection)->top.text, tree) || !realpath(folder, real) ||
        !path_lies_in(real, tree))
        return NULL;
    if (is_link)
        str_copy(real + strlen(real), PATH_BYTES - strlen(real), slash);
    const char *place = real + strlen(tree);
    return collection->slot_tree ? outward_links_follow(&collection->slot_tree->links, place)
                                 : place;
}

/* The controller stores each of the |names| below |prefix|. */
static void add_found(struct origin origin, const struct strbuf *names, const char *prefix,
                      struct strbuf *error)
{
    const struct collection *collection = origin.collection;
    WORDS_EACH(name, names) {
        struct strbuf path = {0}, destination = {0};
        char real[PATH_BYTES];
        locate_name(collection, name, &path);
        text_addf(&destination, "%s%s", prefix, name);
        origin.name = destination.text;
        origin.place = place_in_tree(collection, path.text, real);
        const bool is_in_place = *name == '/' ? collection->setup->is_same_computer
                                              : collection->setup->shares_folder &&
                                                    collection->folder.length == 0;
        origin.is_in_place = is_in_place && !*prefix;
        if (!origin.is_in_place || collection->setup->returns_in_place)
            tree_walk(path.text, add_returned, &origin, error);
        strbuf_fini(&path);
        strbuf_fini(&destination);
    }
}

/* Only the wildcards of |word| count, not those of the values. */
static void expand_pattern(const struct collection *collection, const char *word, const char *value,
                           struct strbuf *pattern)
{
    struct strbuf only = {0};
    struct binding escaped = *collection->job;
    escaped.values = (struct strbuf){0};
    escape_wildcards(&escaped.values, collection->job->values.text, collection->job->values.length);
    if (value)
        escape_wildcards(&only, value, strlen(value) + 1);
    template_expand_for(&collection->setup->template, word, &escaped, only.text, pattern);
    strbuf_fini(&only);
    strbuf_fini(&escaped.values);
}

/* Appends |word| with its replacements to |name|, and what that finds to the word list |names|. A
 * name with /./ is looked for in the job's folder first, and then as it stands. Returns the length
 * of the part of |name| that |names| lack. */
static size_t find_word(struct origin *origin, const char *word, const char *value,
                        struct strbuf *name, struct strbuf *names)
{
    const struct collection *collection = origin->collection;
    struct strbuf pattern = {0};
    template_expand_for(&collection->setup->template, word, collection->job, value, name);
    if (strpbrk(word, wildcards))
        expand_pattern(collection, word, value, &pattern);
    same_path_shorten(collection->scratch->same_names, name);
    same_path_shorten(collection->scratch->same_names, &pattern);
    const char *rest = path_after_dot(name->text);
    if (rest)
        origin->role = find_names(collection, rest, path_after_dot(strbuf_text(&pattern)), names);
    const size_t prefix_length = names->length > 0 ? (size_t)(rest - name->text) : 0;
    if (names->length == 0)
        origin->role = find_names(collection, name->text, pattern.text, names);
    strbuf_fini(&pattern);
    return prefix_length;
}

static bool is_common(const struct collection *collection, const char *word)
{
    return !template_use_of(&collection->setup->template, word).any;
}

/* Changes with each write, also one that restores the time. 0 for what is no plain file. */
static uint64_t version_of(const struct collection *collection, const char *name)
{
    struct strbuf path = {0};
    struct stat status;
    locate_name(collection, name, &path);
    const bool is_file = stat(path.text, &status) == 0 && S_ISREG(status.st_mode);
    strbuf_fini(&path);
    return is_file ? hash_number(file_stamp(&status), file_ctime_ns(&status)) : 0;
}

/* Notes the versions of the files that |word| finds before the job, for |untouched|. A
 * pattern that all jobs share is left out, because it is meant to find other jobs' files too. */
static void note_old(struct collection *collection, const char *word, const char *value)
{
    struct strbuf name = {0}, names = {0};
    if (collection_tree(collection)->top.length > 0 ||
        (strpbrk(word, wildcards) && is_common(collection, word)))
        return;
    find_word(&(struct origin){.collection = collection}, word, value, &name, &names);
    WORDS_EACH(found, &names) {
        const uint64_t version = version_of(collection, found);
        if (version)
            set_add(&collection->old, version);
    }
    strbuf_fini(&name);
    strbuf_fini(&names);
}

static bool are_all_old(const struct collection *collection, const struct strbuf *names)
{
    WORDS_EACH(name, names)
        if (collection->old.count == 0 ||
            !map_get_flags(&collection->old, version_of(collection, name)))
            return false;
    return true;
}

static void note_first_size(void *sizes, const char *path, const char *below,
                            const struct stat *status)
{
    if (!S_ISREG(status->st_mode) || map_get(sizes, path_key(path)))
        return;
    uint64_t *size_bytes = entry_make(sizes, path_key(path), sizeof(*size_bytes));
    *size_bytes = (uint64_t)status->st_size;
}

/* A result at an absolute path stays on the host, where a later run may continue it. So this notes
 * the sizes of such files before the first job that names them. */
static void note_first_sizes(struct collection *collection, const char *word, const char *value)
{
    struct map *sizes = &collection->scratch->first_sizes;
    struct strbuf name = {0}, names = {0}, ignored = {0};
    template_expand_for(&collection->setup->template, word, collection->job, value, &name);
    if (*strbuf_text(&name) == '/' && set_add(&collection->scratch->sized, path_key(name.text))) {
        text_cut(&name, 0);
        find_word(&(struct origin){.collection = collection}, word, value, &name, &names);
    }
    WORDS_EACH(found, &names)
        if (*found == '/')
            tree_walk(found, note_first_size, sizes, &ignored);
    strbuf_fini(&name);
    strbuf_fini(&names);
    strbuf_fini(&ignored);
}

static void expect_return(struct collection *collection, const char *word, const char *value)
{
    make_folders_for(collection, word, value);
    note_old(collection, word, value);
    note_first_sizes(collection, word, value);
}

void collection_begin(struct collection *collection)
{
    collection->start_us = clock_wall_us();
    WORDS_EACH(pattern, &collection->setup->returns) {
        if (!template_names_many(&collection->setup->template, pattern, collection->job))
            expect_return(collection, pattern, NULL);
        else
            WORDS_EACH(value, &collection->job->values)
                expect_return(collection, pattern, value);
    }
    if (collection->job_tree.top.length > 0)
        baseline_note_all(&collection->job_tree, "");
}

/* False if nothing is found. */
static bool gather_name(struct collection *collection, const char *word, const char *value,
                        struct strbuf *error)
{
    struct strbuf name = {0}, names = {0}, failure = {0};
    struct origin origin = {.collection = collection, .is_common = is_common(collection, word)};
    const size_t prefix_length = find_word(&origin, word, value, &name, &names);
    const bool is_found = names.length > 0;
    if (!is_found)
        text_fail(&failure, "%s: %s", name.text, strerror(ENOENT));
    else if (are_all_old(collection, &names))
        text_fail(&collection->untouched, "%s", names.text);
    text_cut(&name, prefix_length);
    add_found(origin, &names, name.text, &failure);
    if (failure.length > 0)
        text_fail(error, "cannot return %s; --return names a file that the job writes",
                  failure.text);
    strbuf_fini(&name);
    strbuf_fini(&names);
    strbuf_fini(&failure);
    return is_found;
}

/* Looks for one file with all the job's values in its name, and else for a file for each value. */
static void gather_word(struct collection *collection, const char *word, struct strbuf *error)
{
    struct strbuf failure = {0};
    if (!gather_name(collection, word, NULL, &failure) &&
        template_names_many(&collection->setup->template, word, collection->job)) {
        WORDS_EACH(value, &collection->job->values)
            gather_name(collection, word, value, error);
    } else if (failure.length > 0) {
        text_fail(error, "%s", failure.text);
    }
    strbuf_fini(&failure);
}

/* ---- new files ---- */

static bool lies_in_partial(const struct collection *collection, const char *below)
{
    char folder[PATH_BYTES];
    path_format(folder, "%.*s", (int)(program_last_name(below) - below - 1), below);
    return collection->slot_tree && outward_links_is_partial(&collection->slot_tree->links, folder);
}

static void add_written(struct collection *collection, const char *below)
{
    struct file_note note = {.role = FILE_NEW};
    char path[PATH_BYTES], name[PATH_BYTES];
    struct stat status;
    path_format(path, "%s%s", collection_tree(collection)->top.text, below);
    if (lstat(path, &status) < 0 || map_get_flags(&collection->returned, file_stamp(&status)))
        return;
    if (S_ISREG(status.st_mode) && !(status.st_mode & S_IRUSR))
        chmod(path, status.st_mode | S_IRUSR);
    const struct known *known = baseline_find(collection_tree(collection), below);
    note_sent(known, &note);
    note.uses = uses_of_file(&collection->uses, path, &status, known);
    if (!note.sent_mtime_ns && S_ISREG(status.st_mode) && lies_in_partial(collection, below))
        note.sent_mtime_ns = SENT_WITHHELD;
    /* An admitted file becomes part of the baseline, which then lacks its earlier mode. */
    const mode_t mode = users_mode(collection_tree(collection), path, status.st_mode);
    if (collection->admits && !collection->admits(collection->context, path, &status, &note))
        return;
    if (collection->setup->returns_new_files)
        send_from_tree(collection, path, &status, mode, name_of(collection, below, name), note);
    else if (S_ISREG(status.st_mode))
        text_fail(&collection->dropped, "%s", name_of(collection, below, name));
}

/* A job that has changed |names| in a closed folder has opened it for that, and so may the run. */
static void add_closed_folders(struct collection *collection, const struct strbuf *names)
{
    char name[PATH_BYTES], own[PATH_BYTES];
    struct map seen = {0};
    WORDS_EACH(below, names) {
        path_format(name, "%.*s", (int)(program_last_name(below) - below - 1), below);
        const struct known *folder = baseline_find(collection_tree(collection), name);
        struct file_note note = {.role = FILE_NEW};
        if (!folder || !mode_is_closed(folder->mode) || !set_add(&seen, path_key(name)))
            continue;
        note_sent(folder, &note);
        sender_add_file(&collection->sender, "", &(struct stat){.st_mode = folder->mode}, 0,
                        name_of(collection, name, own), note);
    }
    map_fini(&seen);
}

static int compare_backwards(const void *one, const void *other)
{
    return strcmp(*(char *const *)other, *(char *const *)one);
}

/* The content of a folder goes before the folder. */
static void add_removed(struct collection *collection)
{
    const struct baseline *tree = collection_tree(collection);
    const char *rest;
    char own[PATH_BYTES];
    char **names = words_array(&tree->removed);
    qsort((void *)names, words_count(&tree->removed), sizeof(*names), compare_backwards);
    for (char **name = names; *name && collection->slot_tree; name++) {
        const struct known *known = baseline_find(tree, *name);
        struct file_note note = {.role = FILE_REMOVED, .sent_mtime_ns = known->mtime_ns};
        note.uses = uses_of_removed(&collection->uses, tree, known);
        if (find_link(collection, *name, &rest))
            text_addf(&note.linked, "%s", annex_users_path(*name));
        sender_add_file(&collection->sender, "", &(struct stat){.st_mode = S_IFDIR}, 0,
                        name_of(collection, *name, own), note);
    }
    mem_free((void *)names);
}

/* Takes the files of --read-only out of the word list |names|. If it had one, the next job gets a
 * new tree, and the next run checks the mirror, whose file the job may have written. */
static void drop_read_only(const struct collection *collection, struct strbuf *names,
                           struct strbuf *error)
{
    char own[PATH_BYTES];
    struct strbuf others = {0};
    WORDS_EACH(name, names) {
        const struct known *known = baseline_find(collection_tree(collection), name);
        if (known && known->is_read_only)
            text_fail(error,
                      "the read-only file %s was changed or removed in the copy, and yours stays "
                      "as it is; call only those data read-only that no program writes",
                      name_of(collection, name, own));
        else
            words_add(&others, name);
    }
    if (others.length < names->length) {
        collection->slot_tree->edition = 0;
        mirror_distrust(collection->slot_tree->mirror);
    }
    strbuf_fini(names);
    *names = others;
}

/* Removals go last, so that a file that was moved is never in neither place. But a folder and a
 * file cannot replace each other. */
void collection_gather(struct collection *collection, struct strbuf *error)
{
    const struct baseline *tree = collection_tree(collection);
    struct strbuf failure = {0};
    collection->uses.record = collection->record;
    if (tree->top.length == 0 && collection->folder.length == 0 && collection->setup->shares_folder)
        uses_send_in_place(&collection->uses, &collection->sender);
    WORDS_EACH(word, &collection->setup->returns)
        gather_word(collection, word, error);
    if (tree->top.length == 0)
        return;
    baseline_compare(
        collection->slot_tree ? &collection->slot_tree->baseline : &collection->job_tree, &failure);
    if (collection->slot_tree && failure.length > 0)
        collection->slot_tree->edition = 0;
    if (collection->slot_tree && tree->has_read_only) {
        drop_read_only(collection, &collection->slot_tree->baseline.written, error);
        drop_read_only(collection, &collection->slot_tree->baseline.removed, error);
    }
    add_closed_folders(collection, &tree->written);
    add_closed_folders(collection, &tree->removed);
    if (tree->has_new_kind)
        add_removed(collection);
    WORDS_EACH(name, &tree->written)
        add_written(collection, name);
    if (!tree->has_new_kind)
        add_removed(collection);
    if (failure.length > 0 && collection->setup->returns_new_files)
        text_fail(error, "cannot bring back %s; let the job leave it readable", failure.text);
    strbuf_fini(&failure);
}

void collection_keep(const struct collection *collection, struct strbuf *batch)
{
    const struct strbuf *results = &collection->results;
    const struct setup *setup = collection->setup;
    const uint64_t job = collection->job->number;
    char folder[PATH_BYTES];
    struct stat status;
    if (results->length == 0 || scratch_is_damaged(collection->scratch))
        return;
    for (const char *path, *name = NULL; (path = words_next(results, name));) {
        name = words_next(results, path);
        if (setup->keeps_results && lstat(path, &status) == 0)
            scratch_keep_result(collection->scratch, job, path, &status, name);
        if (collection->slot_tree && !setup->is_launch)
            mirror_keep_returned(collection->slot_tree->mirror, path, name);
    }
    if (!setup->keeps_results)
        return;
    scratch_results(collection->scratch, folder);
    record_put(batch, RECORD_KEPT, job, folder, strlen(folder));
}

/* ---- files that do not go back ---- */

static bool warn_of_removed(const struct collection *collection, struct strbuf *batch)
{
    struct strbuf name = {0};
    char own[PATH_BYTES];
    if (!collection->slot_tree && collection_tree(collection)->removed.length > 0)
        text_addf(&name, "%s", name_of(collection, collection_tree(collection)->removed.text, own));
    scratch_find_removed(collection->scratch, collection->job->number, &name);
    const bool is_found = name.length > 0;
    if (is_found)
        record_put_note(batch,
                        "job %" PRIu64 " removed or renamed its copy of %.200s; the originals "
                        "of sent files stay",
                        collection->job->number, name.text);
    strbuf_fini(&name);
    return is_found;
}

/* Warns of a result that stays on this host. With --return there is no warning, because the user
 * has named the files that are wanted. */
static bool warn_of_left(const struct collection *collection, struct strbuf *batch)
{
    struct strbuf path = {0};
    if (collection->setup->is_same_computer || collection->setup->returns.length > 0)
        return false;
    const bool is_sure = scratch_find_left(collection->scratch, collection->job->number,
                                           collection->start_us, &path);
    const bool is_found = path.length > 0;
    if (is_found)
        record_put_note(
            batch,
            "%s %.200s stays on that host, like all that jobs write outside a "
            "temporary directory; fetch results with --return, or use relative paths and no "
            "--workdir",
            is_sure ? "the result" : "any result in", path.text);
    strbuf_fini(&path);
    return is_found;
}

/* Nobody misses Python's caches. */
static bool remark_on_venv(const struct collection *collection, struct strbuf *batch)
{
    char text[PATH_BYTES], own[PATH_BYTES];
    WORDS_EACH(name, &collection_tree(collection)->staying) {
        if (str_equal(program_last_name(name), IGNORE_PYTHON_CACHE))
            continue;
        path_format(text,
                    "job %" PRIu64 " has made %.200s, which stays on that host until the run "
                    "ends, like all venvs; --return would fetch it",
                    collection->job->number, name_of(collection, name, own));
        record_put(batch, RECORD_NOTE, 1, text, strlen(text));
        return true;
    }
    return false;
}

void collection_warn(struct collection *collection, struct told_of_files *told,
                     struct strbuf *batch)
{
    if (!told->of_dropped && collection->dropped.length > 0) {
        told->of_dropped = true;
        record_put_note(batch,
                        "job %" PRIu64 " wrote %.200s in its temporary directory, where such files "
                        "are removed; name the files that you want to keep with --return",
                        collection->job->number, collection->dropped.text);
    }
    if (!told->of_venv && collection->setup->returns_new_files)
        told->of_venv = remark_on_venv(collection, batch);
    if (!told->of_removed)
        told->of_removed = warn_of_removed(collection, batch);
    if (!told->of_left)
        told->of_left = warn_of_left(collection, batch);
}

void collection_settle(struct collection *collection)
{
    if (collection->slot_tree)
        collection->slot_tree->has_succeeded = true;
    for (size_t i = 0; i < collection->returned.count; i++) {
        const uint64_t key = collection->returned.entries[i].key;
        if (map_get_flags(&collection->returned, key) == RETURNED_FOR_ALL)
            set_add(&collection->scratch->journaled, key);
    }
}

void collection_fini(struct collection *collection)
{
    strbuf_fini(&collection->folder);
    baseline_fini(&collection->job_tree);
    strbuf_fini(&collection->dropped);
    strbuf_fini(&collection->results);
    strbuf_fini(&collection->untouched);
    map_fini(&collection->old);
    uses_fini(&collection->uses);
    map_free_values(&collection->first_names);
    map_fini(&collection->returned);
    sender_fini(&collection->sender);
    *collection = (struct collection){0};
}
