/* SPDX-License-Identifier: BSD-3-Clause */
/* An intention has the first bytes of its append, by which a torn one is recognised. */
#include "run/storing/write_log.h"

#include "base/hash.h"
#include "base/mem.h"
#include "run/protocol/protocol.h"
#include "run/util/tree.h"
#include "system/descriptors.h"
#include "system/disk.h"
#include "system/file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { HEAD_BYTES = 4096, HASH_BYTES = 8 };

/* The types of the records. */
enum entry_type {
    ENTRY_WRITERS = 1, /* path_key(); struct file_writers */
    ENTRY_CHANGE,      /* its key; struct logged_change */
    ENTRY_INTENTION    /* the same, followed by the path, a NUL and the first bytes */
};

struct intention {
    uint64_t key;
    struct logged_change change;
    const char *path; /* NULL = none is open */
    struct rd head;
};

static struct write_log {
    char path[PATH_BYTES]; /* "" = nothing is kept in a file */
    bool has_all_changes;
    int fd; /* 0 = not open */
    bool has_synced_name;
    uint64_t length; /* of the whole records */
    struct map writers, changes;
} state;

/* ---- writing ---- */

static int open_file(void)
{
    if (make_parents(state.path) < 0)
        return -1;
    const int fd = open(state.path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    if (fd < 0)
        return -1;
    state.fd = fd;
    return ftruncate(fd, (off_t)state.length);
}

static uint64_t hash_of(uint64_t key, const void *bytes, size_t length)
{
    return hash_bytes(hash_number(HASH_BEGIN, key), bytes, length);
}

/* Frees |body|. The next record overwrites one that has failed. */
static int put_entry(enum entry_type type, uint64_t key, struct wr *body)
{
    struct strbuf bytes = {};
    wr_u64(body, hash_of(key, body->bytes, body->length));
    record_put_written(&bytes, (enum record_type)type, key, body);
    const bool is_written = (state.fd || open_file() == 0) &&
                            lseek(state.fd, (off_t)state.length, SEEK_SET) >= 0 &&
                            write_all(state.fd, bytes.text, bytes.length) == 0;
    if (is_written)
        state.length += bytes.length;
    strbuf_fini(&bytes);
    return is_written ? 0 : -1;
}

static struct wr write_change(struct logged_change change)
{
    struct wr body = {};
    wr_u64(&body, change.start_us);
    wr_u64(&body, change.generation);
    wr_u64(&body, change.offset);
    wr_u64(&body, change.length);
    digest_write(&body, change.digest);
    return body;
}

static int put_change(uint64_t key, struct logged_change change)
{
    struct wr body = write_change(change);
    return put_entry(ENTRY_CHANGE, key, &body);
}

void write_log_put_writers(const char *path, struct file_writers writers, bool is_append)
{
    struct file_writers *kept = entry_make(&state.writers, path_key(path), sizeof(*kept));
    *kept = writers;
    if (!*state.path || !(is_append || state.has_all_changes))
        return;
    struct wr body = {};
    wr_u64(&body, writers.job);
    wr_u64(&body, writers.earlier_job);
    wr_u64(&body, writers.returned_job);
    wr_u64(&body, writers.returned_us);
    digest_write(&body, writers.digest);
    wr_u8(&body, writers.is_beside ? 1 : 0);
    wr_u64(&body, writers.generation);
    put_entry(ENTRY_WRITERS, path_key(path), &body);
}

void write_log_put_change(uint64_t key, uint64_t start_us)
{
    if (state.has_all_changes)
        put_change(key, (struct logged_change){.start_us = start_us});
}

int write_log_begin_append(uint64_t key, struct logged_change change, const char *path,
                           const char *bytes, struct strbuf *error)
{
    if (!*state.path)
        return 0;
    struct wr body = write_change(change);
    wr_bytes(&body, path, strlen(path) + 1);
    wr_bytes(&body, bytes, (size_t)MIN_OF(change.length, HEAD_BYTES));
    if (put_entry(ENTRY_INTENTION, key, &body) < 0 || disk_sync(state.fd) < 0 ||
        (!state.has_synced_name && disk_sync_path(state.path) < 0))
        return fail_to_write(error, state.path);
    state.has_synced_name = true;
    return 0;
}

int write_log_end_append(uint64_t key, struct logged_change change, const char *path)
{
    if (!*state.path)
        return 0;
    if (file_sync(path) < 0 || (change.offset == 0 && disk_sync_path(path) < 0))
        return -1;
    return put_change(key, change);
}

/* ---- an open intention ---- */

/* Jobs in the directory itself may have put their lines first. Moves the offset to the append. */
static bool find_append(struct intention *intention, const char *bytes, uint64_t size_bytes)
{
    struct logged_change *change = &intention->change;
    for (uint64_t at = change->offset; at + change->length <= size_bytes; at++) {
        if ((at == change->offset || bytes[at - 1] == '\n') &&
            memcmp(bytes + at, intention->head.at, rd_left(&intention->head)) == 0 &&
            digest_equal(digest_of_bytes(bytes + at, (size_t)change->length), change->digest)) {
            change->offset = at;
            return true;
        }
    }
    return false;
}

/* True if |rest| begins like the append, apart from zeros in place of some bytes. */
static bool begins_alike(const struct intention *intention, const char *rest, size_t length)
{
    for (size_t i = 0; i < MIN_OF(length, rd_left(&intention->head)); i++)
        if (rest[i] && (uint8_t)rest[i] != intention->head.at[i])
            return false;
    return true;
}

static void cut_torn_append(const struct intention *intention, const char *rest, size_t length,
                            struct strbuf *doubts)
{
    const struct logged_change *change = &intention->change;
    const bool is_torn = begins_alike(intention, rest, length);
    if (is_torn && length <= change->length &&
        truncate(intention->path, (off_t)change->offset) == 0 && file_sync(intention->path) == 0)
        return;
    if (is_torn || memchr(rest, 0, length))
        text_addf(doubts,
                  "a crash has interrupted an append to %s, which may be torn after byte %" PRIu64
                  "; remove the damaged lines%c",
                  intention->path, change->offset, 0);
}

static void note_change(uint64_t key, struct logged_change change)
{
    *(struct logged_change *)entry_make(&state.changes, key, sizeof(change)) = change;
}

/* Afterwards the append is either whole and logged, or undone. */
static void settle_intention(struct intention *intention, struct strbuf *doubts)
{
    struct stat status = {};
    const uint64_t offset = intention->change.offset;
    int fd = open(intention->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const bool has_grown = fd >= 0 && fstat(fd, &status) == 0 && (uint64_t)status.st_size > offset;
    const size_t size_bytes = (size_t)status.st_size;
    char *bytes = has_grown ? mmap(nullptr, size_bytes, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    fd_close(&fd);
    if (bytes != MAP_FAILED && find_append(intention, bytes, size_bytes)) {
        note_change(intention->key, intention->change);
        write_log_end_append(intention->key, intention->change, intention->path);
    } else {
        if (bytes != MAP_FAILED)
            cut_torn_append(intention, bytes + offset, size_bytes - (size_t)offset, doubts);
        put_change(0, (struct logged_change){}); /* closes the intention */
    }
    if (bytes != MAP_FAILED)
        munmap(bytes, size_bytes);
}

/* ---- reading ---- */

static struct logged_change read_change(struct rd *in)
{
    struct logged_change change = {.start_us = rd_u64(in)};
    change.generation = rd_u64(in);
    change.offset = rd_u64(in);
    change.length = rd_u64(in);
    change.digest = digest_read(in);
    return change;
}

static void read_writers(uint64_t key, struct rd *in)
{
    struct file_writers *writers = entry_make(&state.writers, key, sizeof(*writers));
    writers->job = rd_u64(in);
    writers->earlier_job = rd_u64(in);
    writers->returned_job = rd_u64(in);
    writers->returned_us = rd_u64(in);
    writers->digest = digest_read(in);
    writers->is_beside = rd_u8(in) != 0;
    writers->generation = rd_u64(in);
}

static struct intention read_intention(uint64_t key, struct rd *in)
{
    struct intention intention = {.key = key, .change = read_change(in)};
    const uint8_t *end = rd_ok(in) ? memchr(in->at, 0, rd_left(in)) : nullptr;
    if (!end)
        return (struct intention){};
    intention.path = (const char *)rd_bytes(in, (size_t)(end + 1 - in->at));
    intention.head = *in;
    return rd_left(in) <= intention.change.length ? intention : (struct intention){};
}

/* Takes the hash off the body. */
static bool is_whole(struct record *entry)
{
    if (rd_left(&entry->body) < HASH_BYTES)
        return false;
    const size_t length = rd_left(&entry->body) - HASH_BYTES;
    const uint8_t *bytes = rd_bytes(&entry->body, length);
    const uint64_t hash = rd_u64(&entry->body);
    entry->body = rd_init(bytes, length);
    return hash == hash_of(entry->number, bytes, length);
}

static void read_entries(struct rd in, struct strbuf *doubts)
{
    const size_t size_bytes = rd_left(&in);
    struct intention intention = {};
    for (struct record entry; record_next(&in, &entry) && is_whole(&entry);) {
        state.length = size_bytes - rd_left(&in);
        if ((int)entry.type == ENTRY_WRITERS) {
            read_writers(entry.number, &entry.body);
        } else if ((int)entry.type == ENTRY_INTENTION) {
            intention = read_intention(entry.number, &entry.body);
        } else {
            note_change(entry.number, read_change(&entry.body));
            intention.path = nullptr;
        }
    }
    if (intention.path)
        settle_intention(&intention, doubts);
}

void write_log_open(struct write_log_setup setup, struct strbuf *doubts)
{
    struct strbuf bytes = {};
    write_log_close(false);
    str_copy(state.path, sizeof(state.path), setup.path);
    state.has_all_changes = setup.has_all_changes;
    if (!setup.continues)
        unlink(state.path);
    else if (file_read(state.path, SIZE_MAX, &bytes) == 0)
        read_entries(text_reader(&bytes), doubts);
    need_memory(!bytes.failed);
    strbuf_fini(&bytes);
}

void write_log_close(bool removes)
{
    if (state.fd)
        close(state.fd);
    if (removes && (state.fd || state.length > 0))
        unlink(state.path);
    map_free_values(&state.writers);
    map_free_values(&state.changes);
    state = (struct write_log){};
}

const char *write_log_path(void)
{
    return state.fd ? state.path : nullptr;
}

struct file_writers write_log_writers(const char *path)
{
    const struct file_writers *writers = map_get(&state.writers, path_key(path));
    return writers ? *writers : (struct file_writers){};
}

const struct logged_change *write_log_find(uint64_t key)
{
    return map_get(&state.changes, key);
}
