/* SPDX-License-Identifier: BSD-3-Clause */
/* A file's times do not tell a rank's write from the user's own edit, but the record does. Only
 * without one, as under --per-host '*', every new file counts as the run's. */
#include "fs/directory/scope.h"

#include "base/program.h"
#include "os/clock.h"
#include "os/ignore.h"
#include "run/options/per_host.h"
#include "run/protocol/shared_mount.h"
#include "run/util/tree.h"
#include "system/file.h"
#include "system/folder_mark.h"
#include "system/open_hook.h"
#include "system/served_file.h"

#include <stdlib.h>
#include <string.h>

bool scope_open(struct scope *scope, const char *root, char *const *words, bool is_per_host,
                struct strbuf *error)
{
    const char *home = getenv("HOME"), *per_host = words[MOUNT_PER_HOST];
    scope->root = root;
    scope->since_us = is_per_host ? 0 : strtoull(words[MOUNT_SINCE], nullptr, 10);
    scope->opened_us = clock_wall_us();
    if (!home || !realpath(home, scope->home))
        *scope->home = '\0';
    for (const char *end; (end = strchr(per_host, *FOLDER_SEPARATOR)); per_host = end + 1)
        text_addf(&scope->per_host, "%.*s%c", (int)(end - per_host), per_host, 0);
    if (scope->since_us)
        (void)watch_join(&scope->watch, words[MOUNT_RECORD]);
    ssh_keys_load(&scope->keys);
    const char *problem = scope->since_us ? ignore_read(&scope->ignored, root) : nullptr;
    need_memory(!scope->keys.failed && !scope->ignored.failed);
    if (problem)
        text_fail(error, IGNORE_UNREADABLE "%s", problem);
    return !problem;
}

/* ---- names ---- */

static const char *rest_below(const char *path, const char *directory)
{
    path += strlen(directory);
    return path + strspn(path, "/");
}

static char *join(char path[PATH_BYTES], const char *directory, const char *name)
{
    return path_format(path, "%s%s%s", directory, *directory && *name ? "/" : "", name);
}

void scope_locate(const struct scope *scope, int fd, struct location *location)
{
    const char *path = location->path, *link = nullptr;
    served_locate(fd, location->path, sizeof(location->path));
    if (path_lies_in(path, scope->root)) {
        str_copy(location->name, sizeof(location->name), rest_below(path, scope->root));
        return;
    }
    str_copy(location->name, sizeof(location->name), path);
    WORDS_EACH(target, &scope->targets) {
        link = words_next(&scope->links, link);
        if (path_lies_in(path, target))
            join(location->name, link, rest_below(path, target));
    }
}

void scope_locate_entry(const struct location *directory, const char *name, struct location *entry)
{
    join(entry->path, directory->path, name);
    join(entry->name, directory->name, name);
}

bool scope_is_per_host(const struct scope *scope, const struct location *location)
{
    return *location->name && per_host_matches(&scope->per_host, location->name);
}

/* ---- files of the run ---- */

bool scope_is_new(const struct scope *scope, const char *path, const struct stat *status)
{
    return file_birth_us(path, status) >= (scope->since_us ? scope->since_us : scope->opened_us);
}

static const char *recorded_name(const struct scope *scope, const char *real)
{
    return path_lies_in(real, scope->root) ? rest_below(real, scope->root) : real;
}

static void note(struct scope *scope, const struct location *entry, enum open_event event)
{
    if (scope->watch.record)
        open_hook_note(scope->watch.record, scope->watch.path, recorded_name(scope, entry->path),
                       event);
}

void scope_note_made(struct scope *scope, const struct location *entry)
{
    note(scope, entry, OPEN_CREATES);
}

void scope_note_moved(struct scope *scope, const struct location *entry)
{
    note(scope, entry, OPEN_REPLACES);
}

/* True if the run has renamed something to |name|, or to a directory above it. It cuts |name|. */
static bool was_moved(const struct open_record *record, char *name)
{
    for (char *end = name + strlen(name); end; end = strrchr(name, '/')) {
        *end = '\0';
        const struct open_entry *entry = open_record_lookup(record, name);
        if (entry && entry->flags & OPEN_HAS_REPLACED)
            return true;
    }
    return false;
}

static bool is_of_run(const struct scope *scope, const char *path)
{
    const struct open_record *record = scope->watch.record;
    char real[PATH_BYTES], name[PATH_BYTES];
    struct stat status;
    const bool exists = realpath(path, real) && stat(real, &status) == 0;
    const bool is_new = exists && scope_is_new(scope, real, &status);
    if (!record)
        return is_new;
    str_copy(name, sizeof(name), recorded_name(scope, exists ? real : path));
    const struct open_entry *entry = open_record_lookup(record, name);
    const uint32_t flags = entry ? entry->flags : 0;
    const bool was_empty = flags & OPEN_EXISTED && entry->first.size_bytes == 0;
    return flags & OPEN_HAS_CREATED || (was_empty && flags & OPEN_HAS_OVERWRITTEN) ||
           (is_new && was_moved(record, name));
}

/* ---- withheld files ---- */

bool scope_omits(const struct scope *scope, const struct location *entry, const struct stat *status)
{
    const char *path = entry->path, *name = program_last_name(path);
    char other[PATH_BYTES];
    if (scope->since_us && strchr(entry->name, '/') &&
        ignore_is_environment(path_format(other, "%.*s", (int)(name - path), path)))
        return scope_judge(scope, entry, status, other) != SIGHT_SHOWN;
    return *name == '.' && *scope->home && path_lies_in(path, scope->home) &&
           rest_below(path, scope->home) == name && !scope_is_new(scope, path, status);
}

/* Directories above |name| are not looked at. */
static enum sight judge_part(const struct scope *scope, const char *path, const char *name,
                             bool is_directory)
{
    const enum ignore_reason reason = ignore_reason(&scope->ignored, path, name, is_directory);
    if (!reason || str_equal(program_last_name(name), IGNORE_PYTHON_CACHE))
        return SIGHT_SHOWN;
    return reason > IGNORE_AS_CACHE || ignore_is_secret(path, is_directory) ? SIGHT_PROTECTED
                                                                            : SIGHT_WITHHELD;
}

/* A file of the run is shown even in a directory that is not. */
static enum sight judge_parts(const struct scope *scope, const char *name, bool is_directory,
                              char cause[PATH_BYTES])
{
    char part[PATH_BYTES], path[PATH_BYTES];
    enum sight sight = SIGHT_SHOWN;
    for (const char *end = name; *end;) {
        end += 1 + strcspn(end + 1, "/");
        path_format(part, "%.*s", (int)(end - name), name);
        const enum sight its = judge_part(scope, join(path, scope->root, part), part,
                                          *end || is_directory);
        if (its > sight)
            str_copy(cause, PATH_BYTES, part);
        sight = MAX_OF(sight, its);
        if (sight && is_of_run(scope, path))
            sight = SIGHT_SHOWN;
    }
    return sight;
}

/* Python reads its cache in place of a module, so that has the same contents. */
static const char *source_of(const char *name, char source[PATH_BYTES])
{
    const char *last = program_last_name(name), *cache = strstr(name, IGNORE_PYTHON_CACHE "/");
    if (!cache || cache + sizeof(IGNORE_PYTHON_CACHE) != last)
        return name;
    return path_format(source, "%.*s%.*s.py", (int)(cache - name), name, (int)strcspn(last, "."),
                       last);
}

enum sight scope_judge(const struct scope *scope, const struct location *entry,
                       const struct stat *status, char cause[PATH_BYTES])
{
    static const char removed[] = " (deleted)"; /* the kernel adds this to the path */
    char name[PATH_BYTES], source[PATH_BYTES];
    size_t length = strlen(entry->name);
    if (!scope->since_us && path_lies_in(entry->path, scope->root))
        return SIGHT_SHOWN;
    if (status->st_nlink == 0 && length > strlen(removed) &&
        str_equal(entry->name + length - strlen(removed), removed))
        length -= strlen(removed);
    path_format(name, "%.*s", (int)length, entry->name);
    if (!ssh_keys_include(&scope->keys, entry->path, status))
        return judge_parts(scope, source_of(name, source), S_ISDIR(status->st_mode), cause);
    str_copy(cause, PATH_BYTES, name);
    return SIGHT_PROTECTED;
}

struct move {
    const struct scope *scope;
    const struct location *from, *to;
    char *cause;
    enum sight sight;
};

/* A new file counts as the run's once it has been renamed. */
static void judge_moved(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    struct move *move = context;
    struct location from, to;
    if (move->sight || !S_ISREG(status->st_mode) || status->st_size == 0)
        return;
    scope_locate_entry(move->from, rest_below(path, move->from->path), &from);
    scope_locate_entry(move->to, rest_below(path, move->from->path), &to);
    const enum sight sight = scope_judge(move->scope, &from, status, move->cause);
    if (sight && (scope_is_new(move->scope, path, status) ||
                  !judge_parts(move->scope, to.name, false, (char[PATH_BYTES]){})))
        move->sight = sight;
}

enum sight scope_judge_move(const struct scope *scope, const struct location *from,
                            const struct location *to, char cause[PATH_BYTES])
{
    struct move move = {scope, from, to, cause, SIGHT_SHOWN};
    if ((scope->since_us || !path_lies_in(from->path, scope->root)) &&
        !S_ISLNK(file_mode(from->path)))
        tree_walk(from->path, judge_moved, &move, nullptr);
    return move.sight;
}

/* ---- links ---- */

static bool may_serve_target(const struct scope *scope, const char *real)
{
    char part[PATH_BYTES];
    struct stat status;
    if (stat(real, &status) < 0 || (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) ||
        path_lies_in(scope->home, real) || ssh_keys_include(&scope->keys, real, &status))
        return false;
    for (const char *end = real; *end;) {
        end += 1 + strcspn(end + 1, "/");
        if (ignore_is_secret(path_format(part, "%.*s", (int)(end - real), real),
                             *end || S_ISDIR(status.st_mode)))
            return false;
    }
    return true;
}

static size_t number_target(struct scope *scope, const char *real, const char *link)
{
    size_t number = 0;
    WORDS_EACH(target, &scope->targets) {
        if (str_equal(target, real))
            return number;
        number++;
    }
    words_add(&scope->targets, real);
    words_add(&scope->links, link);
    return number;
}

bool scope_translate_link(struct scope *scope, const struct location *link,
                          const struct stat *status, char target[PATH_BYTES])
{
    char real[PATH_BYTES];
    const bool is_old = file_ctime_ns(status) / NS_PER_US < scope->opened_us;
    const bool has_real = is_old && !path_lies_in(target, "/dev") && realpath(link->path, real);
    if (has_real && !path_lies_in(real, scope->root)) {
        if (!may_serve_target(scope, real))
            return false;
        path_format(target, "/" SCOPE_TARGET_PREFIX "%zu", number_target(scope, real, link->name));
        return true;
    }
    if (path_lies_in(target, scope->root))
        str_copy(real, sizeof(real), target);
    else if (!has_real || (*target != '/' && path_lies_in(link->path, scope->root)))
        return false;
    str_copy(target, PATH_BYTES, real + strlen(scope->root));
    return true;
}

const char *scope_find_target(const struct scope *scope, const char *name)
{
    return words_at(&scope->targets, strtoul(name + strlen(SCOPE_TARGET_PREFIX), nullptr, 10));
}
