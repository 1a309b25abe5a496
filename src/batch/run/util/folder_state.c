/* SPDX-License-Identifier: BSD-3-Clause */
/* The key has no device, because that may change with a reboot. */
#include "run/util/folder_state.h"

#include "base/hash.h"
#include "os/cache.h"
#include "os/clock.h"
#include "run/util/tree.h"
#include "settings/places.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ORIGIN "origin"

/* 0 if there is no such folder. */
static uint64_t key_of(const char *folder, char real[PATH_BYTES])
{
    struct stat status;
    return realpath(folder, real) && stat(real, &status) == 0
               ? hash_number(path_key(real), status.st_ino)
               : 0;
}

static bool name_in_place(const char *folder, const char *name, char below[PATH_BYTES])
{
    const uint64_t key = key_of(folder, (char[PATH_BYTES]){0});
    path_format(below, "folders/%016" PRIx64 "/%s", key, name);
    return key != 0;
}

/* The month is for a disk that is not mounted, and for another computer with the same home. */
static void remove_if_orphan(void *context, const char *path, const char *name,
                             const struct stat *status)
{
    char origin[PATH_BYTES], real[PATH_BYTES];
    struct strbuf folder = {0};
    if (file_mtime_ns(status) / NS_PER_S + (uint64_t)CACHE_DAYS * S_PER_DAY <
            clock_wall_us() / US_PER_S &&
        cache_is_marked(path) && read_file(path_format(origin, "%s/" ORIGIN, path), &folder) == 0 &&
        folder.length > 0 && key_of(folder.text, real) != strtoull(name, NULL, 16))
        file_remove_tree(path);
    strbuf_fini(&folder);
}

/* False if the file exists already. */
static bool write_origin(const char *path, const char *real)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return false;
    const bool is_whole = write(fd, real, strlen(real)) == (ssize_t)strlen(real);
    return close(fd) == 0 && is_whole;
}

/* |path| lies in the entry of |folder|. */
static void note_use(const char *folder, const char *path)
{
    char entry[PATH_BYTES], origin[PATH_BYTES], real[PATH_BYTES];
    path_format(entry, "%.*s", (int)(strrchr(path, '/') - path), path);
    utimensat(AT_FDCWD, entry, NULL, 0);
    if (!realpath(folder, real) || !write_origin(path_format(origin, "%s/" ORIGIN, entry), real))
        return;
    cache_mark(entry);
    *strrchr(entry, '/') = '\0';
    file_each(entry, remove_if_orphan, NULL);
}

bool folder_state_find(const char *folder, const char *name, char path[PATH_BYTES])
{
    char below[PATH_BYTES];
    return name_in_place(folder, name, below) && places_find(PLACE_STATE, below, path);
}

bool folder_state_make(const char *folder, const char *name, char path[PATH_BYTES])
{
    char below[PATH_BYTES];
    struct strbuf refusals = {0};
    const bool is_there = name_in_place(folder, name, below) &&
                          (places_find(PLACE_STATE, below, path) ||
                           places_make(PLACE_STATE, &(size_t){0}, below, 0, path, &refusals));
    strbuf_fini(&refusals);
    if (is_there)
        note_use(folder, path);
    return is_there;
}
