/* SPDX-License-Identifier: BSD-3-Clause */
/* Probes, and the receives of matched probes. */
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/background.h"
#include "runtime/progress.h"
#include "runtime/request.h"
#include "runtime/status.h"

/* Returns the message that a receive would get, or NULL. It waits for one if |flag| is NULL. */
static struct message *look(int source, int tag, struct comm *comm, int *flag, MPI_Status *status)
{
    if (flag)
        *flag = true;
    if (source == MPI_PROC_NULL) {
        status_set(status, MPI_PROC_NULL, MPI_ANY_TAG, 0);
        return &message_no_proc;
    }
    const struct envelope envelope = receive_envelope(comm, source, tag);
    struct message *message = message_probe(&envelope);
    if (!message && flag) {
        progress_poll();
        message = message_probe(&envelope);
        *flag = message != NULL;
    }
    if (!message && flag) {
        progress_relax();
        return NULL;
    }
    for (; !message; message = message_probe(&envelope))
        progress_wait(&envelope);
    const struct envelope *found = &message->entry.envelope;
    status_set(status,
               source == MPI_ANY_SOURCE ? group_rank_of(comm->peers, found->process) : source,
               found->tag, message->offer.length);
    return message;
}

int api_iprobe(int source, int tag, struct comm *comm, int *flag, MPI_Status *status)
{
    TRY(check_pattern(source, tag, comm));
    look(source, tag, comm, flag, status);
    return MPI_SUCCESS;
}

int api_probe(int source, int tag, struct comm *comm, MPI_Status *status)
{
    return api_iprobe(source, tag, comm, NULL, status);
}

int api_improbe(int source, int tag, struct comm *comm, int *flag, struct message **message,
                MPI_Status *status)
{
    TRY(check_pattern(source, tag, comm));
    *message = look(source, tag, comm, flag, status);
    if (*message && *message != &message_no_proc) {
        message_claim(*message);
        object_hold(&comm->object);
        (*message)->comm = comm;
    }
    return MPI_SUCCESS;
}

int api_mprobe(int source, int tag, struct comm *comm, struct message **message, MPI_Status *status)
{
    return api_improbe(source, tag, comm, NULL, message, status);
}

static int start_matched(void *items, MPI_Count count, struct datatype *type,
                         struct message **message, struct request **request)
{
    if (!*message)
        return FAIL(MPI_ERR_REQUEST, "the message is null");
    TRY(check_items(items, count, type));
    struct comm *comm = (*message)->comm;
    const int source = comm ? MPI_ANY_SOURCE : MPI_PROC_NULL;
    const struct posting posting = {REQUEST_RECEIVE, items, count, type, source, MPI_ANY_TAG, comm};
    *request = request_new(&posting);
    if (comm)
        comm_release(comm);
    request_begin(*request);
    posting_start_claimed(&posting, *message, &(*request)->transfer, request_transfer_done);
    *message = NULL;
    return MPI_SUCCESS;
}

int api_imrecv(void *items, MPI_Count count, struct datatype *type, struct message **message,
               struct request **request)
{
    TRY(start_matched(items, count, type, message, request));
    if (background_suits(&(*request)->transfer))
        request_overlap(*request);
    return MPI_SUCCESS;
}

int api_mrecv(void *items, MPI_Count count, struct datatype *type, struct message **message,
              MPI_Status *status)
{
    struct request *request;
    TRY(start_matched(items, count, type, message, &request));
    return api_wait(&request, status);
}
