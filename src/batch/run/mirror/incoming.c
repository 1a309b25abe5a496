/* SPDX-License-Identifier: BSD-3-Clause */
/* A part has the offer in its name, so it has one writer. Another takes it over by renaming it. */
#include "run/mirror/incoming.h"

#include "base/mem.h"
#include "run/mirror/hashing.h"
#include "run/util/system.h"
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

static const char *part_of(const struct incoming *file, const struct incoming_context *context,
                           char part[PATH_BYTES])
{
    char path[PATH_BYTES];
    return path_format(part, "%s.%" PRIx64, mirror_path(&context->mirror, &file->entry, path),
                       context->offer);
}

static struct hasher *hasher_of(struct incoming *file)
{
    if (!file->hasher) {
        file->hasher = allocate(1, sizeof(*file->hasher));
        *file->hasher = hasher_begin_like(file->entry.digest, file->entry.size_bytes);
    }
    return file->hasher;
}

static void drop_hasher(struct incoming *file)
{
    mem_free(file->hasher);
    file->hasher = nullptr;
}

uint64_t incoming_bytes(const struct incoming *file)
{
    return file->hasher ? file->hasher->length : 0;
}

void incoming_fini(struct incoming *file)
{
    drop_hasher(file);
    mem_free(file->base);
}

static bool is_as_listed(struct incoming *file)
{
    return incoming_bytes(file) == file->entry.size_bytes &&
           digest_equal(hasher_digest(hasher_of(file)), file->entry.digest);
}

/* ---- the wish ---- */

void incoming_check(struct incoming *file, struct incoming_context *context, int64_t *budget_bytes)
{
    const uint64_t size_bytes = file->entry.size_bytes;
    char path[PATH_BYTES];
    struct stat status;
    const bool is_read = lstat(mirror_path(&context->mirror, &file->entry, path), &status) == 0 &&
                         (uint64_t)status.st_size == size_bytes &&
                         hashing_read(hasher_of(file), path, size_bytes, budget_bytes);
    if (is_read && incoming_bytes(file) < size_bytes) {
        file->state = INCOMING_CHECKING;
        return;
    }
    file->state = is_read && is_as_listed(file) ? INCOMING_DONE : INCOMING_ABSENT;
    drop_hasher(file);
    if (file->state == INCOMING_DONE)
        mirror_approve(&context->mirror, &file->entry);
}

static void begin_signing(struct incoming *file, struct incoming_context *context)
{
    char path[PATH_BYTES];
    struct stat status;
    if (!file->base && mirror_find_base(&context->mirror, &context->stock, &file->entry, path)) {
        file->base = mem_strdup(path);
        need_memory(file->base != NULL);
    }
    const bool has_base = file->base && stat(file->base, &status) == 0;
    context->base_bytes = has_base ? (uint64_t)status.st_size : 0;
    context->signed_bytes = 0;
    context->chunker = chunker_begin(context->base_bytes);
    file->state = INCOMING_SIGNING;
}

static void take_over_part(struct incoming *file, struct incoming_context *context)
{
    char found[PATH_BYTES], part[PATH_BYTES];
    if (mirror_find_part(&context->mirror, &context->stock, &file->entry, found) &&
        rename(found, part_of(file, context, part)) == 0)
        file->state = INCOMING_RESUMING;
    else
        begin_signing(file, context);
}

static void read_part(struct incoming *file, struct incoming_context *context,
                      int64_t *budget_bytes)
{
    char part[PATH_BYTES];
    if (!hashing_read(hasher_of(file), part_of(file, context, part), UINT64_MAX, budget_bytes))
        begin_signing(file, context);
}

/* Returns true at the end of the base. */
static bool sign_base(const char *base, struct incoming_context *context, int64_t *budget_bytes)
{
    char bytes[CHUNK_BYTES];
    struct chunk chunk;
    ssize_t got = 1;
    const int fd = open(base, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return true;
    while (*budget_bytes > 0 &&
           (got = pread(fd, bytes, sizeof(bytes), (off_t)context->signed_bytes)) > 0) {
        struct rd rest = rd_init(bytes, (size_t)got);
        while (chunker_next(&context->chunker, &rest, &chunk))
            signature_add(&context->signature, chunk);
        context->signed_bytes += (uint64_t)got;
        *budget_bytes -= got;
    }
    close(fd);
    *budget_bytes -= MIRROR_OPEN_BYTES;
    return got <= 0;
}

static void send_wish(struct incoming *file, struct incoming_context *context, struct strbuf *batch)
{
    const uint64_t offset = incoming_bytes(file), size_bytes = file->entry.size_bytes;
    const size_t start = batch->length;
    signature_add(&context->signature, chunker_cut(&context->chunker));
    const struct mirror_message wish = {
        .kind = MIRROR_WISH,
        .key = mirror_key(&file->entry),
        .offset = offset,
        .length = file->takes_any_size ? UINT64_MAX : size_bytes - MIN_OF(offset, size_bytes),
        .total = context->base_bytes,
        .bytes = written_reader(&context->signature)};
    mirror_message_put(batch, context->offer, wish);
    wr_fini(&context->signature);
    file->wish_bytes = batch->length - start;
    file->state = INCOMING_WISHED;
}

void incoming_prepare(struct incoming *file, struct incoming_context *context,
                      int64_t *budget_bytes, struct strbuf *batch)
{
    if (file->state == INCOMING_ABSENT)
        take_over_part(file, context);
    else if (file->state == INCOMING_RESUMING)
        read_part(file, context, budget_bytes);
    else if (!file->base || sign_base(file->base, context, budget_bytes))
        send_wish(file, context, batch);
}

/* ---- the answer ---- */

/* Fails if the part is no longer ours. */
static int open_part(const struct incoming *file, struct incoming_context *context,
                     const char *part)
{
    const off_t offset = (off_t)incoming_bytes(file);
    if (context->has_open_part)
        return access(part, F_OK);
    context->part_fd = open(part, O_WRONLY | O_CLOEXEC | (offset ? 0 : O_CREAT | O_TRUNC),
                            S_IRUSR | S_IWUSR);
    context->has_open_part = context->part_fd >= 0;
    if (!context->has_open_part)
        return -1;
    return offset && lseek(context->part_fd, offset, SEEK_SET) < 0 ? -1 : 0;
}

static int close_part(struct incoming_context *context)
{
    const bool was_open = context->has_open_part;
    context->has_open_part = false;
    return was_open ? close(context->part_fd) : 0;
}

static int add_bytes(struct incoming *file, int fd, const void *bytes, size_t length)
{
    hasher_add(hasher_of(file), bytes, length);
    return write_all(fd, bytes, length);
}

static int add_from_base(struct incoming *file, int part_fd, uint64_t offset, uint64_t length)
{
    char bytes[CHUNK_BYTES];
    int fd = open(file->base ? file->base : "", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    while (fd >= 0 && length > 0) {
        errno = ENOENT; /* for a base that has become shorter */
        const ssize_t got = pread(fd, bytes, (size_t)MIN_OF(length, sizeof(bytes)), (off_t)offset);
        if (got <= 0 || add_bytes(file, part_fd, bytes, (size_t)got) < 0)
            break;
        offset += (uint64_t)got;
        length -= (uint64_t)got;
    }
    fd_close(&fd);
    return length > 0 ? -1 : 0;
}

/* Other content gets the version's name too, but no approval. It is the next attempt's base. */
static int end_part(struct incoming *file, struct incoming_context *context, const char *part)
{
    char path[PATH_BYTES];
    if (close_part(context) < 0 ||
        rename(part, mirror_path(&context->mirror, &file->entry, path)) < 0)
        return -1;
    file->state = is_as_listed(file) ? INCOMING_DONE : INCOMING_CHANGED;
    drop_hasher(file);
    if (file->state == INCOMING_DONE)
        mirror_approve(&context->mirror, &file->entry);
    return 0;
}

static int write_message(struct incoming *file, struct incoming_context *context, const char *part,
                         const struct mirror_message *message)
{
    if (open_part(file, context, part) < 0)
        return -1;
    if (message->kind == MIRROR_DATA)
        return add_bytes(file, context->part_fd, message->bytes.at, rd_left(&message->bytes));
    if (message->kind == MIRROR_COPY)
        return add_from_base(file, context->part_fd, message->offset, message->length);
    return end_part(file, context, part);
}

/* A part that has filled the disk must not stay. */
int incoming_take(struct incoming *file, struct incoming_context *context,
                  const struct mirror_message *message)
{
    char part[PATH_BYTES], path[PATH_BYTES];
    part_of(file, context, part);
    if (message->kind == MIRROR_GONE) {
        close_part(context);
        unlink(part);
        unlink(mirror_path(&context->mirror, &file->entry, path));
        file->state = INCOMING_CHANGED;
        return 0;
    }
    if (write_message(file, context, part, message) == 0)
        return 0;
    const int failure = errno;
    close_part(context);
    if (failure == ENOSPC || failure == EDQUOT)
        unlink(part);
    errno = failure;
    return -1;
}

void incoming_interrupt(struct incoming_context *context)
{
    close_part(context);
    wr_fini(&context->signature);
    mirror_stock_fini(&context->stock);
}
