/* SPDX-License-Identifier: BSD-3-Clause */
/* Bytes in memory and in chunks of a temporary file. */
#include "run/util/spool.h"

#include "base/hash.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void chunk_push(struct chunk_list *list, uint32_t chunk)
{
    need_memory(MEM_GROW(&list->items, &list->capacity, list->count + 1) == 0);
    list->items[list->count++] = chunk;
}

static int chunk_write(struct spool_file *file, struct spool *spool, const char *bytes)
{
    if (file->chunk_count == 0 && (file->fd = temporary_file()) < 0)
        return -1;
    const uint32_t chunk = file->unused.count ? file->unused.items[--file->unused.count]
                                              : file->chunk_count++;
    chunk_push(&spool->chunks, chunk);
    if (lseek(file->fd, (off_t)chunk * CHUNK_BYTES, SEEK_SET) < 0)
        return -1;
    return write_all(file->fd, bytes, CHUNK_BYTES);
}

static void tail_add(struct spool_file *file, struct spool *spool, const char *bytes, size_t length)
{
    file->memory_bytes -= spool->tail.capacity;
    text_add(&spool->tail, bytes, length);
    file->memory_bytes += spool->tail.capacity;
}

int spool_add(struct spool_file *file, struct spool *spool, const void *bytes, size_t length)
{
    for (const char *at = bytes; length > 0;) {
        const size_t part = MIN_OF(length, CHUNK_BYTES - spool->tail.length);
        if (part < CHUNK_BYTES)
            tail_add(file, spool, at, part);
        if (part == CHUNK_BYTES || spool->tail.length == CHUNK_BYTES) {
            const char *chunk = part == CHUNK_BYTES ? at : spool->tail.text;
            const int status = chunk_write(file, spool, chunk);
            text_cut(&spool->tail, 0);
            if (status < 0)
                return -1;
        }
        at += part;
        length -= part;
    }
    return 0;
}

void spool_file_close(struct spool_file *file)
{
    if (file->chunk_count > 0)
        close(file->fd);
    mem_free(file->unused.items);
    *file = (struct spool_file){0};
}

int spool_read(const struct spool_file *file, const struct spool *spool, spool_reader_f reader,
               void *context)
{
    static char bytes[CHUNK_BYTES];
    for (size_t i = 0; i < spool->chunks.count; i++) {
        const off_t offset = (off_t)spool->chunks.items[i] * CHUNK_BYTES;
        if (pread(file->fd, bytes, CHUNK_BYTES, offset) != CHUNK_BYTES ||
            reader(context, bytes, CHUNK_BYTES) < 0)
            return -1;
    }
    return spool->tail.length ? reader(context, spool->tail.text, spool->tail.length) : 0;
}

int spool_fail_to_read(struct strbuf *error)
{
    return text_fail(error, "cannot read output back from %s: %s; set TMPDIR to another disk",
                     temporary_folder(), strerror(errno));
}

static int write_piece(void *context, const char *bytes, size_t length)
{
    return write_all(*(int *)context, bytes, length);
}

const char *spool_draft_of(const char *path, char draft[PATH_BYTES])
{
    const char *slash = strrchr(path, '/');
    str_format(draft, PATH_BYTES, "%.*s.pvm-run.%" PRIx64, slash ? (int)(slash - path) + 1 : 0,
               path, hash_text(HASH_BEGIN, path));
    return draft;
}

void spool_store(const struct spool_file *file, const struct spool *spool, const char *path,
                 bool is_mark, struct sync_batch *syncs, struct strbuf *error)
{
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW;
    char draft[PATH_BYTES];
    if (error->length > 0)
        return;
    int fd = open(spool_draft_of(path, draft), flags, 0666);
    if (fd < 0 && errno == ENOENT && make_parents(path) == 0)
        fd = open(draft, flags, 0666);
    const bool is_written = fd >= 0 && spool_read(file, spool, write_piece, &fd) == 0;
    if (fd < 0 || close(fd) < 0 || !is_written || (!is_mark && rename(draft, path) < 0)) {
        fail_to_write(error, path);
        unlink(draft);
        return;
    }
    words_add(&syncs->paths, is_mark ? draft : path);
    if (is_mark) {
        words_add(&syncs->renames, draft);
        words_add(&syncs->renames, path);
    }
}

void spool_clear(struct spool_file *file, struct spool *spool)
{
    for (size_t i = 0; i < spool->chunks.count; i++)
        chunk_push(&file->unused, spool->chunks.items[i]);
    file->memory_bytes -= spool->tail.capacity;
    mem_free(spool->chunks.items);
    strbuf_fini(&spool->tail);
    *spool = (struct spool){0};
}
