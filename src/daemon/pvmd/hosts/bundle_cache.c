/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps this daemon's bundle, and removes expired ones. */
#include "pvmd/hosts/bundle_cache.h"

#include "base/copies.h"
#include "base/loader.h"
#include "base/mem.h"
#include "base/program.h"
#include "deploy/bundle.h"
#include "os/cache.h"
#include "os/fds.h"
#include "os/spawn.h"
#include "pvmd/hosts/bundle_file.h"
#include "pvmd/hosts/launcher.h"
#include "settings/places.h"
#include "system/descriptors.h"
#include "system/file.h"
#include "system/walk.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIBRARY_PATH "LD_LIBRARY_PATH"

static char folder[PATH_MAX]; /* CACHE/HASH */
static atomic_bool is_entered; /* threads read |folder| and |members| only after this is set */
static char libc_folder[PATH_MAX];
static int used_fd = -1;

enum { MEMBERS_MAX = 64 };

static struct member {
    char *path;
    int fd;
} members[MEMBERS_MAX];
static size_t member_count;

/* ---- a deleted cache ---- */

static void open_member(void *context, const char *path, const char *name,
                        const struct stat *status)
{
    if (!S_ISREG(status->st_mode) || status->st_size == 0 || member_count == MEMBERS_MAX ||
        strstr(name, "/" CACHE_DRAFT_PREFIX))
        return;
    char *copy = mem_strdup(path);
    if (copy)
        members[member_count++] = (struct member){copy, open(path, O_RDONLY | O_CLOEXEC)};
}

/* Others can make names in a temporary place, so the new folders are checked as the first were. */
static bool make_folder(void)
{
    char path[PLACE_PATH_BYTES];
    const char *hash = program_last_name(folder);
    struct place place = {.kind = PLACE_COPIES};
    struct strbuf refusals = {0};
    str_format(place.path, sizeof(place.path), "%.*s", (int)(hash - folder - 1), folder);
    place.is_temporary = str_equal(program_last_name(place.path), "agent");
    const bool is_made = place_make(&place, hash, 0, path, &refusals);
    strbuf_fini(&refusals);
    return is_made;
}

static void restore_member(const struct member *member)
{
    struct stat status;
    char *bytes = fstat(member->fd, &status) == 0 ? mem_calloc(1, (size_t)status.st_size) : NULL;
    if (bytes && pread(member->fd, bytes, (size_t)status.st_size, 0) == status.st_size &&
        file_make_parents(member->path, S_IRWXU) == 0)
        file_replace(member->path, bytes, (size_t)status.st_size, FILE_EXECUTABLE);
    mem_free(bytes);
}

static bool is_whole(void)
{
    for (size_t i = 0; i < member_count; i++)
        if (access(members[i].path, F_OK) < 0)
            return false;
    return true;
}

static pthread_mutex_t mending = PTHREAD_MUTEX_INITIALIZER; /* also guards |used_fd| */

void bundle_cache_mend(void)
{
    if (!is_entered || is_whole())
        return;
    pthread_mutex_lock(&mending);
    if (make_folder()) {
        fd_close(&used_fd);
        used_fd = cache_hold(folder, true);
        for (size_t i = 0; i < member_count; i++)
            if (access(members[i].path, F_OK) < 0)
                restore_member(&members[i]);
    }
    pthread_mutex_unlock(&mending);
}

/* ---- entry and expiry ---- */

/* A bundle has expired when both its folder and its file `used` are old. */
static void remove_if_expired(void *now_s, const char *path, const char *name,
                              const struct stat *status)
{
    char used_path[PATH_MAX];
    struct stat used;
    if (!bundle_is_expired(name, *(int64_t *)now_s - status->st_mtime))
        return;
    str_format(used_path, sizeof(used_path), "%s/" COPY_USED, path);
    if (lstat(used_path, &used) < 0 || bundle_is_expired(name, *(int64_t *)now_s - used.st_mtime))
        cache_remove_unless_held(path);
}

/* Takes the time from our own fresh mark, since a file server has its own clock. */
static void expire_others(void)
{
    char cache[PATH_MAX];
    struct stat mark;
    if (fstat(used_fd, &mark) < 0)
        return;
    int64_t now_s = mark.st_mtime;
    str_format(cache, sizeof(cache), "%s/..", folder);
    cache_remove_old_drafts(folder, now_s);
    cache_remove_old_drafts(cache, now_s);
    file_each(cache, remove_if_expired, &now_s);
}

static const char *append_libraries(struct strbuf *text, const char *search)
{
    strbuf_addf(text, "%s%s%s/lib", search, *search ? ":" : "", folder);
    return text->failed ? NULL : text->text;
}

static void take_folder(const char *path, bool is_held)
{
    static struct strbuf variable;
    const char *given = getenv(LIBRARY_PATH);
    str_format(folder, sizeof(folder), "%.*s", (int)(program_last_name(path) - path) - 1, path);
    if (is_held) {
        used_fd = cache_hold(folder, true);
        walk_tree(&(struct walk){.visit = open_member}, folder);
    }
    strbuf_addf(&variable, LIBRARY_PATH "=");
    if (append_libraries(&variable, given ? given : ""))
        spawn_put_variable(variable.text);
    is_entered = true;
}

int bundle_cache_enter(const char *own_path, const char *machine)
{
    char path[PATH_MAX];
    const char *original = bundle_file_original(own_path, path);
    const int unpacked = bundle_file_unpack(original);
    if (unpacked <= 0)
        return unpacked;
    const bool is_held = !str_has_prefix(machine, COPY_CLEANING_MACHINE);
    take_folder(original, is_held);
    if (original != own_path)
        str_format(libc_folder, sizeof(libc_folder), "%s/" LOADER_LIBC_FOLDER, folder);
    if (is_held) {
        expire_others();
        launcher_install(folder);
    }
    return 0;
}

void bundle_cache_adopt(const char *path)
{
    take_folder(path, true);
}

bool bundle_cache_is_entered(void)
{
    return is_entered;
}

const char *bundle_cache_folder(void)
{
    return is_entered ? folder : NULL;
}

const char *bundle_cache_libc(void)
{
    return *libc_folder ? libc_folder : NULL;
}

void bundle_cache_renew(void)
{
    pthread_mutex_lock(&mending);
    futimens(used_fd, NULL);
    pthread_mutex_unlock(&mending);
}

const char *bundle_cache_library_path(const char *const *environment, struct strbuf *variable)
{
    for (const char *const *at = environment; is_entered && at && *at; at++) {
        if (str_has_prefix(*at, LIBRARY_PATH "=") && !strstr(*at, folder)) {
            strbuf_addf(variable, LIBRARY_PATH "=");
            return append_libraries(variable, *at + strlen(LIBRARY_PATH "="));
        }
    }
    return NULL;
}
