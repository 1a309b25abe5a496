/* SPDX-License-Identifier: BSD-3-Clause */
/* The rounds use the ordinary calls, on the private communicator of the file. */
#include "calls/file_gathering.h"

#include "base/check.h"
#include "base/mem.h"
#include "calls/api.h"
#include "calls/file_together.h"
#include "fileio/merge.h"
#include "runtime/comm.h"
#include "runtime/error.h"
#include "runtime/world.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

enum {
    ROUND_BYTES = 16 << 20, /* of all ranks, unless each would have too little */
    REQUEST_BYTES_MIN = 32 * 1024,
    REQUEST_BYTES_MAX = 1 << 20,
    HEAD_BYTES_MAX = sizeof(struct store_request) + STORE_STRIPS_MAX * sizeof(struct strip)
};

/* Returns false if no rank has had a request, or after a failure. */
static bool run_round(struct gathering *gathering, int length)
{
    struct comm *comm = gathering->file->comm;
    struct datatype *number = &datatype_predefined[DATATYPE_INT], *byte = datatype_byte();
    const int size = comm->group->size;
    int *offsets = gathering->offsets;
    if (api_allgather(&length, 1, number, gathering->lengths, 1, number, comm)) {
        gathering->write_error = EIO;
        return false;
    }
    for (int i = 0; i < size; i++)
        offsets[i + 1] = offsets[i] + gathering->lengths[i];
    if (offsets[size] == 0)
        return false;
    char *all = comm->group->rank == 0 ? world_alloc((size_t)offsets[size]) : nullptr;
    if (api_gatherv(gathering->own, length, byte, all, counts_of_ints(gathering->lengths),
                    counts_of_ints(offsets), byte, 0, comm))
        gathering->write_error = EIO;
    else if (all && !gathering->write_error)
        gathering->write_error = merge_write(gathering->file, all, offsets, size);
    mem_free(all);
    return true;
}

static struct store_reply carry(struct carrier *carrier, const struct store_request *request,
                                const struct strip *strips, void *data)
{
    struct gathering *gathering = (struct gathering *)carrier;
    const size_t length = store_write_request(gathering->own, request, strips, data);
    const size_t padding = -length % alignof(struct store_request);
    memset(gathering->own + length, 0, padding);
    run_round(gathering, (int)(length + padding));
    return (struct store_reply){.number = request->number};
}

static void free_memory(const struct gathering *gathering)
{
    mem_free(gathering->own);
    mem_free(gathering->lengths);
    mem_free(gathering->offsets);
}

bool gathering_is_possible(const struct file *file)
{
    const int size = file->comm->group->size;
    return size > 1 && size < INT_MAX / (HEAD_BYTES_MAX + 2 * REQUEST_BYTES_MIN) &&
           !file->is_atomic;
}

int gathering_begin(struct gathering *gathering, struct file *file)
{
    const size_t size = (size_t)file->comm->group->size;
    const size_t bytes_max = MIN_OF(MAX_OF(ROUND_BYTES / size, (size_t)REQUEST_BYTES_MIN),
                                    (size_t)REQUEST_BYTES_MAX);
    *gathering = (struct gathering){
        .carrier = {.carry = carry, .bytes_max = bytes_max},
        .file = file,
        .own = mem_alloc(HEAD_BYTES_MAX + bytes_max + alignof(struct store_request)),
        .lengths = mem_calloc(size, sizeof(int)),
        .offsets = mem_calloc(size + 1, sizeof(int))};
    const bool has_memory = gathering->own && gathering->lengths && gathering->offsets;
    const int error = together_check(file->comm, has_memory ? MPI_SUCCESS : FAIL_NO_MEMORY());
    if (error)
        free_memory(gathering);
    return error;
}

int gathering_end(struct gathering *gathering, int error)
{
    while (run_round(gathering, 0))
        continue;
    free_memory(gathering);
    return error ? error : file_error(gathering->file->name, gathering->write_error);
}
