/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads blocks, and gives them to workers. */
#include "run/protocol/block.h"

#include "base/hash.h"
#include "base/mem.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void block_file_release(struct block_file *file)
{
    if (!file || --file->users > 0)
        return;
    close(file->fd);
    mem_free(file);
}

void block_release(struct block *block)
{
    if (!block)
        return;
    if (block->store)
        spool_clear(block->store, &block->spool);
    block_file_release(block->file);
    *block = (struct block){.digest = block->digest};
}

void block_free(struct block *block)
{
    block_release(block);
    mem_free(block);
}

uint64_t block_sent_bytes(const struct block *block)
{
    return block->store ? block->length : 0;
}

/* ---- reading ---- */

static int descriptor_of(const struct block *block)
{
    return block->store ? block->store->fd : block->file->fd;
}

/* The first bytes of a block are in a file, and the others in the tail of its spool. */
static uint64_t filed_bytes(const struct block *block)
{
    return block->length - block->spool.tail.length;
}

/* Where the bytes from |offset| on are in the file, as far as they lie together. */
static struct range range_at(const struct block *block, uint64_t offset)
{
    const struct range *part = block->parts;
    if (block->store) {
        const uint64_t chunk = block->spool.chunks.items[offset / CHUNK_BYTES];
        const uint64_t within = offset % CHUNK_BYTES;
        return (struct range){chunk * CHUNK_BYTES + within, CHUNK_BYTES - within};
    }
    if (offset >= part->length)
        offset -= part++->length;
    return (struct range){part->offset + offset, part->length - offset};
}

static int fail_to_read(const struct block *block, ssize_t got, struct strbuf *error)
{
    return text_fail(error, "cannot read a block from %s: %s",
                     block->file ? block->file->path : temporary_folder(),
                     got == 0 ? "the file has become shorter; leave it alone during the run"
                              : strerror(errno));
}

/* Appends |length| bytes, which the block has from |offset| on. 0, or -1 with |error|. */
static int block_read(const struct block *block, uint64_t offset, size_t length,
                      struct strbuf *text, struct strbuf *error)
{
    static char bytes[CHUNK_BYTES];
    while (length > 0 && offset < filed_bytes(block)) {
        const struct range range = range_at(block, offset);
        const size_t wanted = (size_t)MIN_OF(range.length, MIN_OF(length, sizeof(bytes)));
        const ssize_t got = pread(descriptor_of(block), bytes, wanted, (off_t)range.offset);
        if (got <= 0)
            return fail_to_read(block, got, error);
        text_add(text, bytes, (size_t)got);
        offset += (size_t)got;
        length -= (size_t)got;
    }
    if (length > 0)
        text_add(text, block->spool.tail.text + (offset - filed_bytes(block)), length);
    return 0;
}

/* Replaces |text| by the piece at |offset|. False at the end, or with |error|. */
static bool read_piece(const struct block *block, uint64_t offset, struct strbuf *text,
                       struct strbuf *error)
{
    text_cut(text, 0);
    return offset < block->length &&
           block_read(block, offset, (size_t)MIN_OF(block->length - offset, CHUNK_BYTES), text,
                      error) == 0;
}

int block_digest(struct block *block, struct strbuf *error)
{
    struct strbuf text = {0};
    struct hasher hasher = hasher_begin();
    while (read_piece(block, hasher.length, &text, error))
        hasher_add(&hasher, text.text, text.length);
    block->digest = hasher_digest(&hasher);
    strbuf_fini(&text);
    return text_status(error);
}

static uint64_t add_to_old_digest(uint64_t digest, const struct strbuf *text)
{
    const uint8_t *at = (const uint8_t *)text->text, *end = at + text->length;
    for (; end - at >= 8; at += 8) {
        digest ^= (uint64_t)at[0] | (uint64_t)at[1] << 8 | (uint64_t)at[2] << 16 |
                  (uint64_t)at[3] << 24 | (uint64_t)at[4] << 32 | (uint64_t)at[5] << 40 |
                  (uint64_t)at[6] << 48 | (uint64_t)at[7] << 56;
        digest *= UINT64_C(0x9e3779b97f4a7c15);
        digest ^= digest >> 29;
    }
    return hash_bytes(digest, at, (size_t)(end - at));
}

uint64_t block_old_digest(const struct block *block, struct strbuf *error)
{
    struct strbuf text = {0};
    uint64_t digest = hash_number(HASH_BEGIN, block->length);
    for (uint64_t at = 0; read_piece(block, at, &text, error); at += text.length)
        digest = add_to_old_digest(digest, &text);
    strbuf_fini(&text);
    return error->length > 0 ? 0 : digest;
}

/* ---- records ---- */

static bool is_this_computer(uint64_t computer)
{
    static uint64_t own;
    if (!own)
        own = computer_identity();
    return computer == own;
}

/* Tells in |delivery| where the rest of the block is filed, and writes its |ranges|. Returns the
 * offset behind them. */
static uint64_t refer_to_file(const struct block *block, struct delivery *delivery,
                              struct wr *ranges)
{
    struct stat status;
    uint64_t offset = delivery->offset;
    if (offset >= filed_bytes(block) || fstat(descriptor_of(block), &status) < 0)
        return offset;
    while (offset < filed_bytes(block)) {
        const struct range range = range_at(block, offset);
        wr_u64(ranges, range.offset);
        wr_u64(ranges, range.length);
        offset += range.length;
    }
    delivery->pid = (uint32_t)getpid();
    delivery->fd = (uint32_t)descriptor_of(block);
    delivery->inode = status.st_ino;
    delivery->ranges = written_reader(ranges);
    return offset;
}

void block_answer(const struct block *block, const struct record *record, struct strbuf *batch,
                  struct strbuf *error)
{
    struct want want;
    struct wr ranges = {0};
    struct strbuf bytes = {0};
    if (!want_read(record->body, &want) || want.offset >= block->length)
        return;
    struct delivery delivery = {.offset = want.offset, .block_length = block->length};
    const uint64_t offset = is_this_computer(want.computer)
                                ? refer_to_file(block, &delivery, &ranges)
                                : want.offset;
    const size_t length = (size_t)MIN_OF(block->length - offset, MIN_OF(want.length, WINDOW_BYTES));
    if (block_read(block, offset, length, &bytes, error) == 0) {
        delivery.bytes = text_reader(&bytes);
        delivery_put(batch, RECORD_BLOCK, record->number, &delivery);
    }
    wr_fini(&ranges);
    strbuf_fini(&bytes);
}
