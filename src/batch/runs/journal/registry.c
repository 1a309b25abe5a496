/* SPDX-License-Identifier: BSD-3-Clause */
/* The folders and files of the runs on this computer. */
#include "runs/journal/registry.h"

#include "run/util/tree.h"
#include "settings/places.h"
#include "system/disk.h"
#include "system/file.h"
#include "system/self.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NOWHERE "/dev/null/none" /* nothing can be below it */

enum { FOLDER_BYTES = 32 + LOCATOR_NAME_BYTES };

/* ---- folders ---- */

/* The name of the run's folder within a place. */
static const char *folder_of(const struct locator *locator, char name[FOLDER_BYTES])
{
    str_format(name, FOLDER_BYTES, REGISTRY_RUNS "/%s.%016" PRIx64, locator->name, locator->id);
    return name;
}

static const char *folder_in(const struct place *place, const struct locator *locator,
                             char path[PATH_BYTES])
{
    char name[FOLDER_BYTES];
    str_format(path, PATH_BYTES, "%s/%s", place->path, folder_of(locator, name));
    return path;
}

bool registry_find_folder(const struct locator *locator, char path[PATH_BYTES])
{
    char name[FOLDER_BYTES];
    return places_find(PLACE_STATE, folder_of(locator, name), path);
}

const char *registry_path(const struct locator *locator, const char *name, const char *ending,
                          char path[PATH_BYTES])
{
    struct place first;
    /* A missing folder is named for messages, but one that failed the checks must not be read. */
    if (!registry_find_folder(locator, path) &&
        (!places_next(PLACE_STATE, &(size_t){0}, &first) || first.is_temporary ||
         access(folder_in(&first, locator, path), F_OK) == 0))
        str_copy(path, PATH_BYTES, NOWHERE);
    const size_t length = strlen(path);
    str_format(path + length, PATH_BYTES - length, "/%s%s", name, ending);
    return path;
}

int registry_make_folder(const struct locator *locator, struct strbuf *error)
{
    char path[PATH_BYTES];
    struct strbuf refusals = {0};
    struct place place;
    bool is_there = registry_find_folder(locator, path);
    for (size_t next = 0; !is_there && places_next(PLACE_STATE, &next, &place);) {
        if (!place_make(&place, REGISTRY_RUNS, 0, path, &refusals))
            continue;
        const int failure = mkdir(folder_in(&place, locator, path), S_IRWXU) < 0 ? errno : EPERM;
        is_there = registry_find_folder(locator, path);
        text_addf(&refusals, "%s%s: %s", refusals.length ? "; " : "", place.path,
                  strerror(failure));
    }
    if (!is_there)
        text_fail(error,
                  "no directory can store the files of %s (%s); make room in one of these "
                  "directories, or repair it",
                  locator->name, strbuf_text(&refusals));
    strbuf_fini(&refusals);
    return is_there ? 0 : -1;
}

static void make_link(const char *target, const char *path)
{
    if (symlink(target, path) == 0)
        disk_sync_path(path);
}

void registry_link_folder(const struct locator *locator)
{
    char folder[PATH_BYTES], path[PATH_BYTES];
    struct strbuf ignored = {0};
    struct place place;
    if (!registry_find_folder(locator, folder))
        return;
    for (size_t next = 0; places_next(PLACE_STATE, &next, &place) && !place.is_temporary;)
        if (access(folder_in(&place, locator, path), F_OK) < 0 &&
            place_make(&place, REGISTRY_RUNS, 0, path, &ignored))
            make_link(folder, folder_in(&place, locator, path));
    strbuf_fini(&ignored);
}

/* A link is followed only if it leads to the run's folder in another place. */
static void remove_folder(const char *path, const char *name)
{
    char target[PATH_BYTES];
    const ssize_t length = readlink(path, target, sizeof(target) - 1);
    target[MAX_OF(length, 0)] = '\0';
    const char *end = strstr(target, name);
    if (*target == '/' && end && str_equal(end, name))
        file_remove_tree(target);
    file_remove_tree(path);
    disk_sync_name(path);
}

void registry_remove(const struct locator *locator)
{
    char path[PATH_BYTES], name[FOLDER_BYTES], proof[PATH_BYTES] = "";
    struct place place;
    if (readlink(registry_path(locator, REGISTRY_PROOF, "", path), proof, sizeof(proof) - 1) > 0)
        unlink(proof);
    for (size_t next = 0; places_next(PLACE_STATE, &next, &place);)
        if (place_has(&place, REGISTRY_RUNS, path))
            remove_folder(folder_in(&place, locator, path), folder_of(locator, name));
}

/* Reads a name of the form NAME.ID into these two members of |locator|. */
static bool read_folder_name(const char *name, struct locator *locator)
{
    const char *dot = strrchr(name, '.');
    if (!dot || strlen(dot) != ID_BYTES || strspn(dot + 1, "0123456789abcdef") != ID_BYTES - 1)
        return false;
    locator->id = strtoull(dot + 1, NULL, 16);
    str_format(locator->name, sizeof(locator->name), "%.*s", (int)(dot - name), name);
    return locator->id && locator_name_is_valid(locator->name);
}

static void list_name(void *names, const char *path, const char *name, const struct stat *status)
{
    if (*name != '.')
        words_add(names, name);
}

void registry_each_folder(void (*visit)(void *context, const struct locator *named), void *context)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    struct map seen = {0};
    struct place place;
    struct locator named = {0};
    for (size_t next = 0; places_next(PLACE_STATE, &next, &place);)
        if (place_has(&place, REGISTRY_RUNS, path))
            file_each(path, list_name, &names);
    WORDS_EACH(name, &names)
        if (read_folder_name(name, &named) && set_add(&seen, path_key(name)))
            visit(context, &named);
    map_fini(&seen);
    strbuf_fini(&names);
}

void registry_list_journals(const struct locator *locator, struct strbuf *sources)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    file_each(registry_path(locator, "", "", path), list_name, &names);
    WORDS_EACH(name, &names) {
        const char *dot = strrchr(name, '.');
        if (dot && str_equal(dot, JOURNAL_ENDING))
            text_addf(sources, "%.*s%c", (int)(dot - name), name, 0);
    }
    strbuf_fini(&names);
}

/* ---- cards: the files with locators ---- */

static void take_if_later(void *context, const struct locator *named)
{
    char path[PATH_BYTES];
    struct locator *latest = context;
    if (str_equal(named->name, latest->name) &&
        access(registry_path(named, "card", "", path), F_OK) == 0)
        latest->id = MAX_OF(latest->id, named->id);
}

bool registry_load(const char *name, uint64_t id, struct locator *locator)
{
    char path[PATH_BYTES];
    struct locator named = {.id = id};
    struct strbuf bytes = {0};
    str_copy(named.name, sizeof(named.name), name);
    if (!id)
        registry_each_folder(take_if_later, &named);
    read_file(registry_path(&named, "card", "", path), &bytes);
    return locator_take(&bytes, named.id, locator);
}

static void save_if_changed(const struct locator *locator, const char *name, const void *bytes,
                            size_t length)
{
    char path[PATH_BYTES];
    struct strbuf ignored = {0}, old = {0};
    const bool is_same = read_file(registry_path(locator, name, "", path), &old) == 0 &&
                         old.length == length && (!length || memcmp(old.text, bytes, length) == 0);
    const bool is_due = !is_same && registry_make_folder(locator, &ignored) == 0;
    strbuf_fini(&ignored);
    strbuf_fini(&old);
    registry_path(locator, name, "", path); /* the folder may be new */
    if (is_due && file_replace(path, bytes, length, FILE_SYNCED) == 0)
        disk_sync_name(path);
}

void registry_save(const struct locator *locator)
{
    struct locator old, new = *locator;
    struct wr bytes = {0};
    if (registry_load(locator->name, locator->id, &old)) {
        new.fetched = MAX_OF(locator->fetched, MIN_OF(old.fetched, locator->results));
        locator_fini(&old);
    }
    locator_put(&bytes, &new);
    need_memory(!bytes.bad);
    save_if_changed(locator, "card", bytes.bytes, bytes.length);
    wr_fini(&bytes);
}

void registry_save_logins(const struct locator *locator, const struct strbuf *hosts)
{
    save_if_changed(locator, "logins", hosts->text, hosts->length);
}

void registry_load_logins(const struct locator *locator, struct strbuf *hosts)
{
    char path[PATH_BYTES];
    read_file(registry_path(locator, "logins", "", path), hosts);
}

/* Appends two words: the name of this computer, since homes may be shared, and its boot. */
static void describe_boot(struct strbuf *words)
{
    char name[LOCATOR_HOST_BYTES] = "", boot[64] = "";
    gethostname(name, sizeof(name) - 1);
    self_boot_id(boot, sizeof(boot));
    words_add(words, name);
    words_add(words, boot);
}

void registry_save_boot(const struct locator *locator, const char *host)
{
    char name[PATH_BYTES];
    struct strbuf words = {0};
    describe_boot(&words);
    str_format(name, sizeof(name), "%s.boot", host);
    save_if_changed(locator, name, words.text, words.length);
    strbuf_fini(&words);
}

bool registry_has_rebooted(const struct locator *locator, const char *host)
{
    char path[PATH_BYTES];
    struct strbuf then = {0}, now = {0};
    describe_boot(&now);
    read_file(registry_path(locator, host, ".boot", path), &then);
    const bool has_rebooted = words_count(&then) == 2 && str_equal(then.text, now.text) &&
                              !str_equal(words_at(&then, 1), words_at(&now, 1));
    strbuf_fini(&then);
    strbuf_fini(&now);
    return has_rebooted;
}

bool registry_ran_elsewhere(const struct locator *locator, const char *host,
                            char computer[LOCATOR_HOST_BYTES])
{
    char path[PATH_BYTES];
    struct strbuf then = {0}, now = {0};
    describe_boot(&now);
    read_file(registry_path(locator, host, ".boot", path), &then);
    const bool is_other = words_count(&then) == 2 && !str_equal(then.text, now.text);
    str_copy(computer, LOCATOR_HOST_BYTES, strbuf_text(&then));
    strbuf_fini(&then);
    strbuf_fini(&now);
    return is_other;
}

/* ---- virtual machines ---- */

void registry_list_machines(struct strbuf *machines)
{
    char folder[PATH_BYTES], path[PATH_BYTES];
    struct strbuf names = {0};
    if (machines_folder(folder))
        file_each(folder, list_name, &names);
    WORDS_EACH(name, &names) {
        str_format(path, sizeof(path), "%s/%s/here/sock", folder, name);
        if (access(path, F_OK) == 0)
            words_add(machines, name);
    }
    strbuf_fini(&names);
}
