/* SPDX-License-Identifier: BSD-3-Clause */
/* Output in memory and in blocks of a temporary file. */
#include "run/spool.h"

#include "base/mem.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static void block_push(struct block_list *list, uint32_t block)
{
    void *items = list->items;
    need_memory(mem_grow(&items, &list->capacity, list->count + 1, sizeof(block)) == 0);
    list->items = items;
    list->items[list->count++] = block;
}

static int block_write(struct spool_file *file, struct spool *spool)
{
    char path[PATH_BYTES];
    if (file->fd <= 0) {
        str_format(path, sizeof(path), "%s/pvm-run.XXXXXX", temporary_folder());
        if ((file->fd = mkstemp(path)) < 0)
            return -1;
        fcntl(file->fd, F_SETFD, FD_CLOEXEC);
        unlink(path);
    }
    const uint32_t block =
        file->unused.count ? file->unused.items[--file->unused.count] : file->block_count++;
    block_push(&spool->blocks, block);
    if (lseek(file->fd, (off_t)block * CHUNK_BYTES, SEEK_SET) < 0)
        return -1;
    return write_all(file->fd, spool->tail.text, CHUNK_BYTES);
}

int spool_add(struct spool_file *file, struct spool *spool, const void *bytes, size_t length)
{
    file->memory_bytes -= spool->tail.capacity;
    text_add(&spool->tail, bytes, length);
    file->memory_bytes += spool->tail.capacity;
    for (; spool->tail.length >= CHUNK_BYTES; text_drop(&spool->tail, CHUNK_BYTES))
        if (block_write(file, spool) < 0)
            return -1;
    return 0;
}

int spool_read(const struct spool_file *file, const struct spool *spool, spool_reader_f reader,
               void *context)
{
    static char bytes[CHUNK_BYTES];
    for (size_t i = 0; i < spool->blocks.count; i++) {
        const off_t offset = (off_t)spool->blocks.items[i] * CHUNK_BYTES;
        if (pread(file->fd, bytes, CHUNK_BYTES, offset) != CHUNK_BYTES ||
            reader(context, bytes, CHUNK_BYTES) < 0)
            return -1;
    }
    return spool->tail.length ? reader(context, spool->tail.text, spool->tail.length) : 0;
}

void spool_clear(struct spool_file *file, struct spool *spool)
{
    for (size_t i = 0; i < spool->blocks.count; i++)
        block_push(&file->unused, spool->blocks.items[i]);
    file->memory_bytes -= spool->tail.capacity;
    mem_free(spool->blocks.items);
    strbuf_fini(&spool->tail);
    *spool = (struct spool){0};
}
