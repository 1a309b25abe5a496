/* SPDX-License-Identifier: BSD-3-Clause */
/* Turns ranks and tags into envelopes, and transfers into statuses. */
#include "runtime/request.h"

#include "base/hints.h"
#include "base/mem.h"
#include "runtime/background.h"
#include "runtime/buffered.h"
#include "runtime/error.h"
#include "runtime/progress.h"
#include "runtime/status.h"
#include "runtime/world.h"

struct envelope send_envelope(const struct comm *comm, int dest, int tag)
{
    return (struct envelope){comm_context_of(comm, dest), comm->peers->members[dest], tag};
}

struct envelope receive_envelope(const struct comm *comm, int source, int tag)
{
    return (struct envelope){comm->context, source < 0 ? MATCH_ANY : comm->peers->members[source],
                             tag == MPI_ANY_TAG ? MATCH_ANY : tag};
}

static void init_transfer(const struct posting *posting, struct envelope envelope,
                          struct transfer *transfer, void (*on_done)(struct transfer *))
{
    transfer_init(transfer, envelope, posting->items, (size_t)posting->count, posting->type);
    transfer->on_done = on_done;
}

static void finish_now(struct transfer *transfer)
{
    transfer->is_done = true;
    if (transfer->on_done)
        transfer->on_done(transfer);
}

static int start_send(const struct posting *posting, struct transfer *send)
{
    int status = MPI_SUCCESS;
    if (posting->kind == REQUEST_SYNCHRONOUS_SEND) {
        message_send_synchronous(send);
    } else if (posting->kind == REQUEST_BUFFERED_SEND) {
        status = buffered_send(send);
        finish_now(send);
    } else if (message_try_send(send)) {
        finish_now(send);
    } else {
        if (send->bytes <= MESSAGE_EAGER_BYTES)
            progress_poll(); /* credit may have returned */
        send->is_only_task = posting->kind == REQUEST_ONLY_SEND;
        message_send(send);
    }
    return status;
}

int posting_start(const struct posting *posting, struct transfer *transfer,
                  void (*on_done)(struct transfer *))
{
    const struct comm *comm = posting->comm;
    const int rank = posting->rank;
    if (rank == MPI_PROC_NULL) {
        init_transfer(posting, (struct envelope){0}, transfer, on_done);
        finish_now(transfer);
        return MPI_SUCCESS;
    }
    if (posting->kind == REQUEST_RECEIVE) {
        init_transfer(posting, receive_envelope(comm, rank, posting->tag), transfer, on_done);
        message_receive(transfer);
        if (transfer->entry.envelope.process == world.rank)
            progress_announce();
        return MPI_SUCCESS;
    }
    const struct envelope envelope = send_envelope(comm, rank, posting->tag);
    init_transfer(posting, envelope, transfer, on_done);
    const int status = start_send(posting, transfer);
    if (envelope.process == world.rank)
        progress_announce();
    return status;
}

void posting_start_claimed(const struct posting *posting, struct message *message,
                           struct transfer *transfer, void (*on_done)(struct transfer *))
{
    init_transfer(posting, (struct envelope){0}, transfer, on_done);
    if (message == &message_no_proc) {
        finish_now(transfer);
        return;
    }
    message_receive_claimed(transfer, message);
    if (transfer->entry.envelope.process == world.rank)
        progress_announce();
}

int posting_outcome(const struct posting *posting, const struct transfer *transfer,
                    MPI_Status *status)
{
    const struct envelope *envelope = &transfer->entry.envelope;
    const bool is_truncated = transfer->length > transfer->bytes;
    if (status == MPI_STATUS_IGNORE && !is_truncated)
        return MPI_SUCCESS;
    if (posting->rank == MPI_PROC_NULL) {
        status_set(status, MPI_PROC_NULL, MPI_ANY_TAG, 0);
        return MPI_SUCCESS;
    }
    if (posting->kind != REQUEST_RECEIVE || transfer->is_cancelled) {
        status_set(status, MPI_ANY_SOURCE, MPI_ANY_TAG, 0);
        if (status != MPI_STATUS_IGNORE)
            status_set_outcome(status, 0, transfer->is_cancelled);
        return MPI_SUCCESS;
    }
    const int source = posting->rank == MPI_ANY_SOURCE
                           ? group_rank_of(posting->comm->peers, envelope->process)
                           : posting->rank;
    status_set(status, source, envelope->tag, is_truncated ? transfer->bytes : transfer->length);
    if (is_truncated)
        return FAIL(MPI_ERR_TRUNCATE,
                    "the message from rank %d with tag %d has %zu bytes, but the receive has room "
                    "for %zu",
                    source, envelope->tag, transfer->length, transfer->bytes);
    return MPI_SUCCESS;
}

void posting_hold(const struct posting *posting)
{
    if (posting->type)
        object_hold(&posting->type->object);
    if (posting->comm)
        object_hold(&posting->comm->object);
}

void posting_release(const struct posting *posting)
{
    if (posting->type)
        datatype_release(posting->type);
    if (posting->comm)
        comm_release(posting->comm);
}

/* ---- requests ---- */

bool requests_are_listed;
struct list requests_listed = {&requests_listed, &requests_listed};

/* malloc() is quick only for the last seven blocks of a size, and programs have more in flight. */
enum { SPARE_REQUESTS = 256 };
static struct request *spares[SPARE_REQUESTS];
static size_t spare_count;

struct request *request_new(const struct posting *posting)
{
    struct request *request = spare_count ? spares[--spare_count] : world_alloc(sizeof(*request));
    object_init(&request->object, OBJECT_REQUEST);
    request->posting = *posting;
    request->is_persistent = request->is_active = request->is_complete = false;
    request->is_in_background = false;
    request->hooks = NULL;
    request->stages = NULL;
    transfer_init(&request->transfer, (struct envelope){CONTEXT_COLLECTIVE, MATCH_ANY, MATCH_ANY},
                  NULL, 0, datatype_byte());
    posting_hold(posting);
    if (UNLIKELY(requests_are_listed))
        list_push_back(&requests_listed, &request->link);
    return request;
}

void request_begin(struct request *request)
{
    object_hold(&request->object);
    request->is_active = true;
    request->is_complete = false;
    if (UNLIKELY(request->stages))
        stages_fill(request->stages);
}

void request_overlap(struct request *request)
{
    request->is_in_background = true;
    background_begin();
}

void request_complete(struct request *request)
{
    request->is_complete = true;
    if (UNLIKELY(request->is_in_background)) {
        request->is_in_background = false;
        background_end();
    }
    if (UNLIKELY(request->stages))
        stages_drain(request->stages);
    request_release(request);
}

void request_transfer_done(struct transfer *transfer)
{
    request_complete(CONTAINER_OF(transfer, struct request, transfer));
}

struct request *request_finished(size_t bytes)
{
    struct request *request = request_new(&(struct posting){.kind = REQUEST_FINISHED});
    request->is_active = request->is_complete = true;
    request->transfer.length = bytes;
    return request;
}

int request_release(struct request *request)
{
    if (!object_release(&request->object))
        return MPI_SUCCESS;
    const int status = request->hooks ? request->hooks->release(request->hooks) : MPI_SUCCESS;
    if (UNLIKELY(requests_are_listed))
        list_remove(&request->link);
    posting_release(&request->posting);
    if (UNLIKELY(request->stages))
        stages_free(request->stages);
    if (request->hooks)
        mem_free(request->hooks);
    if (spare_count < SPARE_REQUESTS)
        spares[spare_count++] = request;
    else
        mem_free(request);
    return status;
}
