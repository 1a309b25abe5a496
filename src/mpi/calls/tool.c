/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of MPI_T that can succeed although there are no variables. */
#include "calls/tool.h"

#include "calls/api.h"

#include <stdatomic.h>
#include <stdlib.h>

static atomic_int users;

int tool_fail(int class)
{
    return users > 0 ? class : MPI_T_ERR_NOT_INITIALIZED;
}

int api_t_init_thread(int required, int *provided)
{
    if (!provided || required < MPI_THREAD_SINGLE || required > MPI_THREAD_MULTIPLE)
        return MPI_T_ERR_INVALID;
    *provided = required;
    users++;
    return MPI_SUCCESS;
}

int api_t_finalize(void)
{
    if (users == 0)
        return MPI_T_ERR_NOT_INITIALIZED;
    users--;
    return MPI_SUCCESS;
}

int api_t_cvar_get_num(int *count)
{
    if (users == 0 || !count)
        return tool_fail(MPI_T_ERR_INVALID);
    *count = 0;
    return MPI_SUCCESS;
}

/* A session is nothing but an address of its own. */
int api_t_pvar_session_create(MPI_T_pvar_session *session)
{
    if (users == 0 || !session)
        return tool_fail(MPI_T_ERR_INVALID);
    *session = malloc(1);
    return *session ? MPI_SUCCESS : MPI_T_ERR_MEMORY;
}

int api_t_pvar_session_free(MPI_T_pvar_session *session)
{
    if (users == 0 || !session || !*session)
        return tool_fail(MPI_T_ERR_INVALID_SESSION);
    free(*session);
    *session = MPI_T_PVAR_SESSION_NULL;
    return MPI_SUCCESS;
}

int api_t_pvar_start(MPI_T_pvar_session session, MPI_T_pvar_handle handle)
{
    if (users == 0 || !session)
        return tool_fail(MPI_T_ERR_INVALID_SESSION);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the handle is a number */
    return handle == MPI_T_PVAR_ALL_HANDLES ? MPI_SUCCESS : MPI_T_ERR_INVALID_HANDLE;
}
