/* SPDX-License-Identifier: BSD-3-Clause */
/* Only a message that cannot be sent at once needs a copy. */
#include "runtime/buffered.h"

#include "base/mem.h"
#include "runtime/background.h"
#include "runtime/error.h"
#include "runtime/progress.h"
#include "runtime/world.h"

#include "mpi.h"

static struct {
    bool is_present;
    void *buffer;
    size_t size, used;
} attached;

static void free_copy(struct transfer *copy)
{
    attached.used -= copy->bytes;
    mem_free(copy);
}

static void free_far_copy(struct transfer *copy)
{
    background_end();
    free_copy(copy);
}

static void offer_copy(const struct transfer *send)
{
    struct transfer *copy = world_alloc(sizeof(*copy) + send->bytes);
    datatype_pack(send->type, send->items, 0, copy + 1, send->bytes);
    transfer_init(copy, send->entry.envelope, copy + 1, send->bytes, datatype_byte());
    copy->on_done = free_copy;
    if (background_suits(copy)) {
        copy->on_done = free_far_copy;
        background_begin();
    }
    message_offer(copy);
}

int buffered_send(const struct transfer *send)
{
    if (message_try_send(send))
        return MPI_SUCCESS;
    progress_poll();
    if (send->bytes > attached.size - attached.used)
        return FAIL(MPI_ERR_BUFFER,
                    "the message has %zu bytes, but only %zu are free in the buffer of "
                    "MPI_Buffer_attach",
                    send->bytes, attached.size - attached.used);
    attached.used += send->bytes;
    offer_copy(send);
    return MPI_SUCCESS;
}

int buffered_attach(void *buffer, MPI_Count size)
{
    if (size < 0)
        return FAIL(MPI_ERR_BUFFER, "the size %lld is negative", size);
    if (attached.is_present)
        return FAIL(MPI_ERR_BUFFER, "a buffer is attached already");
    attached.is_present = true;
    attached.buffer = buffer;
    attached.size = (size_t)size;
    return MPI_SUCCESS;
}

int buffered_detach(void **buffer, MPI_Count *size)
{
    while (attached.used > 0)
        progress_wait(NULL);
    *buffer = attached.buffer;
    *size = (MPI_Count)attached.size;
    attached.is_present = false;
    attached.buffer = NULL;
    attached.size = 0;
    return MPI_SUCCESS;
}
