/* SPDX-License-Identifier: BSD-3-Clause */
/* The body has the age (8) and its flag (1). Each file follows with its flags (1 each), size
 * and time (8 each), the length of its name (4), and that name with its NUL. */
#include "run/protocol/used_files.h"

#include "run/protocol/protocol.h"

#include <string.h>

void used_files_add(struct wr *list, const struct used_file *file)
{
    const size_t length = strlen(file->name) + 1;
    wr_u8(list, file->is_changed ? 1 : 0);
    wr_u8(list, file->is_marker ? 1 : 0);
    wr_u64(list, file->size_bytes);
    wr_u64(list, file->mtime_ns);
    wr_u32(list, (uint32_t)length);
    wr_bytes(list, file->name, length);
}

void used_files_put(struct strbuf *batch, uint64_t job, const struct used_files *files)
{
    struct wr body = {};
    wr_u64(&body, files->age_us);
    wr_u8(&body, files->has_gap ? 1 : 0);
    wr_bytes(&body, files->rest.at, rd_left(&files->rest));
    record_put_written(batch, RECORD_USED, job, &body);
}

struct used_files used_files_read(struct rd body)
{
    struct used_files files = {.age_us = rd_u64(&body)};
    files.has_gap = rd_u8(&body) != 0;
    files.rest = body;
    return files;
}

bool used_files_next(struct used_files *files, struct used_file *file)
{
    struct rd *in = &files->rest;
    file->is_changed = rd_u8(in) != 0;
    file->is_marker = rd_u8(in) != 0;
    file->size_bytes = rd_u64(in);
    file->mtime_ns = rd_u64(in);
    const uint32_t length = rd_count(in, 1);
    file->name = (const char *)rd_bytes(in, length);
    return rd_ok(in) && length > 1 && file->name[length - 1] == '\0';
}
