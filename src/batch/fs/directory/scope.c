/* SPDX-License-Identifier: BSD-3-Clause */
/* Ranks on the serving host bypass the server, so only a file's times tell that the run has
 * written it. */
#include "fs/directory/scope.h"

#include "base/program.h"
#include "os/clock.h"
#include "os/ignore.h"
#include "os/inventory.h"
#include "run/options/per_host.h"
#include "run/util/tree.h"
#include "system/file.h"
#include "system/folder_mark.h"
#include "system/served_file.h"

#include <stdlib.h>
#include <string.h>

bool scope_open(struct scope *scope, const char *root, const char *since, const char *per_host,
                struct strbuf *error)
{
    const char *home = getenv("HOME");
    scope->root = root;
    scope->since_us = strtoull(since, nullptr, 10);
    scope->opened_us = clock_wall_us();
    if (!home || !realpath(home, scope->home))
        *scope->home = '\0';
    for (const char *end; (end = strchr(per_host, *FOLDER_SEPARATOR)); per_host = end + 1)
        text_addf(&scope->per_host, "%.*s%c", (int)(end - per_host), per_host, 0);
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
    location->is_ignored = false;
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

void scope_enter(const struct scope *scope, int fd, struct location *directory)
{
    char path[PATH_BYTES], name[PATH_BYTES];
    scope_locate(scope, fd, directory);
    for (const char *end = directory->name; scope->since_us && *end && !directory->is_ignored;) {
        end += 1 + strcspn(end + 1, "/");
        path_format(name, "%.*s", (int)(end - directory->name), directory->name);
        directory->is_ignored = ignore_matches(&scope->ignored, join(path, scope->root, name), name,
                                               true);
    }
}

void scope_locate_entry(const struct location *directory, const char *name, struct location *entry)
{
    join(entry->path, directory->path, name);
    join(entry->name, directory->name, name);
    entry->is_ignored = directory->is_ignored;
}

bool scope_is_per_host(const struct scope *scope, const struct location *location)
{
    return *location->name && per_host_matches(&scope->per_host, location->name);
}

/* ---- hidden files ---- */

static bool is_hidden_in_home(const struct scope *scope, const char *path)
{
    const char *name = program_last_name(path);
    return *name == '.' && *scope->home && path_lies_in(path, scope->home) &&
           rest_below(path, scope->home) == name;
}

enum sight scope_judge(const struct scope *scope, const struct location *entry,
                       const struct stat *status)
{
    const bool is_directory = S_ISDIR(status->st_mode);
    if ((!scope->since_us && path_lies_in(entry->path, scope->root)) ||
        map_get_flags(&scope->made, inode_key(status)))
        return SIGHT_SHOWN;
    const enum ignore_reason reason = ignore_reason(&scope->ignored, entry->path, entry->name,
                                                    is_directory);
    const bool is_left_out = reason || entry->is_ignored;
    if (ssh_keys_include(&scope->keys, entry->path, status) ||
        (is_left_out && ignore_is_secret(entry->path, is_directory)))
        return SIGHT_DENIED;
    if (reason == IGNORE_AS_VERSION_CONTROL || reason == IGNORE_AS_ENVIRONMENT ||
        is_hidden_in_home(scope, entry->path)) {
        const uint64_t since_us = scope->since_us ? scope->since_us : scope->opened_us;
        return file_birth_us(entry->path, status) >= since_us ? SIGHT_SHOWN : SIGHT_DENIED;
    }
    if (!is_left_out || file_ctime_ns(status) / NS_PER_US >= scope->since_us)
        return SIGHT_SHOWN;
    return is_directory ? SIGHT_UNLISTED : SIGHT_IGNORED;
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
