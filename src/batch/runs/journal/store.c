/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and appends to the file of a journal. */
#include "runs/journal/store.h"

#include "system/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PIECE_BYTES = 4 * CHUNK_BYTES, SYNC_US = US_PER_S, UNSYNCED_BYTES_MAX = 32 << 20 };
enum { INDEXED_BYTES_MIN = CHUNK_BYTES };
enum ending { ENDS_WHOLE, ENDS_DAMAGED, ENDS_TORN };

static bool apply_record(struct store *store, const struct journal_record *record, uint64_t offset)
{
    const enum catalog_effect effect = catalog_apply(&store->catalog, record, offset);
    need_memory(effect != CATALOG_NO_MEMORY);
    return effect == CATALOG_APPLIED;
}

/* ---- reading ---- */

/* Bytes that are not synchronised yet come from memory, since a failed sync may have lost them. */
static ssize_t read_at(const struct store *store, char *bytes, size_t length, uint64_t offset)
{
    const uint64_t synced = store->length - store->unsynced.length;
    if (store->unsynced.length == 0)
        return pread(store->fd, bytes, length, (off_t)offset);
    if (offset < synced)
        return pread(store->fd, bytes, MIN_OF(length, synced - offset), (off_t)offset);
    length = MIN_OF(length, store->length - MIN_OF(offset, store->length));
    if (length > 0)
        memcpy(bytes, store->unsynced.text + (offset - synced), length);
    return (ssize_t)length;
}

/* Reads whole records. |ending| tells whether a record follows that is all there but wrong. */
static int read_piece(const struct store *store, uint64_t offset, uint64_t limit,
                      struct strbuf *piece, enum ending *ending)
{
    char bytes[CHUNK_BYTES];
    struct journal_record record;
    enum journal_reading reading = JOURNAL_SHORT;
    size_t whole = 0;
    text_cut(piece, 0);
    while (reading == JOURNAL_SHORT && offset + piece->length < limit &&
           (whole == 0 || piece->length < PIECE_BYTES)) {
        const uint64_t at = offset + piece->length;
        const ssize_t got = read_at(store, bytes, MIN_OF(sizeof(bytes), limit - at), at);
        if (got < 0)
            return -1;
        if (got == 0)
            break;
        text_add(piece, bytes, (size_t)got);
        struct rd rest = rd_init(piece->text + whole, piece->length - whole);
        while ((reading = journal_next(&rest, &record)) == JOURNAL_WHOLE)
            whole = piece->length - rd_left(&rest);
    }
    *ending = reading == JOURNAL_DAMAGED ? ENDS_DAMAGED : ENDS_WHOLE;
    if (*ending == ENDS_DAMAGED &&
        journal_is_torn(rd_init(piece->text + whole, piece->length - whole), offset + whole))
        *ending = ENDS_TORN;
    text_cut(piece, whole);
    return 0;
}

int store_read(const struct store *store, uint64_t offset, uint64_t limit, struct strbuf *piece)
{
    enum ending ending;
    if (read_piece(store, offset, limit, piece, &ending) < 0)
        return -1;
    errno = EIO;
    return piece->length == 0 && offset < limit ? -1 : 0;
}

uint64_t store_align(const struct store *store, uint64_t offset)
{
    const struct stretch *stretch = index_next(&store->index, offset);
    char head[JOURNAL_HEAD_BYTES] = {0};
    struct rd in = rd_init(head + sizeof(uint32_t), sizeof(head) - sizeof(uint32_t));
    if (!stretch || stretch->type != JOURNAL_FILLER || offset <= stretch->start)
        return offset;
    read_at(store, head, sizeof(head), offset);
    return rd_u8(&in) == JOURNAL_FILLER && rd_u64(&in) == 0 ? offset : stretch->start;
}

/* Builds the catalog from the first |size| bytes. With |has_index| the stretches of the index are
 * skipped; without, all is read and the index is built too. */
static int scan_file(struct store *store, uint64_t size, bool has_index)
{
    struct strbuf piece = {0};
    struct journal_record record;
    enum ending ending = ENDS_WHOLE;
    int status = 0;
    catalog_fini(&store->catalog);
    if (!has_index)
        index_fini(&store->index);
    for (store->length = JOURNAL_HEADER_BYTES; store->length < size;) {
        const struct stretch *next = has_index ? index_next(&store->index, store->length) : NULL;
        if (next && next->start <= store->length) {
            store->length = next->end;
            continue;
        }
        status = read_piece(store, store->length, next ? next->start : size, &piece, &ending);
        if (status < 0 || piece.length == 0)
            break;
        for (struct rd rest = text_reader(&piece); journal_next(&rest, &record) == JOURNAL_WHOLE;) {
            const uint64_t bytes = JOURNAL_FRAME_BYTES + rd_left(&record.body);
            apply_record(store, &record, store->length);
            if (!has_index)
                index_note(&store->index, record.type, store->length, bytes);
            store->length += bytes;
        }
    }
    store->drop_count = store->catalog.drop_count;
    store->damaged_bytes = ending == ENDS_WHOLE ? 0 : size - store->length;
    store->is_torn = ending == ENDS_TORN && store->damaged_bytes / 2 <= UNSYNCED_BYTES_MAX;
    strbuf_fini(&piece);
    return status;
}

/* ---- writing ---- */

static void append_record(struct store *store, enum journal_type type, const uint8_t *start,
                          const uint8_t *end)
{
    index_note(&store->index, type, store->length + store->pending.length, (size_t)(end - start));
    wr_bytes(&store->pending, start, (size_t)(end - start));
}

void store_add(struct store *store, struct rd records)
{
    struct journal_record record;
    for (const uint8_t *start = records.at; journal_next(&records, &record) == JOURNAL_WHOLE;
         start = records.at)
        if (apply_record(store, &record, store->length + store->pending.length))
            append_record(store, record.type, start, records.at);
    need_memory(!store->pending.bad);
}

bool store_copy(struct store *store, struct rd records)
{
    struct journal_record record;
    for (const uint8_t *start = records.at; journal_next(&records, &record) == JOURNAL_WHOLE;
         start = records.at) {
        apply_record(store, &record, store->length + store->pending.length);
        append_record(store, record.type, start, records.at);
    }
    need_memory(!store->pending.bad);
    return rd_done(&records);
}

int store_write_at(int fd, uint64_t offset, const void *bytes, size_t length)
{
    return lseek(fd, (off_t)offset, SEEK_SET) < 0 ? -1 : write_all(fd, bytes, length);
}

static int sync_file(struct store *store)
{
    struct strbuf *unsynced = &store->unsynced;
    if (store->must_rewrite && store_write_at(store->fd, store->length - unsynced->length,
                                              unsynced->text, unsynced->length) < 0)
        return -1;
    store->must_rewrite = unsynced->length > 0 && disk_sync(store->fd) < 0;
    if (store->must_rewrite || (store->must_sync_name && disk_sync_name(store->path) < 0))
        return -1;
    store->must_sync_name = false;
    store->sync_us = NEVER;
    strbuf_fini(unsynced);
    return 0;
}

/* After a failure a part of |pending| may be in the file, where the next attempt overwrites it. */
int store_flush(struct store *store)
{
    struct wr *pending = &store->pending;
    if (store->must_rewrite && sync_file(store) < 0)
        return -1;
    if (pending->length > 0) {
        if (store_write_at(store->fd, store->length, pending->bytes, pending->length) < 0)
            return -1;
        text_add(&store->unsynced, pending->bytes, pending->length);
        store->length += pending->length;
        store->sync_us = MIN_OF(store->sync_us, now_us() + SYNC_US);
        pending->length = 0;
    }
    const bool is_due = store->sync_us <= now_us() || store->unsynced.length > UNSYNCED_BYTES_MAX;
    return is_due ? sync_file(store) : 0;
}

int store_sync(struct store *store)
{
    return store_flush(store) < 0 ? -1 : sync_file(store);
}

/* The cut is synchronised: a power cut could otherwise bring old records back behind new ones. */
static int cut_file(const struct store *store, uint64_t length)
{
    return ftruncate(store->fd, (off_t)length) < 0 ? -1 : disk_sync(store->fd);
}

int store_cut(struct store *store, uint64_t length)
{
    length = MAX_OF(length, JOURNAL_HEADER_BYTES);
    store->pending.length = 0;
    return sync_file(store) < 0 || cut_file(store, length) < 0 ? -1
                                                               : scan_file(store, length, false);
}

/* ---- begin and end ---- */

static int check_header(struct store *store, enum store_mode mode, struct strbuf *error)
{
    uint8_t bytes[JOURNAL_HEADER_BYTES + 1];
    const ssize_t got = pread(store->fd, bytes, sizeof(bytes), 0);
    if (got >= 0 && got <= JOURNAL_HEADER_BYTES && mode == STORE_MAKE) {
        journal_put_header(&store->pending);
        return store_sync(store) < 0 ? fail_to_write(error, store->path) : 0;
    }
    struct rd header = rd_init(bytes, (size_t)MAX_OF(got, 0));
    const uint32_t version = journal_read_header(&header);
    if (version == 0)
        return text_fail(error, "%s is not a journal of a run; remove it", store->path);
    if (version != JOURNAL_VERSION)
        return text_fail(error,
                         "%s has version %u of the journal, and this PVM reads %d; use the "
                         "release that has started the run",
                         store->path, version, JOURNAL_VERSION);
    return 0;
}

/* An index must not vouch for bytes that a power cut could still take. */
static void save_index(const struct store *store)
{
    struct stat status;
    if (store->index.count > 0 && store->length >= INDEXED_BYTES_MIN &&
        fstat(store->fd, &status) == 0 && (uint64_t)status.st_size == store->length &&
        disk_sync(store->fd) == 0)
        index_save(&store->index, store->path, &status);
}

/* A writer has to know the output of the open jobs, so it uses the index only if no job is open.
 * Returns 1 if the index was used, 0 if all was read, or -1. */
static int load_catalog(struct store *store, enum store_mode mode)
{
    struct stat status;
    if (fstat(store->fd, &status) < 0)
        return -1;
    const uint64_t size = (uint64_t)status.st_size;
    if (index_load(&store->index, store->path, &status) && scan_file(store, size, true) == 0 &&
        store->length == size && (mode == STORE_READ || store->catalog.open_count == 0))
        return 1;
    return scan_file(store, size, false);
}

bool store_has_writer(const struct store *store)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    return fcntl(store->fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

enum store_opening store_open(struct store *store, const char *path, enum store_mode mode,
                              struct strbuf *error)
{
    static const int flags[] = {O_RDONLY, O_RDWR, O_RDWR | O_CREAT};
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    *store = (struct store){.fd = open(path, flags[mode] | O_CLOEXEC, S_IRUSR | S_IWUSR),
                            .sync_us = NEVER};
    str_copy(store->path, sizeof(store->path), path);
    if (store->fd < 0) {
        text_fail(error, "cannot open %s: %s; check that directory", path, strerror(errno));
        return STORE_FAILED;
    }
    /* A file system without locks is used as it is. */
    if (mode != STORE_READ && fcntl(store->fd, F_SETLK, &lock) < 0 &&
        (errno == EAGAIN || errno == EACCES))
        return STORE_BUSY;
    if (check_header(store, mode, error) < 0)
        return STORE_FAILED;
    const int has_index = load_catalog(store, mode);
    if (has_index < 0) {
        text_fail(error, "cannot read %s: %s; check that disk", path, strerror(errno));
        return STORE_FAILED;
    }
    if (mode != STORE_READ && (cut_file(store, store->length) < 0 || disk_sync_path(path) < 0)) {
        fail_to_write(error, path);
        return STORE_FAILED;
    }
    const bool is_busy = mode == STORE_READ && store_has_writer(store);
    store->is_writer = mode != STORE_READ;
    if (store->is_writer)
        index_remove(path);
    else if (!is_busy && !has_index)
        save_index(store);
    return is_busy ? STORE_BUSY : STORE_OPEN;
}

void store_close(struct store *store)
{
    if (store->fd >= 0) {
        if (sync_file(store) == 0 && store->is_writer && store->pending.length == 0 &&
            !index_is_there(store->path))
            save_index(store);
        close(store->fd);
    }
    strbuf_fini(&store->unsynced);
    catalog_fini(&store->catalog);
    index_fini(&store->index);
    wr_fini(&store->pending);
    store->fd = -1;
}
