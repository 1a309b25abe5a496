/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives in all modes. A ready send is a standard one. */
#include "base/mem.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/background.h"
#include "runtime/buffered.h"
#include "runtime/library.h"
#include "runtime/collective.h"
#include "runtime/progress.h"
#include "runtime/request.h"
#include "runtime/world.h"

static inline int check_posting(const struct posting *posting)
{
    TRY(check_items(posting->items, posting->count, posting->type));
    if (posting->kind == REQUEST_RECEIVE)
        return check_pattern(posting->rank, posting->tag, posting->comm);
    if (posting->rank != MPI_PROC_NULL)
        TRY(check_rank(posting->rank, posting->comm->peers->size));
    return check_tag(posting->tag);
}

/* ---- blocking ---- */

/* While a call waits, another thread may free its type or its communicator. */
static inline void pin(const struct posting *posting)
{
    if (library.has_lock)
        posting_hold(posting);
}

/* Returns |error|, for whose handler the communicator stays a little longer. */
static inline int unpin(const struct posting *posting, int error)
{
    if (library.has_lock) {
        if (error != MPI_SUCCESS)
            error_blame(&posting->comm->object);
        posting_release(posting);
    }
    return error;
}

static int run_blocking(const struct posting *posting, MPI_Status *status)
{
    struct transfer transfer;
    TRY(check_posting(posting));
    TRY(posting_start(posting, &transfer, NULL));
    pin(posting);
    progress_finish(&transfer);
    return unpin(posting, posting_outcome(posting, &transfer, status));
}

FLATTEN int api_send(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
                     struct comm *comm)
{
    return run_blocking(&(struct posting){REQUEST_ONLY_SEND, items, count, type, dest, tag, comm},
                        MPI_STATUS_IGNORE);
}

int api_bsend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
              struct comm *comm)
{
    return run_blocking(
        &(struct posting){REQUEST_BUFFERED_SEND, items, count, type, dest, tag, comm},
        MPI_STATUS_IGNORE);
}

int api_ssend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
              struct comm *comm)
{
    return run_blocking(
        &(struct posting){REQUEST_SYNCHRONOUS_SEND, items, count, type, dest, tag, comm},
        MPI_STATUS_IGNORE);
}

int api_rsend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
              struct comm *comm)
{
    return api_send(items, count, type, dest, tag, comm);
}

FLATTEN int api_recv(void *items, MPI_Count count, struct datatype *type, int source, int tag,
                     struct comm *comm, MPI_Status *status)
{
    return run_blocking(&(struct posting){REQUEST_RECEIVE, items, count, type, source, tag, comm},
                        status);
}

int api_sendrecv(const void *from, MPI_Count from_count, struct datatype *from_type, int dest,
                 int send_tag, void *to, MPI_Count to_count, struct datatype *to_type, int source,
                 int receive_tag, struct comm *comm, MPI_Status *status)
{
    const struct posting out = {REQUEST_SEND, from, from_count, from_type, dest, send_tag, comm};
    const struct posting in = {REQUEST_RECEIVE, to, to_count, to_type, source, receive_tag, comm};
    struct transfer send, receive;
    TRY(check_posting(&out));
    TRY(check_posting(&in));
    posting_start(&out, &send, NULL); /* only a buffered send can fail here */
    posting_start(&in, &receive, NULL);
    pin(&out);
    pin(&in);
    progress_finish(&receive);
    progress_finish(&send);
    unpin(&out, MPI_SUCCESS);
    return unpin(&in, posting_outcome(&in, &receive, status));
}

int api_sendrecv_replace(void *items, MPI_Count count, struct datatype *type, int dest,
                         int send_tag, int source, int receive_tag, struct comm *comm,
                         MPI_Status *status)
{
    const struct posting out = {REQUEST_SEND, items, count, type, dest, send_tag, comm};
    const struct posting in = {REQUEST_RECEIVE, items, count, type, source, receive_tag, comm};
    struct transfer send;
    TRY(check_posting(&out));
    TRY(check_posting(&in));
    if (dest == MPI_PROC_NULL)
        return run_blocking(&in, status);
    const size_t bytes = (size_t)count * type->size;
    void *copy = world_alloc(bytes);
    datatype_pack(type, items, 0, copy, bytes);
    transfer_init(&send, send_envelope(comm, dest, send_tag), copy, bytes, datatype_byte());
    message_send(&send);
    if (send.entry.envelope.process == world.rank)
        progress_announce();
    const int error = run_blocking(&in, status);
    progress_finish(&send);
    mem_free(copy);
    return error;
}

int api_buffer_attach(void *buffer, MPI_Count size)
{
    return buffered_attach(buffer, size);
}

int api_buffer_detach(void *address, MPI_Count *size)
{
    return address ? buffered_detach(address, size) : FAIL(MPI_ERR_ARG, "the address is NULL");
}

/* ---- nonblocking ---- */

static int start_request(struct request *request)
{
    request_begin(request);
    const int error = posting_start(&request->posting, &request->transfer, request_transfer_done);
    request->is_active = error == MPI_SUCCESS;
    if (background_suits(&request->transfer))
        request_overlap(request);
    return error;
}

static int run_nonblocking(const struct posting *posting, struct request **result)
{
    TRY(check_posting(posting));
    struct request *request = request_new(posting);
    const int error = start_request(request);
    if (error == MPI_SUCCESS)
        *result = request;
    else
        request_release(request);
    return error;
}

int api_isend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
              struct comm *comm, struct request **request)
{
    return run_nonblocking(&(struct posting){REQUEST_SEND, items, count, type, dest, tag, comm},
                           request);
}

int api_ibsend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
               struct comm *comm, struct request **request)
{
    return run_nonblocking(
        &(struct posting){REQUEST_BUFFERED_SEND, items, count, type, dest, tag, comm}, request);
}

int api_issend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
               struct comm *comm, struct request **request)
{
    return run_nonblocking(
        &(struct posting){REQUEST_SYNCHRONOUS_SEND, items, count, type, dest, tag, comm}, request);
}

int api_irsend(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
               struct comm *comm, struct request **request)
{
    return api_isend(items, count, type, dest, tag, comm, request);
}

int api_irecv(void *items, MPI_Count count, struct datatype *type, int source, int tag,
              struct comm *comm, struct request **request)
{
    return run_nonblocking(
        &(struct posting){REQUEST_RECEIVE, items, count, type, source, tag, comm}, request);
}

/* The two transfers of a request that sends and receives. */
struct exchange {
    struct request *request;
    struct transfer send, receive;
    int pending; /* each transfer counts, and so does the call that starts them */
    char copy[]; /* of the items to send, if the receive replaces them */
};

static void end_transfer(struct exchange *exchange)
{
    if (--exchange->pending > 0)
        return;
    struct request *request = exchange->request;
    datatype_release(exchange->send.type);
    request->transfer = exchange->receive;
    request->posting.kind = REQUEST_RECEIVE;
    mem_free(exchange);
    request_complete(request);
}

static void end_send(struct transfer *send)
{
    end_transfer(CONTAINER_OF(send, struct exchange, send));
}

static void end_receive(struct transfer *receive)
{
    end_transfer(CONTAINER_OF(receive, struct exchange, receive));
}

static int start_exchange(struct posting out, const struct posting *in, bool replaces,
                          struct request **request)
{
    TRY(check_posting(&out));
    TRY(check_posting(in));
    const size_t bytes = replaces && out.rank != MPI_PROC_NULL ? (size_t)out.count * out.type->size
                                                               : 0;
    struct exchange *exchange = world_alloc(sizeof(*exchange) + bytes);
    if (replaces) {
        datatype_pack(out.type, out.items, 0, exchange->copy, bytes);
        out.items = exchange->copy;
        out.count = (MPI_Count)bytes;
        out.type = datatype_byte();
    }
    object_hold(&out.type->object);
    exchange->request = *request = request_new(in);
    exchange->pending = 3;
    (*request)->posting.kind = REQUEST_EXCHANGE;
    request_begin(*request);
    posting_start(&out, &exchange->send, end_send);
    posting_start(in, &exchange->receive, end_receive);
    if (background_suits(&exchange->send) || background_suits(&exchange->receive))
        request_overlap(*request);
    end_transfer(exchange);
    return MPI_SUCCESS;
}

int api_isendrecv(const void *from, MPI_Count from_count, struct datatype *from_type, int dest,
                  int send_tag, void *to, MPI_Count to_count, struct datatype *to_type, int source,
                  int receive_tag, struct comm *comm, struct request **request)
{
    const struct posting out = {REQUEST_SEND, from, from_count, from_type, dest, send_tag, comm};
    const struct posting in = {REQUEST_RECEIVE, to, to_count, to_type, source, receive_tag, comm};
    return start_exchange(out, &in, false, request);
}

int api_isendrecv_replace(void *items, MPI_Count count, struct datatype *type, int dest,
                          int send_tag, int source, int receive_tag, struct comm *comm,
                          struct request **request)
{
    const struct posting out = {REQUEST_SEND, items, count, type, dest, send_tag, comm};
    const struct posting in = {REQUEST_RECEIVE, items, count, type, source, receive_tag, comm};
    return start_exchange(out, &in, true, request);
}

/* ---- persistent ---- */

static int make_persistent(const struct posting *posting, struct request **request)
{
    TRY(check_posting(posting));
    *request = request_new(posting);
    (*request)->is_persistent = true;
    return MPI_SUCCESS;
}

int api_send_init(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
                  struct comm *comm, struct request **request)
{
    return make_persistent(&(struct posting){REQUEST_SEND, items, count, type, dest, tag, comm},
                           request);
}

int api_bsend_init(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
                   struct comm *comm, struct request **request)
{
    return make_persistent(
        &(struct posting){REQUEST_BUFFERED_SEND, items, count, type, dest, tag, comm}, request);
}

int api_ssend_init(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
                   struct comm *comm, struct request **request)
{
    return make_persistent(
        &(struct posting){REQUEST_SYNCHRONOUS_SEND, items, count, type, dest, tag, comm}, request);
}

int api_rsend_init(const void *items, MPI_Count count, struct datatype *type, int dest, int tag,
                   struct comm *comm, struct request **request)
{
    return api_send_init(items, count, type, dest, tag, comm, request);
}

int api_recv_init(void *items, MPI_Count count, struct datatype *type, int source, int tag,
                  struct comm *comm, struct request **request)
{
    return make_persistent(
        &(struct posting){REQUEST_RECEIVE, items, count, type, source, tag, comm}, request);
}

int api_start(struct request **request)
{
    struct request *own = *request;
    if (!own || !own->is_persistent)
        return FAIL(MPI_ERR_REQUEST, "the request is not persistent");
    if (own->posting.kind == REQUEST_COLLECTIVE && !own->is_active) {
        collective_start(own);
        return MPI_SUCCESS;
    }
    const int error = own->is_active ? FAIL(MPI_ERR_REQUEST, "the request is active already")
                                     : start_request(own);
    if (error != MPI_SUCCESS)
        error_blame(&own->posting.comm->object);
    return error;
}

int api_startall(int count, struct request **requests)
{
    TRY(check_array(requests, count, "requests"));
    for (int i = 0; i < count; i++)
        TRY(api_start(&requests[i]));
    return MPI_SUCCESS;
}
