/* SPDX-License-Identifier: BSD-3-Clause */
/* A process pins versions before it looks for them, under a shared lock on PRUNING. A pruner takes
 * that lock alone, so it sees the pin of each version that somebody has found. */
#include "run/mirror/mirror.h"

#include "base/each.h"
#include "base/hash.h"
#include "base/names.h"
#include "os/cache.h"
#include "os/clock.h"
#include "run/mirror/progress.h"
#include "run/util/system.h"
#include "run/util/tree.h"
#include "settings/places.h"
#include "system/descriptors.h"
#include "system/filesystem.h"
#include "system/rand.h"
#include "system/self.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define FILES "/files"
#define PINS "/pins/"
#define RETURNED "/returned"
#define CHECKED "/checked"
#define PRUNING "pruning"
/* The pins that need no process. */
#define PIN_WHOLE "whole"
#define PIN_PARTIAL "partial"
#define PIN_COMING "coming"

enum { FIELD_BYTES = 17, VERSION_LENGTH = 3 * FIELD_BYTES - 1 };

enum { TALLY_UNIT = 16 << 10 }; /* bytes; each file takes at least one, which limits their number */

enum { RETURNED_SHARE = 4 }; /* returned files take at most a quarter of the free space */
enum { REMOVALS_MIN = 256 }; /* that a pruner makes however late it is */

/* The fields of a name in files/. */
struct version_name {
    uint64_t name, digest, key;
    bool is_part;
};

/* ---- names ---- */

static uint64_t name_hash(const struct inventory_entry *entry)
{
    const bool has_hard_links = *entry->target && !inventory_followed(entry, NULL);
    return path_key(has_hard_links ? entry->target : entry->name);
}

static mode_t version_mode(const struct inventory_entry *entry)
{
    return ((mode_t)entry->permissions & 0555) | S_IRUSR;
}

/* Journals name the files of old digests by such keys too. */
static uint64_t hash_digest(uint64_t hash, struct digest digest)
{
    hash = hash_number(hash, digest.low);
    return digest.high ? hash_number(hash, digest.high) : hash;
}

uint64_t mirror_key(const struct inventory_entry *entry)
{
    const uint64_t content = hash_digest(name_hash(entry), entry->digest);
    return hash_number(hash_number(content, entry->mtime_ns), version_mode(entry));
}

const char *folder_key(const struct inventory_entry *entry, char key[FOLDER_KEY_BYTES])
{
    str_format(key, FOLDER_KEY_BYTES, "%016" PRIx64,
               hash_digest(path_key(entry->name), entry->digest));
    return key;
}

const char *mirror_path(const struct mirror *mirror, const struct inventory_entry *entry,
                        char path[PATH_BYTES])
{
    return path_format(path, "%s" FILES "/%016" PRIx64 "-%016" PRIx64 "-%016" PRIx64, mirror->path,
                       name_hash(entry), entry->digest.low, mirror_key(entry));
}

const char *mirror_files(const struct mirror *mirror, char path[PATH_BYTES])
{
    return path_format(path, "%s" FILES, mirror->path);
}

static bool parse_name(const char *text, struct version_name *version)
{
    if (strlen(text) < VERSION_LENGTH)
        return false;
    const char *digest = text + FIELD_BYTES, *key = digest + FIELD_BYTES;
    *version = (struct version_name){strtoull(text, NULL, 16), strtoull(digest, NULL, 16),
                                     strtoull(key, NULL, 16), text[VERSION_LENGTH] != '\0'};
    return true;
}

/* Appends the names in files/ to the word list. */
static void list_files(const char *mirror, struct strbuf *names)
{
    DIR *entries = opendir(path_format((char[PATH_BYTES]){0}, "%s" FILES, mirror));
    if (!entries)
        return;
    for (const struct dirent *entry; (entry = readdir(entries));)
        words_add(names, entry->d_name);
    closedir(entries);
}

/* ---- the place ---- */

static void add_size(void *bytes, const char *path, const char *name, const struct stat *status)
{
    struct cache_record record;
    *(uint64_t *)bytes += cache_read_record(path, &record) ? record.size_bytes : walk_bytes(path);
}

/* False if |bytes| would not be free even without all mirrors. Then none is given up for them. */
static bool may_fit(const struct mirror *mirror, uint64_t bytes)
{
    char folder[PATH_BYTES];
    uint64_t room_bytes = tree_free_bytes(mirror->path);
    if (room_bytes < bytes)
        file_each(path_format(folder, "%s/..", mirror->path), add_size, &room_bytes);
    return room_bytes >= bytes;
}

/* Makes room for a mirror of |total_bytes| at the cost of unused mirrors. False if it cannot. */
static bool clear_place(const struct mirror *mirror, uint64_t total_bytes)
{
    if (tree_free_bytes(mirror->path) >= total_bytes)
        return true;
    if (!may_fit(mirror, total_bytes))
        return false;
    const uint64_t present_bytes = walk_bytes(mirror->path);
    const uint64_t lacking_bytes = total_bytes - MIN_OF(present_bytes, total_bytes);
    cache_trim_large(mirror->path, lacking_bytes);
    return tree_free_bytes(mirror->path) >= lacking_bytes;
}

/* Some file systems have no limit, and report no files. */
static bool takes_files(const char *path)
{
    enum { FREE_FILES_MIN = 100 };
    struct statvfs disk;
    return statvfs(path, &disk) < 0 || disk.f_files == 0 || disk.f_favail >= FREE_FILES_MIN;
}

/* A large mirror does not fall back on a place in memory, which the jobs would then lack. */
static bool choose_place(struct mirror *mirror, const char *name, uint64_t total_bytes)
{
    const bool is_large = total_bytes > INVENTORY_SMALL.bytes;
    struct strbuf refusals = {0};
    bool suits = false;
    size_t next = 0, count = 0;
    while (!suits && places_make(PLACE_COPIES, &next, name, 0, mirror->path, &refusals)) {
        const bool is_first = ++count == 1 && refusals.length == 0;
        if (is_first || !is_large || !filesystem_is_in_memory(mirror->path))
            suits = takes_files(mirror->path) && clear_place(mirror, total_bytes);
        if (!suits)
            rmdir(mirror->path);
    }
    strbuf_fini(&refusals);
    return suits;
}

/* A file server has its files on the disk once they are closed, and its clients boot apart. */
static uint64_t boot_of(const char *path)
{
    char boot[64] = "";
    if (filesystem_kind(path) != FILESYSTEM_REMOTE)
        self_boot_id(boot, sizeof(boot));
    return path_key(boot);
}

static int make_private(const char *path)
{
    return mkdir(path, S_IRWXU) == 0 || errno == EEXIST ? 0 : -1;
}

static const char *own_pin(const struct mirror *mirror, char path[PATH_BYTES])
{
    return path_format(path, "%s" PINS "%016" PRIx64, mirror->path, mirror->pin_number);
}

int mirror_open(struct mirror *mirror, const char *project, uint64_t total_bytes,
                const char *fallback)
{
    char name[64], path[PATH_BYTES];
    if (*mirror->path && file_mode(own_pin(mirror, path)) && file_mode(mirror_files(mirror, path)))
        return 0;
    mirror_close(mirror);
    *mirror = (struct mirror){
        .project = project, .pin_fd = -1, .used_fd = -1, .pin_number = rand_u64()};
    str_format(name, sizeof(name), FOLDER_CACHE "/%016" PRIx64, path_key(project));
    if (!choose_place(mirror, name, total_bytes) &&
        tree_make(path_format(mirror->path, "%s/%s", fallback, name)) < 0)
        return -1;
    mirror->used_fd = cache_hold(mirror->path, true);
    mirror->boot = boot_of(mirror->path);
    if (make_private(mirror_files(mirror, path)) < 0)
        return -1;
    return make_private(path_format(path, "%s" PINS, mirror->path));
}

/* The recorded size is an upper bound until the next complete pruning. */
static void record_growth(const struct mirror *mirror, uint64_t bytes)
{
    struct cache_record record;
    cache_read_record(mirror->path, &record);
    cache_record(mirror->path, mirror->project, record.size_bytes + bytes);
}

void mirror_close(struct mirror *mirror)
{
    if (!*mirror->path)
        return;
    if (mirror->newly_checked.count > 0)
        mirror_sync_checks(mirror);
    if (mirror->returned_bytes > 0)
        record_growth(mirror, mirror->returned_bytes);
    fd_close(&mirror->pin_fd);
    unlink(own_pin(mirror, (char[PATH_BYTES]){0}));
    fd_close(&mirror->used_fd);
    pair_table_fini(&mirror->pinned);
    pair_table_fini(&mirror->checked);
    map_fini(&mirror->found);
    *mirror->path = '\0';
}

/* ---- checks ---- */

/* It has no ctime, which moves with each hard link of a tree. */
static uint64_t stamp_of_status(const struct mirror *mirror, const struct stat *status)
{
    const uint64_t file = hash_number(hash_number(mirror->boot, status->st_ino), status->st_mode);
    return hash_number(hash_number(file, (uint64_t)status->st_size), file_mtime_ns(status));
}

/* 0 if there is no such file. */
static uint64_t stamp_of(const struct mirror *mirror, const char *path)
{
    struct stat status;
    return lstat(path, &status) == 0 ? stamp_of_status(mirror, &status) : 0;
}

void mirror_distrust(const struct mirror *mirror)
{
    if (*mirror->path)
        unlink(path_format((char[PATH_BYTES]){0}, "%s" CHECKED, mirror->path));
}

bool mirror_has(struct mirror *mirror, const struct inventory_entry *entry)
{
    char path[PATH_BYTES];
    const uint64_t stamp = pair_table_get(&mirror->checked, mirror_key(entry));
    const bool is_there = stamp && stamp == stamp_of(mirror, mirror_path(mirror, entry, path));
    if (is_there)
        set_add(&mirror->found, mirror_key(entry));
    else
        map_remove(&mirror->found, mirror_key(entry));
    return is_there;
}

bool mirror_has_seen(const struct mirror *mirror, const struct inventory_entry *entry,
                     const struct stat *status)
{
    const uint64_t key = mirror_key(entry);
    return map_get_flags(&mirror->found, key) &&
           pair_table_get(&mirror->checked, key) == stamp_of_status(mirror, status);
}

void mirror_approve(struct mirror *mirror, const struct inventory_entry *entry)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, timespec_of_ns(entry->mtime_ns)};
    char path[PATH_BYTES];
    chmod(mirror_path(mirror, entry, path), version_mode(entry));
    utimensat(AT_FDCWD, path, times, 0);
    pair_table_add(&mirror->newly_checked, mirror_key(entry), stamp_of(mirror, path));
}

/* If two processes store at once, the versions of one are only compared again. */
void mirror_sync_checks(struct mirror *mirror)
{
    char path[PATH_BYTES];
    const bool has_news = mirror->newly_checked.count > 0;
    pair_table_fini(&mirror->checked);
    mirror->checked = mirror->newly_checked;
    mirror->newly_checked = (struct pair_table){0};
    pair_table_load(&mirror->checked, path_format(path, "%s" CHECKED, mirror->path));
    if (has_news)
        pair_table_save(&mirror->checked, path);
}

/* ---- pins ---- */

static int lock_shared(const char *path)
{
    const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd >= 0)
        flock(fd, LOCK_SH);
    return fd;
}

int mirror_pin(struct mirror *mirror, const struct inventory_entry *entry,
               const struct strbuf *inventory)
{
    char path[PATH_BYTES];
    pair_table_fini(&mirror->pinned);
    pair_table_add(&mirror->pinned, mirror_key(entry), 1 + entry->size_bytes);
    INVENTORY_EACH(file, inventory)
        if (file.kind == INVENTORY_FILE)
            pair_table_add(&mirror->pinned, mirror_key(&file), 1 + file.size_bytes);
    int pruning_fd = lock_shared(path_format(path, "%s/" PRUNING, mirror->path));
    fd_close(&mirror->pin_fd);
    if (pair_table_save(&mirror->pinned, own_pin(mirror, path)) == 0)
        mirror->pin_fd = lock_shared(path);
    fd_close(&pruning_fd);
    return mirror->pin_fd < 0 ? -1 : 0;
}

static bool is_older(const struct stat *status, uint64_t days)
{
    return file_ctime_ns(status) / NS_PER_S + days * S_PER_DAY < clock_wall_us() / US_PER_S;
}

/* On a file system without locks only its age tells. */
static bool is_abandoned(const char *pin, const struct stat *status)
{
    int fd = open(pin, O_RDWR | O_CLOEXEC);
    const bool is_free = fd >= 0 && (flock(fd, LOCK_EX | LOCK_NB) == 0 ||
                                     (errno != EWOULDBLOCK && is_older(status, CACHE_DAYS)));
    fd_close(&fd);
    return is_free;
}

static void read_pin(void *kept, const char *path, const char *name, const struct stat *status)
{
    if (str_has_any_prefix(name, NAMES(PIN_WHOLE, PIN_PARTIAL, PIN_COMING)) ||
        !is_abandoned(path, status))
        pair_table_load(kept, path);
    else
        unlink(path);
}

/* Returns how many have gone. A file of another name is a draft, which may still be in use. */
static size_t remove_files(const char *mirror, const struct pair_table *kept, uint64_t until_us)
{
    char path[PATH_BYTES];
    struct strbuf names = {0};
    struct version_name version;
    struct stat status;
    size_t count = 0;
    list_files(mirror, &names);
    WORDS_EACH(name, &names) {
        const bool is_version = parse_name(name, &version);
        if (is_version && !version.is_part && pair_table_get(kept, version.key))
            continue;
        path_format(path, "%s" FILES "/%s", mirror, name);
        const bool is_unpinned = is_version && !pair_table_get(kept, version.key);
        const bool is_forgotten = lstat(path, &status) == 0 && is_older(&status, CACHE_DAYS);
        if ((is_unpinned || is_forgotten) && unlink(path) == 0)
            count++;
        if (count >= REMOVALS_MIN && now_us() > until_us)
            break;
    }
    strbuf_fini(&names);
    return count;
}

static void forget_checks(const char *mirror, const struct pair_table *kept)
{
    char path[PATH_BYTES];
    struct pair_table all = {0}, left = {0};
    pair_table_load(&all, path_format(path, "%s" CHECKED, mirror));
    ARRAY_EACH(check, all.items, all.count)
        if (pair_table_get(kept, check->key))
            pair_table_add(&left, check->key, check->value);
    pair_table_save(&left, path);
    pair_table_fini(&all);
    pair_table_fini(&left);
}

static uint64_t total_of(const struct pair_table *pinned)
{
    uint64_t bytes = 0;
    ARRAY_EACH(pin, pinned->items, pinned->count)
        bytes += pin->value - 1;
    return bytes;
}

static void prune_until(const char *mirror, uint64_t until_us)
{
    struct cache_record record;
    char path[PATH_BYTES];
    struct pair_table kept = {0};
    bool is_held;
    const int fd = cache_lock(mirror, PRUNING, true, &is_held);
    if (fd < 0)
        return;
    file_each(path_format(path, "%s" PINS, mirror), read_pin, &kept);
    const size_t count = remove_files(mirror, &kept, until_us);
    const bool is_complete = count < REMOVALS_MIN || now_us() <= until_us;
    if (count > 0)
        forget_checks(mirror, &kept);
    if (is_complete && cache_read_record(mirror, &record) && record.size_bytes != total_of(&kept))
        cache_record(mirror, record.owner, total_of(&kept));
    close(fd);
    pair_table_fini(&kept);
}

void mirror_prune(const char *mirror)
{
    prune_until(mirror, NEVER);
}

void mirror_keep_coming(const struct mirror *mirror)
{
    char path[PATH_BYTES];
    pair_table_save(&mirror->pinned, path_format(path, "%s" PINS PIN_COMING, mirror->path));
}

void mirror_commit(struct mirror *mirror, bool is_bare, uint64_t until_us)
{
    char path[PATH_BYTES];
    if (!is_bare)
        unlink(path_format(path, "%s" PINS PIN_COMING, mirror->path));
    unlink(path_format(path, "%s" PINS PIN_PARTIAL, mirror->path));
    path_format(path, "%s" PINS "%s", mirror->path, is_bare ? PIN_PARTIAL : PIN_WHOLE);
    pair_table_save(&mirror->pinned, path);
    file_remove_tree(path_format(path, "%s" RETURNED, mirror->path));
    record_growth(mirror, 0);
    prune_until(mirror->path, until_us);
    cache_trim_large(mirror->path, 0);
}

int mirror_make_room(struct mirror *mirror, uint64_t bytes, struct strbuf *problem)
{
    char needed[SIZE_TEXT_BYTES], left[SIZE_TEXT_BYTES];
    const bool has_chance = may_fit(mirror, bytes);
    if (has_chance)
        cache_trim_large(mirror->path, bytes);
    if (has_chance && tree_free_bytes(mirror->path) < bytes)
        mirror_commit(mirror, false, NEVER);
    if (tree_free_bytes(mirror->path) >= bytes) {
        record_growth(mirror, bytes);
        return 0;
    }
    return text_fail(problem,
                     "it needs %s for this directory, but has only %s free in %s; make room, set "
                     "XDG_CACHE_HOME in ~/.pvmprofile there, or list parts in .pvmignore",
                     size_text(bytes, needed), size_text(tree_free_bytes(mirror->path), left),
                     mirror->path);
}

/* ---- the stock ---- */

static const char *returned_path(const struct mirror *mirror, const char *name,
                                 char path[PATH_BYTES])
{
    return path_format(path, "%s" RETURNED "/%016" PRIx64, mirror->path, path_key(name));
}

/* Results may be endless, and the next jobs need the disk. A quota does not show as free space, so
 * all processes together keep no more than a run may send unasked. */
static bool reserve_returned(const struct mirror *mirror, uint64_t bytes)
{
    char path[PATH_BYTES];
    mkdir(path_format(path, "%s" RETURNED, mirror->path), S_IRWXU);
    const int fd = open(path_format(path, "%s" RETURNED "/tally", mirror->path),
                        O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return false;
    const uint64_t limit = MIN_OF(tree_free_bytes(mirror->path) / RETURNED_SHARE,
                                  INVENTORY_LIMIT.bytes);
    const uint64_t units = (uint64_t)lseek(fd, 0, SEEK_END) + bytes / TALLY_UNIT + 1;
    const bool fits = units <= limit / TALLY_UNIT && ftruncate(fd, (off_t)units) == 0;
    close(fd);
    return fits;
}

void mirror_keep_returned(struct mirror *mirror, const char *source, const char *name)
{
    char path[PATH_BYTES];
    struct stat status;
    if (!*mirror->path || lstat(source, &status) < 0 || status.st_size == 0 ||
        !reserve_returned(mirror, (uint64_t)status.st_size))
        return;
    unlink(returned_path(mirror, name, path));
    if (link(source, path) == 0 || file_copy(source, path, S_IRUSR, 0) == 0)
        mirror->returned_bytes += (uint64_t)status.st_size;
    else
        unlink(path);
}

static void index_name(struct map *index, uint64_t key, const char *name)
{
    need_memory(map_put(index, key, (void *)name) == 0);
}

void mirror_stock_list(struct mirror_stock *stock, const struct mirror *mirror)
{
    struct version_name version;
    mirror_stock_fini(stock);
    list_files(mirror->path, &stock->names);
    WORDS_EACH(name, &stock->names) {
        if (!parse_name(name, &version))
            continue;
        if (version.is_part)
            index_name(&stock->parts, version.key, name);
        else if (version.digest)
            index_name(&stock->by_digest, version.digest, name);
        if (!version.is_part || !map_get(&stock->by_name, version.name))
            index_name(&stock->by_name, version.name, name);
    }
}

static bool find_indexed(const struct mirror *mirror, const struct map *index, uint64_t key,
                         char path[PATH_BYTES])
{
    const char *name = map_get(index, key);
    return name && file_mode(path_format(path, "%s" FILES "/%s", mirror->path, name));
}

bool mirror_find_part(const struct mirror *mirror, const struct mirror_stock *stock,
                      const struct inventory_entry *entry, char path[PATH_BYTES])
{
    return digest_is_known(entry->digest) &&
           find_indexed(mirror, &stock->parts, mirror_key(entry), path);
}

/* The digest finds a file that was renamed. */
bool mirror_find_base(const struct mirror *mirror, const struct mirror_stock *stock,
                      const struct inventory_entry *entry, char path[PATH_BYTES])
{
    return find_indexed(mirror, &stock->by_digest, entry->digest.low, path) ||
           file_mode(returned_path(mirror, entry->name, path)) ||
           find_indexed(mirror, &stock->by_name, name_hash(entry), path);
}

void mirror_stock_fini(struct mirror_stock *stock)
{
    strbuf_fini(&stock->names);
    map_fini(&stock->by_name);
    map_fini(&stock->by_digest);
    map_fini(&stock->parts);
}
