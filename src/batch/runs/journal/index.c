/* SPDX-License-Identifier: BSD-3-Clause */
/* Gathers stretches, and writes and reads their file. */
#include "runs/journal/index.h"

#include "base/each.h"
#include "base/mem.h"
#include "run/util/tree.h"
#include "system/file.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* A shorter stretch is read faster than it is passed over. */
enum { STRETCH_BYTES_MIN = 1024 };

static void add_stretch(struct index *index, struct stretch stretch)
{
    need_memory(MEM_GROW(&index->stretches, &index->capacity, index->count + 1) == 0);
    index->stretches[index->count++] = stretch;
}

void index_note(struct index *index, enum journal_type type, uint64_t offset, uint64_t bytes)
{
    const struct stretch stretch = {offset, offset + bytes, type};
    struct stretch *last = index->count > 0 ? &index->stretches[index->count - 1] : NULL;
    if (type != JOURNAL_OUTPUT && type != JOURNAL_FILE && type != JOURNAL_FILLER)
        return;
    if (last && last->end == offset && last->type == type)
        last->end = stretch.end;
    else if (last && last->type != JOURNAL_FILLER && last->end - last->start < STRETCH_BYTES_MIN)
        *last = stretch;
    else
        add_stretch(index, stretch);
}

const struct stretch *index_next(const struct index *index, uint64_t offset)
{
    size_t low = 0, high = index->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (index->stretches[middle].end <= offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low < index->count ? &index->stretches[low] : NULL;
}

void index_fini(struct index *index)
{
    mem_free(index->stretches);
    *index = (struct index){0};
}

/* ---- the file ---- */

static const char *path_of(const char *journal, char path[PATH_BYTES])
{
    const char *dot = strrchr(journal, '.');
    str_format(path, PATH_BYTES, "%.*s.index", (int)(dot ? dot - journal : PATH_BYTES), journal);
    return path;
}

static bool read_stretches(struct rd in, uint64_t size, struct index *index)
{
    for (uint64_t end = JOURNAL_HEADER_BYTES; rd_left(&in) > 0;) {
        struct stretch stretch = {.start = rd_u64(&in)};
        stretch.end = rd_u64(&in);
        stretch.type = rd_u8(&in);
        if (!rd_ok(&in) || stretch.start < end || stretch.end <= stretch.start ||
            stretch.end > size)
            return false;
        end = stretch.end;
        add_stretch(index, stretch);
    }
    return true;
}

bool index_read(struct index *index, struct rd in, uint64_t size, uint64_t changed_ns)
{
    struct journal_record record;
    const bool fits = journal_read_header(&in) == JOURNAL_VERSION &&
                      journal_next(&in, &record) == JOURNAL_WHOLE && record.type == JOURNAL_INDEX &&
                      record.number == size && rd_u64(&record.body) == changed_ns &&
                      read_stretches(record.body, size, index);
    if (!fits)
        index_fini(index);
    return fits;
}

bool index_load(struct index *index, const char *journal, const struct stat *status)
{
    char path[PATH_BYTES];
    struct strbuf bytes = {0};
    file_read(path_of(journal, path), JOURNAL_BODY_BYTES_MAX, &bytes);
    const bool fits = index_read(index, text_reader(&bytes), (uint64_t)status->st_size,
                                 file_mtime_ns(status));
    strbuf_fini(&bytes);
    return fits;
}

void index_save(const struct index *index, const char *journal, const struct stat *status)
{
    char path[PATH_BYTES];
    struct wr body = {0}, out = {0};
    wr_u64(&body, file_mtime_ns(status));
    ARRAY_EACH(stretch, index->stretches, index->count) {
        wr_u64(&body, stretch->start);
        wr_u64(&body, stretch->end);
        wr_u8(&body, (uint8_t)stretch->type);
    }
    journal_put_header(&out);
    journal_put_written(&out, JOURNAL_INDEX, (uint64_t)status->st_size, &body);
    if (!out.bad)
        file_replace(path_of(journal, path), out.bytes, out.length, 0);
    wr_fini(&out);
}

void index_remove(const char *journal)
{
    char path[PATH_BYTES];
    unlink(path_of(journal, path));
}

void index_spoil(const char *journal)
{
    char path[PATH_BYTES];
    const int fd = open(path_of(journal, path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
                        S_IRUSR | S_IWUSR);
    if (fd >= 0)
        close(fd);
}

bool index_is_there(const char *journal)
{
    char path[PATH_BYTES];
    return access(path_of(journal, path), F_OK) == 0;
}
