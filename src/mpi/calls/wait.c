/* SPDX-License-Identifier: BSD-3-Clause */
/* Waits for requests, tests, cancels and frees them. */
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/collective.h"
#include "runtime/progress.h"
#include "runtime/status.h"

static bool is_active(const struct request *request)
{
    return request && request->is_active;
}

static bool is_pending(const struct request *request)
{
    return is_active(request) && !request->is_complete;
}

static void set_empty(MPI_Status *status)
{
    status_set(status, MPI_ANY_SOURCE, MPI_ANY_TAG, 0);
    if (status != MPI_STATUS_IGNORE)
        status->MPI_ERROR = MPI_SUCCESS;
}

static int query_generalized(const struct request *request, MPI_Status *status)
{
    MPI_Status ignored = {0};
    status = status == MPI_STATUS_IGNORE ? &ignored : status;
    status_set(status, MPI_ANY_SOURCE, MPI_ANY_TAG, 0);
    return request->hooks->query(request->hooks, status);
}

/* Fills the status of a request that is not pending, and returns its error. */
static int outcome_of(const struct request *request, MPI_Status *status)
{
    if (!request || !request->is_active) {
        set_empty(status);
        return MPI_SUCCESS;
    }
    switch (request->posting.kind) {
    case REQUEST_COLLECTIVE:
        status_set(status, MPI_ANY_SOURCE, MPI_ANY_TAG, 0);
        return collective_outcome(&request->transfer);
    case REQUEST_GENERALIZED:
        return query_generalized(request, status);
    case REQUEST_ONE_SIDED:
    case REQUEST_FINISHED:
        status_set(status, MPI_ANY_SOURCE, MPI_ANY_TAG, request->transfer.length);
        return MPI_SUCCESS;
    default:
        return posting_outcome(&request->posting, &request->transfer, status);
    }
}

/* The same, and it frees the request unless that is persistent. */
static int conclude(struct request **slot, MPI_Status *status)
{
    struct request *request = *slot;
    const int error = outcome_of(request, status);
    if (!is_active(request))
        return error;
    if (error != MPI_SUCCESS && request->posting.comm)
        error_blame(&request->posting.comm->object);
    request->is_active = false;
    if (request->is_persistent)
        return error;
    *slot = NULL;
    const int release_error = request_release(request);
    return error != MPI_SUCCESS ? error : release_error;
}

/* Concludes one of several requests, whose status is number |place|. Returns the result of the
 * whole call, given that of the earlier requests. */
static int conclude_among(struct request **slot, MPI_Status *statuses, int place, int result)
{
    if (statuses == MPI_STATUSES_IGNORE) {
        const int error = conclude(slot, MPI_STATUS_IGNORE);
        return error != MPI_SUCCESS ? error : result;
    }
    statuses[place].MPI_ERROR = conclude(slot, &statuses[place]);
    return statuses[place].MPI_ERROR != MPI_SUCCESS ? MPI_ERR_IN_STATUS : result;
}

static void await(struct request *request)
{
    while (is_pending(request))
        progress_await(&request->transfer);
}

/* ---- one request, or all ---- */

/* Polls unless all are complete already. Returns true if they are then. */
static bool poll_all(int count, struct request *const *requests)
{
    bool has_polled = false;
    for (int i = 0; i < count; i++) {
        if (is_pending(requests[i]) && !has_polled) {
            progress_poll();
            has_polled = true;
        }
        if (is_pending(requests[i])) {
            progress_relax();
            return false;
        }
    }
    return true;
}

int api_wait(struct request **request, MPI_Status *status)
{
    await(*request);
    return conclude(request, status);
}

int api_test(struct request **request, int *flag, MPI_Status *status)
{
    *flag = poll_all(1, request);
    return *flag ? conclude(request, status) : MPI_SUCCESS;
}

int api_request_get_status(struct request *request, int *flag, MPI_Status *status)
{
    *flag = poll_all(1, &request);
    return *flag ? outcome_of(request, status) : MPI_SUCCESS;
}

int api_waitall(int count, struct request **requests, MPI_Status *statuses)
{
    int result = MPI_SUCCESS;
    TRY(check_array(requests, count, "requests"));
    for (int i = 0; i < count; i++) {
        await(requests[i]);
        result = conclude_among(&requests[i], statuses, i, result);
    }
    return result;
}

int api_testall(int count, struct request **requests, int *flag, MPI_Status *statuses)
{
    TRY(check_array(requests, count, "requests"));
    *flag = poll_all(count, requests);
    return *flag ? api_waitall(count, requests, statuses) : MPI_SUCCESS;
}

/* ---- any request, or some ---- */

enum { NONE_COMPLETE = -1, NONE_ACTIVE = -2 };

/* Returns the index of the first request that is complete, or one of the constants above. */
static int find_complete(int count, struct request *const *requests)
{
    int result = NONE_ACTIVE;
    for (int i = 0; i < count; i++) {
        if (is_pending(requests[i]))
            result = NONE_COMPLETE;
        else if (is_active(requests[i]))
            return i;
    }
    return result;
}

static int await_any(int count, struct request *const *requests)
{
    int index;
    while ((index = find_complete(count, requests)) == NONE_COMPLETE)
        progress_wait(NULL);
    return index;
}

static int poll_any(int count, struct request *const *requests)
{
    progress_poll();
    const int index = find_complete(count, requests);
    if (index == NONE_COMPLETE)
        progress_relax();
    return index;
}

static int conclude_any(int found, struct request **requests, int *index, MPI_Status *status)
{
    *index = found < 0 ? MPI_UNDEFINED : found;
    if (found == NONE_ACTIVE)
        set_empty(status);
    return found < 0 ? MPI_SUCCESS : conclude(&requests[found], status);
}

int api_waitany(int count, struct request **requests, int *index, MPI_Status *status)
{
    TRY(check_array(requests, count, "requests"));
    return conclude_any(await_any(count, requests), requests, index, status);
}

int api_testany(int count, struct request **requests, int *index, int *flag, MPI_Status *status)
{
    TRY(check_array(requests, count, "requests"));
    const int found = poll_any(count, requests);
    *flag = found != NONE_COMPLETE;
    return conclude_any(found, requests, index, status);
}

/* Concludes all complete requests, of which |first| is the first. */
static int conclude_some(int first, int count, struct request **requests, int *done, int indices[],
                         MPI_Status *statuses)
{
    int result = MPI_SUCCESS;
    *done = first == NONE_ACTIVE ? MPI_UNDEFINED : 0;
    for (int i = first; first >= 0 && i < count; i++) {
        if (!is_active(requests[i]) || is_pending(requests[i]))
            continue;
        result = conclude_among(&requests[i], statuses, *done, result);
        indices[(*done)++] = i;
    }
    return result;
}

/* The poll keeps a busy sender from hiding the messages of the others. */
int api_waitsome(int count, struct request **requests, int *done, int indices[],
                 MPI_Status *statuses)
{
    TRY(check_array(indices, count, "indices"));
    progress_poll();
    return conclude_some(await_any(count, requests), count, requests, done, indices, statuses);
}

int api_testsome(int count, struct request **requests, int *done, int indices[],
                 MPI_Status *statuses)
{
    TRY(check_array(indices, count, "indices"));
    return conclude_some(poll_any(count, requests), count, requests, done, indices, statuses);
}

/* ---- giving up ---- */

int api_request_free(struct request **slot)
{
    struct request *request = *slot;
    if (!request)
        return FAIL(MPI_ERR_REQUEST, "the request is null");
    *slot = NULL;
    return request_release(request);
}

int api_cancel(struct request **slot)
{
    struct request *request = *slot;
    if (!request)
        return FAIL(MPI_ERR_REQUEST, "the request is null");
    if (request->posting.kind == REQUEST_COLLECTIVE)
        return FAIL(MPI_ERR_REQUEST, "a collective call cannot be cancelled");
    if (request->hooks)
        return request->hooks->cancel(request->hooks, request->is_complete);
    if (!is_pending(request) || request->posting.kind == REQUEST_ONE_SIDED ||
        request->posting.kind == REQUEST_EXCHANGE)
        return MPI_SUCCESS;
    if (request->posting.kind == REQUEST_RECEIVE)
        message_cancel_receive(&request->transfer);
    else
        message_cancel_send(&request->transfer);
    progress_announce();
    return MPI_SUCCESS;
}

int api_test_cancelled(const MPI_Status *status, int *flag)
{
    *flag = status_is_cancelled(status) ? 1 : 0;
    return MPI_SUCCESS;
}

int api_status_set_cancelled(MPI_Status *status, int flag)
{
    status_set_outcome(status, status_bytes(status), flag != 0);
    return MPI_SUCCESS;
}
