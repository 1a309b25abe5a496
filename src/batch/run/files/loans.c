/* SPDX-License-Identifier: BSD-3-Clause */
/* An entry is a link to the lent path, and is named by its stamp. A claim is a shared lock on the
 * byte of the lock file whose offset is a hash of the path. */
#include "run/files/loans.h"

#include "base/hash.h"
#include "run/util/tree.h"
#include "settings/places.h"
#include "system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr off_t TURN_OFFSET = 0; /* locked to make a claim or to take something back */

static struct {
    char path[PLACE_PATH_BYTES];
    int lock_fd;
    struct map claims; /* an offset -> the number of this process's claims */
} account = {.lock_fd = -1};

static bool open_account(bool makes)
{
    char host[256] = "", name[PATH_BYTES];
    struct strbuf refusals = {};
    if (account.lock_fd >= 0)
        return true;
    gethostname(host, sizeof(host) - 1);
    path_format(name, LOANS_PLACE "/%016" PRIx64, path_key(host));
    if (places_find(PLACE_STATE, name, account.path) ||
        (makes && places_make(PLACE_STATE, &(size_t){0}, name, 0, account.path, &refusals)))
        account.lock_fd = open(path_format(name, "%s/lock", account.path),
                               O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    strbuf_fini(&refusals);
    return account.lock_fd >= 0;
}

/* ---- claims ---- */

static off_t offset_of(const char *path, size_t length)
{
    return (off_t)(hash_bytes(HASH_BEGIN, path, length) >> 2) + 1;
}

static void set_lock(off_t offset, short type)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = offset, .l_len = 1};
    while (fcntl(account.lock_fd, F_SETLKW, &lock) < 0 && errno == EINTR)
        continue;
}

static bool is_claimed(const char *path)
{
    for (size_t end = 0; path[end];) {
        end += 1 + strcspn(path + end + 1, "/");
        const off_t offset = offset_of(path, end);
        struct flock lock = {
            .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = offset, .l_len = 1};
        if (map_get_flags(&account.claims, (uint64_t)offset) > 0 ||
            (fcntl(account.lock_fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK))
            return true;
    }
    return false;
}

bool loans_claim(const char *path)
{
    const off_t offset = offset_of(path, strlen(path));
    const unsigned count = map_get_flags(&account.claims, (uint64_t)offset);
    if (account.lock_fd < 0)
        loans_sweep();
    if (!open_account(true))
        return false;
    need_memory(map_put_flags(&account.claims, (uint64_t)offset, count + 1) == 0);
    if (count == 0) {
        set_lock(TURN_OFFSET, F_WRLCK);
        set_lock(offset, F_RDLCK);
        set_lock(TURN_OFFSET, F_UNLCK);
    }
    return true;
}

void loans_release(const char *path)
{
    const off_t offset = offset_of(path, strlen(path));
    const unsigned count = map_get_flags(&account.claims, (uint64_t)offset);
    if (count > 1) {
        need_memory(map_put_flags(&account.claims, (uint64_t)offset, count - 1) == 0);
    } else if (count == 1) {
        map_remove(&account.claims, (uint64_t)offset);
        set_lock(offset, F_UNLCK);
    }
}

/* ---- entries ---- */

static const char *entry_of(uint64_t stamp, char entry[PATH_BYTES])
{
    return path_format(entry, "%s/%" PRIx64, account.path, stamp);
}

uint64_t loans_add(const char *path)
{
    char entry[PATH_BYTES];
    struct stat status;
    if (account.lock_fd < 0 || lstat(path, &status) < 0)
        return 0;
    loans_forget(file_stamp(&status)); /* a directory may have got the inode of an earlier one */
    (void)!symlink(path, entry_of(file_stamp(&status), entry));
    return file_stamp(&status);
}

void loans_forget(uint64_t stamp)
{
    unlink(entry_of(stamp, (char[PATH_BYTES]){0}));
}

struct sweep {
    bool has_removed;
    bool gives_up; /* on directories that are not empty */
};

static void settle_entry(struct sweep *sweep, uint64_t stamp)
{
    char entry[PATH_BYTES], path[PATH_BYTES] = "";
    struct stat status;
    if (readlink(entry_of(stamp, entry), path, sizeof(path) - 1) <= 0)
        return;
    const bool is_as_lent = lstat(path, &status) == 0 && file_stamp(&status) == stamp;
    if (is_as_lent && is_claimed(path))
        return;
    const bool is_removed = is_as_lent && remove(path) == 0;
    sweep->has_removed |= is_removed;
    if (is_removed || !is_as_lent || sweep->gives_up)
        unlink(entry);
}

void loans_take_back(uint64_t stamp)
{
    set_lock(TURN_OFFSET, F_WRLCK);
    settle_entry(&(struct sweep){}, stamp);
    set_lock(TURN_OFFSET, F_UNLCK);
}

static void visit_entry(void *sweep, const char *path, const char *name, const struct stat *status)
{
    settle_entry(sweep, strtoull(name, nullptr, 16));
}

static bool has_any_claim(void)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = TURN_OFFSET + 1};
    return account.claims.count > 0 ||
           (fcntl(account.lock_fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK);
}

/* It repeats, because a directory can go only after its content. One that has other files when all
 * jobs have ended is the host's from then on. */
void loans_sweep(void)
{
    struct sweep sweep;
    if (!open_account(false))
        return;
    set_lock(TURN_OFFSET, F_WRLCK);
    do {
        sweep = (struct sweep){};
        file_each(account.path, visit_entry, &sweep);
    } while (sweep.has_removed);
    if (!has_any_claim())
        file_each(account.path, visit_entry, &(struct sweep){.gives_up = true});
    set_lock(TURN_OFFSET, F_UNLCK);
}
