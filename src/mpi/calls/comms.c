/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls that describe, name and free communicators. */
#include "base/str.h"
#include "calls/api.h"
#include "calls/arguments.h"
#include "runtime/attributes.h"
#include "runtime/connections.h"
#include "runtime/info.h"

#include <string.h>

int api_comm_size(struct comm *comm, int *size)
{
    *size = comm->group->size;
    return MPI_SUCCESS;
}

int api_comm_rank(struct comm *comm, int *rank)
{
    *rank = comm->group->rank;
    return MPI_SUCCESS;
}

int api_comm_group(struct comm *comm, struct group **group)
{
    *group = group_hold(comm->group);
    return MPI_SUCCESS;
}

int api_comm_test_inter(struct comm *comm, int *flag)
{
    *flag = comm_is_inter(comm);
    return MPI_SUCCESS;
}

int api_comm_remote_size(struct comm *comm, int *size)
{
    TRY(check_intercomm(comm));
    *size = comm->peers->size;
    return MPI_SUCCESS;
}

int api_comm_remote_group(struct comm *comm, struct group **group)
{
    TRY(check_intercomm(comm));
    *group = group_hold(comm->peers);
    return MPI_SUCCESS;
}

int api_comm_compare(struct comm *a, struct comm *b, int *result)
{
    const int local = group_compare(a->group, b->group), remote = group_compare(a->peers, b->peers);
    if (a == b)
        *result = MPI_IDENT;
    else if (local == MPI_UNEQUAL || remote == MPI_UNEQUAL)
        *result = MPI_UNEQUAL;
    else
        *result = local == MPI_IDENT && remote == MPI_IDENT ? MPI_CONGRUENT : MPI_SIMILAR;
    return MPI_SUCCESS;
}

int api_comm_set_name(struct comm *comm, const char *name)
{
    str_copy(comm->name, sizeof(comm->name), name);
    return MPI_SUCCESS;
}

int api_comm_get_name(struct comm *comm, char *name, int *length)
{
    *length = (int)strlen(comm->name);
    memcpy(name, comm->name, (size_t)*length + 1);
    return MPI_SUCCESS;
}

/* No hint has an effect, and the standard asks only for those that do. */
int api_comm_set_info(struct comm *comm, struct info *info)
{
    return MPI_SUCCESS;
}

int api_comm_get_info(struct comm *comm, struct info **info)
{
    *info = info_new();
    return *info ? MPI_SUCCESS : FAIL_NO_MEMORY();
}

static int check_freeable(const struct comm *comm)
{
    if (!comm || object_is_predefined(&comm->object))
        return FAIL(MPI_ERR_COMM, "a null or predefined communicator cannot be freed");
    return MPI_SUCCESS;
}

int api_comm_free(struct comm **slot)
{
    struct comm *comm = *slot;
    TRY(check_freeable(comm));
    TRY(attributes_delete(&comm->object, &comm->attributes));
    if (comm == comm_parent)
        comm_parent = nullptr;
    comm_release(comm);
    *slot = NULL;
    return MPI_SUCCESS;
}

/* The barrier keeps this rank until the others have received all that it has only offered. */
int api_comm_disconnect(struct comm **slot)
{
    TRY(check_freeable(*slot));
    TRY(api_barrier(*slot));
    TRY(api_comm_free(slot));
    connections_review();
    return MPI_SUCCESS;
}
