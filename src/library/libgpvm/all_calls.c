/* SPDX-License-Identifier: BSD-3-Clause */
/* The public calls that follow a plan. */
#include "libgpvm/plain.h"

#include "libgpvm/all.h"
#include "libgpvm/planned.h"
#include "libpvm/api/error.h"

#include "pvmcoll.h"

static int make_call(const char *name, const struct call *call)
{
    return result(name, all_perform(call));
}

int pvm_allreduce(void (*function)(int *, void *, void *, int *, int *), void *data, int count,
                  int type, int tag, char *group)
{
    const struct call call = {.operation = PLAN_ALLREDUCE,
                              .function = function,
                              .result = data,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group};
    return make_call("pvm_allreduce", &call);
}

int pvm_allgather(void *result, void *data, int count, int type, int tag, char *group)
{
    const struct call call = {.operation = PLAN_ALLGATHER,
                              .data = data,
                              .result = result,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group};
    return make_call("pvm_allgather", &call);
}

int pvm_alltoall(void *result, void *data, int count, int type, int tag, char *group)
{
    const struct call call = {.operation = PLAN_ALLTOALL,
                              .data = data,
                              .result = result,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group};
    return make_call("pvm_alltoall", &call);
}

int pvm_allgatherv(void *result, const int *counts, void *data, int count, int type, int tag,
                   char *group)
{
    const struct call call = {.operation = PLAN_ALLGATHERV,
                              .data = data,
                              .result = result,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group,
                              .counts = counts};
    return make_call("pvm_allgatherv", &call);
}

int pvm_alltoallv(void *result, const int *counts, void *data, const int *data_counts, int type,
                  int tag, char *group)
{
    const struct call call = {.operation = PLAN_ALLTOALLV,
                              .data = data,
                              .result = result,
                              .type = type,
                              .tag = tag,
                              .name = group,
                              .counts = counts,
                              .data_counts = data_counts};
    return make_call("pvm_alltoallv", &call);
}

int pvm_broadcast(void *data, int count, int type, int tag, char *group, int root)
{
    const struct call call = {.operation = PLAN_BROADCAST,
                              .data = data,
                              .result = data,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group,
                              .root = root};
    return make_call("pvm_broadcast", &call);
}

int pvm_gatherv(void *result, const int *counts, void *data, int count, int type, int tag,
                char *group, int root)
{
    const struct call call = {.operation = PLAN_GATHERV,
                              .data = data,
                              .result = result,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group,
                              .counts = counts,
                              .root = root};
    return make_call("pvm_gatherv", &call);
}

int pvm_scatterv(void *result, int count, void *data, const int *counts, int type, int tag,
                 char *group, int root)
{
    const struct call call = {.operation = PLAN_SCATTERV,
                              .data = data,
                              .result = result,
                              .count = count,
                              .type = type,
                              .tag = tag,
                              .name = group,
                              .data_counts = counts,
                              .root = root};
    return make_call("pvm_scatterv", &call);
}
