/* SPDX-License-Identifier: BSD-3-Clause */
/* The collective steps use the ordinary calls, on the private communicator of the file. */
#include "calls/file_together.h"

#include "base/str.h"
#include "calls/api.h"
#include "datatype/op.h"
#include "fileio/server.h"
#include "runtime/comm.h"
#include "runtime/error.h"

enum { CAUSE_BYTES = 512 };

/* Any rank may be the first to end the run, so each must be able to tell the cause. */
static int share_failure(struct comm *comm, int own_error, int class, int culprit)
{
    char own[CAUSE_BYTES], cause[CAUSE_BYTES] = "";
    str_copy(own, sizeof(own), error_take_description());
    str_copy(cause, sizeof(cause), own);
    const bool is_told = api_bcast(cause, sizeof(cause), datatype_byte(), culprit, comm) == 0;
    if (own_error)
        return FAIL(own_error, "%s", own);
    return FAIL(class, "the call has failed in rank %d%s%s", culprit, is_told && *cause ? ": " : "",
                is_told ? cause : "");
}

/* Finds the largest |value|, and the largest complement, which is that of the smallest. */
static int find_range(struct comm *comm, int error, int64_t value, int64_t range[2])
{
    const int64_t own[] = {error, error ? comm->group->rank : 0, value, ~value};
    int64_t largest[4];
    const int failure = api_allreduce(own, largest, 4, &datatype_predefined[DATATYPE_INT64_T],
                                      op_max(), comm);
    if (failure)
        return error ? error : failure;
    if (largest[0])
        return share_failure(comm, error, (int)largest[0], (int)largest[1]);
    range[0] = ~largest[3];
    range[1] = largest[2];
    return MPI_SUCCESS;
}

int together_any(struct comm *comm, int error, bool *flag)
{
    int64_t range[2] = {0};
    error = find_range(comm, error, *flag ? 1 : 0, range);
    *flag = range[1] != 0;
    return error;
}

int together_agree(struct comm *comm, int error, int64_t value, const char *what)
{
    int64_t range[2] = {0};
    if ((error = find_range(comm, error, value, range)))
        return error;
    if (range[0] != range[1])
        return FAIL(MPI_ERR_NOT_SAME, "%s is not the same in all ranks", what);
    return MPI_SUCCESS;
}

/* The values differ only if this step has met another collective call. */
int together_check(struct comm *comm, int error)
{
    return together_agree(comm, error, 0, "the order of the collective calls");
}

int together_reply(struct file *file, struct store_reply *reply)
{
    TRY(api_bcast(reply, sizeof(*reply), datatype_byte(), 0, file->comm));
    return file_error(file->name, reply->error);
}

int together_ask(struct file *file, enum store_verb verb, int64_t number, int64_t *result)
{
    const struct store_request request = {.verb = verb, .fd = file->fd, .number = number};
    struct store_reply reply = {0};
    if (file->comm->group->rank == 0)
        reply = server_call(file->server, &request, NULL, NULL);
    const int error = together_reply(file, &reply);
    if (result)
        *result = reply.number;
    return error;
}
