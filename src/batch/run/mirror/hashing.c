/* SPDX-License-Identifier: BSD-3-Clause */
/* As in git's index, the digest of a file is remembered only if no later write can hide behind the
 * same times. */
#include "run/mirror/hashing.h"

#include "base/hash.h"
#include "os/clock.h"
#include "run/mirror/messages.h"
#include "run/util/folder_state.h"
#include "run/util/tree.h"
#include "system/filesystem.h"
#include "system/open_file.h"

#include <fcntl.h>
#include <unistd.h>

enum {
    FINE_TICK_US = 20 * US_PER_MS, /* of a file's times */
    COARSE_TICK_US = 2 * US_PER_S, /* where they are whole seconds */
    RECENT_US = 60 * US_PER_S,     /* the system writes a mapped page back within this time */
    STAT_BYTES = 2048              /* a look at a file takes this much of a slice */
};

enum { HIGH_HALF, LOW_HALF };

bool hashing_read(struct hasher *hasher, const char *path, uint64_t end_bytes,
                  int64_t *budget_bytes)
{
    char bytes[CHUNK_BYTES];
    ssize_t got = 1;
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    while (got > 0 && hasher->length < end_bytes && *budget_bytes > 0) {
        got = pread(fd, bytes, (size_t)MIN_OF(end_bytes - hasher->length, sizeof(bytes)),
                    (off_t)hasher->length);
        hasher_add(hasher, bytes, (size_t)MAX_OF(got, 0));
        *budget_bytes -= got;
    }
    close(fd);
    *budget_bytes -= MIRROR_OPEN_BYTES;
    return got > 0;
}

/* It has no device, because that may change with a reboot. It has the name, because FAT and sshfs
 * deal out their inodes anew at each mount. */
static uint64_t stamp_of(const char *name, const struct stat *status)
{
    const uint64_t file = hash_number(hash_number(path_key(name), status->st_ino),
                                      (uint64_t)status->st_size);
    return hash_number(hash_number(file, file_mtime_ns(status)), file_ctime_ns(status));
}

/* Only the first write to a mapped page moves the times, and in memory not even that one. To ask
 * for writers is cheap only for our own files on a local disk. Other small files must be old. */
static bool is_at_rest(const char *path, const struct stat *status)
{
    const uint64_t changed_ns = file_ctime_ns(status), now = clock_wall_us();
    const uint64_t age_us = now - MIN_OF(changed_ns / NS_PER_US, now);
    if (age_us < (changed_ns % NS_PER_S ? FINE_TICK_US : COARSE_TICK_US) ||
        filesystem_is_in_memory(path))
        return false;
    if (status->st_size >= MIRROR_SLICE_BYTES ||
        (status->st_uid == geteuid() && filesystem_kind(path) == FILESYSTEM_LOCAL))
        return !open_file_is_written(path);
    return age_us > RECENT_US;
}

static const char *table_in(const char *state, char path[PATH_BYTES])
{
    return path_format(path, "%s/table", state);
}

void hashing_begin(struct hashing *hashing, const char *folder, struct strbuf *inventory)
{
    char state[PATH_BYTES], path[PATH_BYTES];
    *hashing = (struct hashing){
        .folder = folder, .inventory = inventory, .count.total_bytes = inventory_bytes(inventory)};
    if (folder_state_find(folder, FOLDER_STATE_DIGESTS, state))
        pair_table_load(&hashing->earlier, table_in(state, path));
}

static uint64_t listed_key(const char *name, dev_t device, uint64_t size_bytes, uint64_t mtime_ns)
{
    return hash_number(hash_number(hash_number(path_key(name), device), size_bytes), mtime_ns);
}

void hashing_note_listed(struct pair_table *stamps, const char *name, const struct stat *status)
{
    pair_table_add(
        stamps, listed_key(name, status->st_dev, (uint64_t)status->st_size, file_mtime_ns(status)),
        stamp_of(name, status));
}

void hashing_take_listed(struct hashing *hashing, struct pair_table stamps)
{
    hashing->listed = stamps;
    pair_table_sort(&hashing->listed);
}

/* Asks once for each file system in a row, since the question goes to the file server. */
static bool has_ctime(struct hashing *hashing, const char *path, const struct stat *status)
{
    if (hashing->device != status->st_dev)
        hashing->has_ctime = filesystem_has_ctime(path);
    hashing->device = status->st_dev;
    return hashing->has_ctime;
}

static void keep_digest(struct hashing *hashing, uint64_t stamp, struct digest digest)
{
    pair_table_add(&hashing->present, hash_number(stamp, HIGH_HALF), digest.high);
    pair_table_add(&hashing->present, hash_number(stamp, LOW_HALF), digest.low);
}

/* Sets the entry's digest if an earlier run has read the file with this |stamp|. */
static bool recall_digest(struct hashing *hashing, uint64_t stamp)
{
    const struct digest known = {pair_table_get(&hashing->earlier, hash_number(stamp, HIGH_HALF)),
                                 pair_table_get(&hashing->earlier, hash_number(stamp, LOW_HALF))};
    if (!known.high || !known.low)
        return false;
    inventory_set_digest(hashing->inventory, &hashing->entry, known);
    keep_digest(hashing, stamp, known);
    hashing->count.done_bytes += hashing->entry.size_bytes;
    return true;
}

/* The entry's stamp from the listing, if it is on the last file system and that has a real ctime;
 * else 0. */
static uint64_t listed_stamp(const struct hashing *hashing)
{
    const struct inventory_entry *entry = &hashing->entry;
    if (entry->kind != INVENTORY_FILE || !hashing->has_ctime)
        return 0;
    return pair_table_get(&hashing->listed, listed_key(entry->name, hashing->device,
                                                       entry->size_bytes, entry->mtime_ns));
}

/* Sets the entry's digest, or else its stamp if the file has to be read. */
static void begin_entry(struct hashing *hashing, const char *path)
{
    const struct inventory_entry *entry = &hashing->entry;
    struct stat status;
    if (digest_is_known(entry->digest) ||
        (entry->kind != INVENTORY_FILE && entry->kind != INVENTORY_LINK))
        return;
    const uint64_t listed = listed_stamp(hashing);
    if ((listed && recall_digest(hashing, listed)) || !inventory_is_current(entry, path, &status))
        return;
    const uint64_t stamp = stamp_of(entry->name, &status);
    if (entry->kind == INVENTORY_LINK) {
        inventory_set_digest(hashing->inventory, entry, file_digest(path, &status));
    } else if (!has_ctime(hashing, path, &status) || !recall_digest(hashing, stamp)) {
        hashing->stamp = stamp;
        hashing->hasher = hasher_begin();
        hashing->is_at_rest = hashing->has_ctime && is_at_rest(path, &status);
    }
}

static void read_entry(struct hashing *hashing, const char *path, int64_t *budget_bytes)
{
    const struct inventory_entry *entry = &hashing->entry;
    struct hasher *hasher = &hashing->hasher;
    struct stat status;
    const uint64_t start_bytes = hasher->length;
    const bool is_read = hashing_read(hasher, path, entry->size_bytes, budget_bytes);
    hashing->count.done_bytes += hasher->length - start_bytes;
    if (is_read && hasher->length < entry->size_bytes)
        return;
    if (is_read && inventory_is_current(entry, path, &status)) {
        inventory_set_digest(hashing->inventory, entry, hasher_digest(hasher));
        if (hashing->is_at_rest)
            keep_digest(hashing, hashing->stamp, hasher_digest(hasher));
        hashing->has_news |= hashing->is_at_rest;
    }
    hashing->stamp = 0;
}

bool hashing_advance(struct hashing *hashing)
{
    char path[PATH_BYTES];
    if (*hashing->inventory->text) /* it is not whole, and has the digests that it is to have */
        return true;
    for (int64_t budget_bytes = MIRROR_SLICE_BYTES; budget_bytes > 0; budget_bytes -= STAT_BYTES) {
        if (!hashing->stamp && !inventory_next(hashing->inventory, &hashing->entry))
            return true;
        path_format(path, "%s/%s", hashing->folder, hashing->entry.name);
        if (hashing->stamp)
            read_entry(hashing, path, &budget_bytes);
        else
            begin_entry(hashing, path);
    }
    return false;
}

/* Earlier digests are dropped only after a look at the whole folder. */
void hashing_end(struct hashing *hashing)
{
    char state[PATH_BYTES], path[PATH_BYTES];
    if (hashing->has_news && folder_state_make(hashing->folder, FOLDER_STATE_DIGESTS, state)) {
        if (hashing->entry.end < hashing->inventory->length ||
            inventory_is_bare(hashing->inventory) || inventory_has_bare_link(hashing->inventory))
            pair_table_load(&hashing->present, table_in(state, path));
        pair_table_save(&hashing->present, table_in(state, path));
    }
    pair_table_fini(&hashing->earlier);
    pair_table_fini(&hashing->present);
    pair_table_fini(&hashing->listed);
    *hashing = (struct hashing){0};
}

void hashing_describe(const struct hashing *hashing, struct strbuf *line)
{
    transfer_describe(line, "this computer", "has read", hashing->count);
}

bool hashing_run(const char *folder, struct strbuf *inventory,
                 bool (*tell)(void *context, const struct strbuf *line), void *context)
{
    struct hashing hashing;
    bool goes_on = true;
    hashing_begin(&hashing, folder, inventory);
    while (goes_on && !hashing_advance(&hashing)) {
        struct strbuf line = {0};
        hashing_describe(&hashing, &line);
        goes_on = tell(context, &line);
        strbuf_fini(&line);
    }
    hashing_end(&hashing);
    return goes_on;
}
