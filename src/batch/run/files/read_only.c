/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns the user's paths into names of the inventory, and finds the files below them. */
#include "run/files/read_only.h"

#include "base/hash.h"
#include "base/names.h"
#include "base/time_units.h"
#include "os/ignore.h"
#include "run/files/sender.h"
#include "run/storing/placement.h"
#include "run/util/first_names.h"
#include "run/util/folder.h"
#include "run/util/folder_state.h"
#include "run/util/tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ADDED_LIST "list"

enum { ADDED_WORD_BYTES = 18 };

/* Writes the word which says that a job has added the file |name| below its first |length| bytes,
 * while these were named as read-only. */
static const char *added_word(const char *name, size_t length, char word[ADDED_WORD_BYTES])
{
    str_format(word, ADDED_WORD_BYTES, READ_ONLY_ADDED "%016" PRIx64,
               hash_number(path_key(name), length));
    return word;
}

static void add_name(struct read_only *data, const char *name)
{
    if (set_add(&data->keys, path_key(name)))
        words_add(&data->names, name);
}

/* ---- on the user's computer ---- */

/* Writes the absolute |place| of |path|. It follows each link, except those that lead out of
 * |folder|: the inventory lists their targets under the link's name. */
static void resolve_path(const char *folder, const char *path, char place[PATH_BYTES])
{
    char next[PATH_BYTES], real[PATH_BYTES];
    str_copy(place, PATH_BYTES, *path == '/' ? "" : folder);
    for (size_t length; *(path += strspn(path, "/")); path += length) {
        length = strcspn(path, "/");
        if (length == 1 && *path == '.')
            continue;
        path_format(next, "%s/%.*s", place, (int)length, path);
        const bool is_parent = length == 2 && str_has_prefix(path, "..");
        const bool is_followed = realpath(next, real) && (is_parent || path_lies_in(real, folder));
        str_copy(place, PATH_BYTES, is_followed ? real : next);
    }
}

static bool is_left_out(const struct strbuf *patterns, const char *name)
{
    char part[PATH_BYTES];
    struct stat status;
    for (size_t end = 0; name[end];) {
        end += 1 + strcspn(name + end + 1, "/");
        path_format(part, "./%.*s", (int)end, name);
        if (stat(part, &status) == 0 &&
            ignore_matches(patterns, part, part + strlen("./"), S_ISDIR(status.st_mode)))
            return true;
    }
    return false;
}

struct search {
    struct read_only *data;
    char folder[PATH_BYTES];
    bool holds_home;
    struct strbuf ignored; /* the patterns of os/ignore.h */
    struct strbuf *error;
};

bool read_only_is_left_out(const char *folder, const char *name)
{
    struct strbuf patterns = {0};
    const bool is_out = ignore_read(&patterns, folder) || is_left_out(&patterns, name);
    strbuf_fini(&patterns);
    return is_out;
}

/* Keeps the user's spelling, ../NAME or absolute, since her programs will use that too. */
static void add_outside(const struct search *search, const char *path, const char *place)
{
    char real[PATH_BYTES], name[PATH_BYTES];
    const char *home = getenv("HOME");
    if (!realpath(place, real))
        str_copy(real, sizeof(real), place);
    if (path_lies_in(search->folder, real) ||
        (home && realpath(home, name) && path_lies_in(name, real)))
        text_fail(search->error,
                  "the read-only data %s hold this directory or your home; name the parts that are "
                  "needed",
                  path);
    else if (S_ISREG(file_mode(real)))
        sender_check(real, search->error);
    add_name(search->data, *path == '/' ? place : path_from(search->folder, place, name));
}

/* Returns false if copies leave |path| out. In a copy of the home, an absolute path leads to the
 * host's own. */
static bool add_path(const struct search *search, const char *path)
{
    char place[PATH_BYTES];
    resolve_path(search->folder, path, place);
    if (!path_lies_in(place, search->folder)) {
        add_outside(search, path, place);
        return true;
    }
    const char *name = place + strlen(search->folder);
    name += strspn(name, "/");
    const bool is_lent = *path == '/' && *name && search->holds_home;
    if (is_lent)
        add_outside(search, path, place);
    add_name(search->data, *name ? name : ".");
    return is_lent || !is_left_out(&search->ignored, name);
}

static void add_matches(const struct search *search, const char *pattern, bool may_come)
{
    struct strbuf paths = {0};
    bool is_any_copied = false;
    if (access(pattern, F_OK) == 0 || (tree_match(pattern, &paths) == 0 && may_come))
        words_add(&paths, pattern);
    WORDS_EACH(path, &paths)
        is_any_copied |= add_path(search, path);
    if (paths.length == 0)
        text_fail(search->error, "there are no read-only data \"%s\"; name a file or directory",
                  pattern);
    else if (!is_any_copied)
        text_fail(search->error,
                  "copies of this directory leave out the read-only data %s; take them out of "
                  ".pvmignore, or list them there behind a !",
                  pattern);
    strbuf_fini(&paths);
}

void read_only_list_added(const char *folder, struct strbuf *words)
{
    char state[PATH_BYTES], path[PATH_BYTES];
    if (folder_state_find(folder, FOLDER_STATE_ADDED, state))
        read_file(path_format(path, "%s/" ADDED_LIST, state), words);
}

void read_only_find(struct read_only *data, const struct strbuf *given, bool may_come,
                    struct strbuf *error)
{
    struct strbuf added = {0};
    struct search search = {.data = data, .error = error};
    if (given->length == 0 || !realpath(".", search.folder))
        return;
    search.holds_home = folder_holds_home(
        &(struct strbuf){.text = search.folder, .length = strlen(search.folder) + 1});
    ignore_read(&search.ignored, search.folder);
    WORDS_EACH(pattern, given)
        add_matches(&search, pattern, may_come);
    strbuf_fini(&search.ignored);
    read_only_list_added(".", &added);
    read_only_take(data, text_reader(&added));
    strbuf_fini(&added);
}

struct additions {
    struct read_only data;
    uint64_t since_us;
    struct map first_names;
    struct strbuf words; /* of added_word(), that are new */
};

static bool has_changed(const struct additions *additions, const char *path)
{
    struct stat status;
    return additions->since_us != NEVER && stat(path, &status) == 0 &&
           file_ctime_ns(&status) / NS_PER_US >= additions->since_us;
}

/* The data may be many files on a file server, so only those of a changed folder are looked at. */
static void note_added(struct additions *additions, const char *name, size_t length,
                       bool may_be_new)
{
    char word[ADDED_WORD_BYTES];
    const bool is_added = placement_has_name(name) ||
                          (may_be_new && !first_names_have(&additions->first_names, name) &&
                           has_changed(additions, name));
    if (is_added && set_add(&additions->data.keys, path_key(added_word(name, length, word))))
        words_add(&additions->words, word);
}

static void search_added(struct additions *additions, const char *folder, size_t length)
{
    char name[PATH_BYTES];
    DIR *entries = opendir(folder);
    if (!entries)
        return;
    const bool has_new = has_changed(additions, folder);
    for (const struct dirent *entry; (entry = readdir(entries));) {
        if (is_one_of(entry->d_name, NAMES(".", "..", IGNORE_REPLACED)))
            continue;
        const char *path = path_format(name, "%s/%s", folder, entry->d_name);
        path += str_equal(folder, ".") ? strlen("./") : 0;
        if (entry->d_type == DT_DIR || (entry->d_type == DT_UNKNOWN && S_ISDIR(file_mode(path))))
            search_added(additions, path, length);
        else
            note_added(additions, path, length, has_new);
    }
    closedir(entries);
}

void read_only_note_added(const struct strbuf *given, uint64_t since_us,
                          const struct strbuf *first_names)
{
    char state[PATH_BYTES], path[PATH_BYTES];
    struct additions additions = {.since_us = since_us};
    struct strbuf ignored = {0};
    if (given->length == 0)
        return;
    read_only_find(&additions.data, given, false, &ignored);
    first_names_index(first_names, &additions.first_names);
    WORDS_EACH(name, &additions.data.names) {
        if (*name == *READ_ONLY_ADDED || *name == '/' || str_has_prefix(name, "../"))
            continue;
        note_added(&additions, name, strlen(name), true); /* a pattern may match it */
        search_added(&additions, name, str_equal(name, ".") ? 0 : strlen(name));
    }
    if (additions.words.length > 0 && folder_state_make(".", FOLDER_STATE_ADDED, state)) {
        const int fd = open(path_format(path, "%s/" ADDED_LIST, state),
                            O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
        write_all(fd, additions.words.text, additions.words.length);
        close(fd);
    }
    read_only_fini(&additions.data);
    map_fini(&additions.first_names);
    strbuf_fini(&additions.words);
    strbuf_fini(&ignored);
}

/* ---- anywhere ---- */

void read_only_take(struct read_only *data, struct rd names)
{
    struct strbuf words = {0};
    text_add_rest(&words, names);
    WORDS_EACH(name, &words)
        add_name(data, name);
    strbuf_fini(&words);
}

static bool is_named(const struct read_only *data, const char *name, size_t length)
{
    char word[ADDED_WORD_BYTES];
    const uint64_t key = length > 0 ? hash_bytes(HASH_BEGIN, name, length) : path_key(".");
    return map_get_flags(&data->keys, key) &&
           !map_get_flags(&data->keys, path_key(added_word(name, length, word)));
}

/* The first name of a file with hard links decides for all. */
bool read_only_has(const struct read_only *data, const struct inventory_entry *entry)
{
    if (data->keys.count == 0 || entry->kind != INVENTORY_FILE)
        return false;
    const bool has_first_name = *entry->target && !inventory_followed(entry, NULL);
    const char *name = has_first_name ? entry->target : entry->name;
    for (size_t end = 0; name[end];) {
        end += 1 + strcspn(name + end + 1, "/");
        if (is_named(data, name, end))
            return true;
    }
    return is_named(data, name, 0);
}

void read_only_fini(struct read_only *data)
{
    strbuf_fini(&data->names);
    map_fini(&data->keys);
}

/* ---- on a host ---- */

mode_t read_only_mode(const struct inventory_entry *entry)
{
    return (mode_t)(entry->permissions & 0555) | S_IRUSR;
}

/* Some file systems keep only whole seconds. */
static bool has_time_of(const struct inventory_entry *entry, const struct stat *status)
{
    const uint64_t mtime_ns = file_mtime_ns(status);
    return mtime_ns == entry->mtime_ns || mtime_ns == entry->mtime_ns / NS_PER_S * NS_PER_S;
}

bool read_only_restore(const struct inventory_entry *entry, const char *path)
{
    const struct timespec time = timespec_of_ns(entry->mtime_ns);
    struct stat status;
    if (lstat(path, &status) < 0)
        return true;
    if ((status.st_mode & 07777) == read_only_mode(entry) &&
        (uint64_t)status.st_size == entry->size_bytes && has_time_of(entry, &status))
        return true;
    if (!file_has_digest(path, &status, entry->digest))
        return false;
    chmod(path, read_only_mode(entry));
    utimensat(AT_FDCWD, path, (struct timespec[]){time, time}, 0);
    return true;
}
