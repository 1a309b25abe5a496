/* SPDX-License-Identifier: BSD-3-Clause */
/* Searches breadth first, and the folders that have changed before the others. */
#include "system/kept_files.h"

#include "base/str.h"
#include "base/time_units.h"
#include "system/filesystem.h"
#include "system/self.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { TICK_US = 10000 }; /* the times of files lag by up to a tick */

struct queue {
    struct strbuf folders; /* each "" or with a last slash, and ended by NUL */
    size_t next;
    size_t looks_left;
};

struct search {
    int top;
    dev_t device;
    uint64_t since_us;
    struct queue changed, unchanged;
};

static uint64_t us_of(struct timespec time)
{
    return (uint64_t)time.tv_sec * US_PER_S + (uint64_t)time.tv_nsec / NS_PER_US;
}

void kept_mark(const char *folder, bool is_lenient, char mark[KEPT_MARK_BYTES])
{
    struct stat status;
    char boot[sizeof("01234567-0123-0123-0123-0123456789ab")] = "";
    *mark = '\0';
    if (stat(folder, &status) < 0)
        return;
    const size_t length = str_format(mark, KEPT_MARK_BYTES,
                                     "%llu:", (unsigned long long)status.st_ino);
    if (is_lenient || filesystem_kind(folder) != FILESYSTEM_LOCAL)
        return;
    self_boot_id(boot, sizeof(boot));
    str_format(mark + length, KEPT_MARK_BYTES - length, "%llu:%s",
               (unsigned long long)status.st_dev, boot);
}

bool kept_is_apart(const char *folder, const char *mark)
{
    char own[KEPT_MARK_BYTES];
    kept_mark(folder, false, own);
    return !str_has_prefix(own, mark) && !str_has_prefix(mark, own);
}

static bool may_be_result(const char *name)
{
    return *name != '.' && !str_equal(name, "__pycache__") && !str_equal(name, "pvm") &&
           !str_has_prefix(name, "pvm-") && !str_has_prefix(name, "pvmd.") &&
           !str_has_prefix(name, "pvml.");
}

static bool is_new(const struct search *search, const struct stat *status)
{
    return us_of(status->st_ctim) + TICK_US >= search->since_us;
}

static void queue_folder(struct search *search, const char *folder, const struct stat *status)
{
    struct queue *queue = is_new(search, status) ? &search->changed : &search->unchanged;
    strbuf_addf(&queue->folders, "%s%s%c", folder, *folder ? "/" : "", 0);
}

/* Queues |name| if it is a folder. Returns true, and fills |file|, if it is a new file of ours. */
static bool examine_entry(struct search *search, const char *name, struct kept_file *file)
{
    struct stat status;
    if (fstatat(search->top, name, &status, AT_SYMLINK_NOFOLLOW) < 0)
        return false;
    if (S_ISDIR(status.st_mode) && status.st_dev == search->device)
        queue_folder(search, name, &status);
    if (!S_ISREG(status.st_mode) || status.st_uid != geteuid() || !is_new(search, &status))
        return false;
    str_copy(file->name, sizeof(file->name), name);
    file->size_bytes = (uint64_t)status.st_size;
    file->mtime_us = us_of(status.st_mtim);
    return true;
}

static bool search_next_folder(struct search *search, struct queue *queue, struct kept_file *file)
{
    char name[KEPT_NAME_BYTES];
    bool is_found = false;
    const size_t length = str_format(name, sizeof(name), "%s", queue->folders.text + queue->next);
    queue->next += length + 1;
    const int fd = openat(search->top, length ? name : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *entries = fd < 0 ? NULL : fdopendir(fd);
    if (!entries) {
        if (fd >= 0)
            close(fd);
        return false;
    }
    for (struct dirent *entry; !is_found && queue->looks_left > 0 && (entry = readdir(entries));) {
        queue->looks_left--;
        is_found = may_be_result(entry->d_name) && /* one byte is left for a folder's slash */
                   str_copy(name + length, sizeof(name) - 1 - length, entry->d_name) == 0 &&
                   examine_entry(search, name, file);
    }
    closedir(entries);
    return is_found;
}

static bool has_next(const struct queue *queue)
{
    return queue->next < queue->folders.length && queue->looks_left > 0;
}

bool kept_find(const char *folder, uint64_t age_us, struct kept_file *file)
{
    struct timespec now;
    struct stat status;
    bool is_found = false;
    clock_gettime(CLOCK_REALTIME, &now);
    struct search search = {.top = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                            .since_us = us_of(now) - MIN_OF(age_us, us_of(now)),
                            .changed.looks_left = KEPT_NEW_LOOKS_MAX,
                            .unchanged.looks_left = KEPT_OLD_LOOKS_MAX};
    if (search.top < 0)
        return false;
    if (fstat(search.top, &status) == 0) {
        search.device = status.st_dev;
        queue_folder(&search, "", &status);
    }
    while (!is_found && (has_next(&search.changed) || has_next(&search.unchanged)))
        is_found = search_next_folder(
            &search, has_next(&search.changed) ? &search.changed : &search.unchanged, file);
    close(search.top);
    strbuf_fini(&search.changed.folders);
    strbuf_fini(&search.unchanged.folders);
    return is_found;
}

/* Some file systems show only whole seconds. An open() makes NFS ask its server. */
bool kept_is_here(const struct kept_file *file)
{
    struct stat status;
    const int fd = open(file->name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const bool is_there = fd >= 0 && fstat(fd, &status) == 0;
    if (fd >= 0)
        close(fd);
    if (!is_there || (uint64_t)status.st_size != file->size_bytes)
        return false;
    const uint64_t own_us = us_of(status.st_mtim);
    const bool have_fractions = own_us % US_PER_S && file->mtime_us % US_PER_S;
    const uint64_t unit_us = have_fractions ? 1 : US_PER_S;
    return own_us / unit_us == file->mtime_us / unit_us;
}
