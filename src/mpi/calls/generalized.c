/* SPDX-License-Identifier: BSD-3-Clause */
/* Starts and completes generalised requests. The calls in wait.c invoke their hooks. */
#include "calls/generalized.h"

#include "calls/api.h"
#include "runtime/error.h"
#include "runtime/progress.h"
#include "runtime/world.h"

int generalized_start(const struct request_hooks *hooks, struct request **request)
{
    *request = request_new(&(struct posting){.kind = REQUEST_GENERALIZED});
    (*request)->hooks = world_alloc(sizeof(*hooks));
    *(*request)->hooks = *hooks;
    request_begin(*request);
    return MPI_SUCCESS;
}

int api_grequest_complete(struct request *request)
{
    if (!request || !request->hooks || request->is_complete)
        return FAIL(MPI_ERR_REQUEST, "the request is not an unfinished generalised one");
    request->is_complete = true;
    progress_announce();
    return request_release(request);
}
