/* SPDX-License-Identifier: BSD-3-Clause */
/* Cuts an access into requests. Each has the strips of its part of the view, so a regular access
 * takes a few bytes to describe however many runs it has. */
#include "fileio/transfer.h"

#include "base/mem.h"
#include "datatype/strips.h"
#include "fileio/server.h"
#include "runtime/comm.h"
#include "runtime/error.h"

struct batch {
    struct file *file;
    struct carrier *carrier;
    const struct datatype *type;
    const void *items;
    size_t total, done; /* bytes of the whole access */
    struct store_request request;
    struct strip *strips;
    char *packed; /* NULL if the items are dense */
    bool has_ended;
    int64_t error;
};

/* Only the server's lock can make an access atomic. */
static struct store_reply carry(const struct batch *batch, void *data)
{
    const struct file *file = batch->file;
    struct store_request request = batch->request;
    if (batch->carrier)
        return batch->carrier->carry(batch->carrier, &request, batch->strips, data);
    if (file->own_fd < 0 || file->is_atomic)
        return server_call(file->server, &request, batch->strips, data);
    request.fd = file->own_fd;
    return server_call(comm_world.group->rank, &request, batch->strips, data);
}

static void flush(struct batch *batch)
{
    struct store_request *request = &batch->request;
    const size_t bytes = (size_t)request->number;
    char *data = batch->packed;
    if (!data)
        data = address_at(batch->items, batch->type->true_lb + (ptrdiff_t)batch->done);
    else if (request->verb == STORE_WRITE)
        datatype_pack(batch->type, batch->items, batch->done, data, bytes);
    request->continues = batch->file->is_atomic && batch->done + bytes < batch->total;
    const struct store_reply reply = carry(batch, data);
    if (batch->packed && request->verb == STORE_READ)
        datatype_unpack(batch->type, (void *)batch->items, batch->done, data, (size_t)reply.number);
    batch->done += (size_t)reply.number;
    batch->error = reply.error;
    batch->has_ended = reply.error || reply.number < request->number;
    request->number = 0;
    request->strip_count = 0;
}

static void add_strip(struct batch *batch, struct strip strip, ptrdiff_t base)
{
    struct store_request *request = &batch->request;
    strip.at += base + batch->file->view.displacement;
    if (request->strip_count == 0 ||
        !strip_extend(&batch->strips[request->strip_count - 1], &strip))
        batch->strips[request->strip_count++] = strip;
    request->number += (int64_t)(strip.bytes * strip.count);
    if (request->strip_count == STORE_STRIPS_MAX)
        flush(batch);
}

static void add_pattern(void *context, const struct pattern *pattern)
{
    struct batch *batch = context;
    for (size_t repeat = 0; repeat < pattern->repeats; repeat++)
        for (size_t i = 0; i < pattern->count && !batch->has_ended; i++)
            add_strip(batch, pattern->strips[i], pattern->base + (ptrdiff_t)repeat * pattern->step);
}

static size_t at_most(size_t number, size_t limit)
{
    return number < limit ? number : limit;
}

static void count_runs(void *context, const struct pattern *pattern)
{
    struct strip *last = context;
    for (size_t repeat = 0; repeat < pattern->repeats; repeat++) {
        for (size_t i = 0; i < pattern->count; i++) {
            const struct strip *strip = &pattern->strips[i];
            const ptrdiff_t at = pattern->base + (ptrdiff_t)repeat * pattern->step + strip->at;
            last->count += strip->count - (at == last->at ? 1 : 0);
            last->at = at + (ptrdiff_t)(strip->count - 1) * strip->stride + (ptrdiff_t)strip->bytes;
        }
    }
}

bool transfer_is_scattered(const struct file *file, int64_t bytes)
{
    enum { SAMPLE_BYTES = 64 * 1024, RUNS_MIN = 32 };
    struct strip last = {.at = -1}; /* |at| is the end of the last run */
    if (bytes > 0 && file->view.layout->size > 0)
        strips_walk(file->view.layout, 0, at_most((size_t)bytes, SAMPLE_BYTES), count_runs, &last);
    return last.count >= RUNS_MIN;
}

static int run_native(struct file *file, int64_t position, const struct file_io *io,
                      struct carrier *carrier, size_t *moved)
{
    const size_t bytes_max = carrier ? carrier->bytes_max : STORE_BYTES_MAX;
    const size_t total = io->count * io->type->size;
    const size_t strip_bytes = at_most(total, STORE_STRIPS_MAX) * sizeof(struct strip);
    const size_t packed_bytes = io->type->is_dense ? 0 : at_most(total, bytes_max);
    char *memory = mem_alloc(strip_bytes + packed_bytes);
    if (!memory)
        return FAIL_NO_MEMORY();
    struct batch batch = {
        .file = file,
        .carrier = carrier,
        .type = io->type,
        .items = io->items,
        .total = total,
        .request = {.verb = io->writes ? STORE_WRITE : STORE_READ, .fd = file->fd},
        .strips = (struct strip *)memory,
        .packed = packed_bytes > 0 ? memory + strip_bytes : NULL};
    while (batch.done < total && !batch.has_ended) {
        strips_walk(file->view.layout, (size_t)position + batch.done,
                    at_most(total - batch.done, bytes_max), add_pattern, &batch);
        if (batch.request.number > 0)
            flush(&batch);
    }
    mem_free(memory);
    *moved = batch.done;
    return file_error(file->name, batch.error);
}

/* Converts all items at once, so that a write that cannot be converted leaves the file alone. */
static int run_converted(struct file *file, int64_t position, const struct file_io *io,
                         const struct file_io *stored, struct carrier *carrier, size_t *moved)
{
    const struct datarep *datarep = file->view.datarep;
    size_t bytes = stored->count, converted = 0;
    if (io->writes)
        TRY(datarep_convert(datarep, io, (void *)stored->items, bytes, &converted));
    TRY(run_native(file, position, stored, carrier, &bytes));
    if (!io->writes)
        TRY(datarep_convert(datarep, io, (void *)stored->items, bytes, &converted));
    *moved = converted;
    return MPI_SUCCESS;
}

int transfer_run(struct file *file, int64_t position, size_t bytes, const struct file_io *io,
                 struct carrier *carrier, size_t *moved)
{
    *moved = 0;
    TRY(view_check(&file->view, position, (int64_t)bytes));
    if (bytes == 0)
        return MPI_SUCCESS;
    if (!datarep_converts(file->view.datarep, io)) {
        if (bytes != io->count * io->type->size)
            return FAIL(MPI_ERR_CONVERSION,
                        "the representation \"%s\" changes sizes, but has no conversion function",
                        file->view.datarep->name);
        return run_native(file, position, io, carrier, moved);
    }
    char *memory = mem_alloc(bytes);
    if (!memory)
        return FAIL_NO_MEMORY();
    const struct file_io stored = {io->writes, memory, bytes, datatype_byte()};
    const int error = run_converted(file, position, io, &stored, carrier, moved);
    mem_free(memory);
    return error;
}
