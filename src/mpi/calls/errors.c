/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls for error handlers and error codes. Handlers are created in abi/callbacks.c. */
#include "calls/api.h"

#include "base/str.h"
#include "fileio/file.h"
#include "runtime/comm.h"
#include "runtime/error.h"
#include "runtime/error_codes.h"
#include "window/win.h"

static int set_handler(struct errhandler **place, enum object_kind kind, struct errhandler *handler)
{
    if (handler->invoke && handler->serves != kind)
        return FAIL(MPI_ERR_ARG, "the error handler was created for another kind of object");
    errhandler_hold(handler);
    errhandler_release(*place);
    *place = handler;
    return MPI_SUCCESS;
}

int api_comm_set_errhandler(struct comm *comm, struct errhandler *handler)
{
    return set_handler(&comm->errhandler, OBJECT_COMM, handler);
}

int api_file_set_errhandler(struct file *file, struct errhandler *handler)
{
    return set_handler(file_errhandler(file), OBJECT_FILE, handler);
}

int api_win_set_errhandler(struct win *win, struct errhandler *handler)
{
    return set_handler(&win->errhandler, OBJECT_WIN, handler);
}

int api_comm_get_errhandler(struct comm *comm, struct errhandler **handler)
{
    *handler = comm->errhandler;
    errhandler_hold(*handler);
    return MPI_SUCCESS;
}

int api_file_get_errhandler(struct file *file, struct errhandler **handler)
{
    *handler = *file_errhandler(file);
    errhandler_hold(*handler);
    return MPI_SUCCESS;
}

int api_win_get_errhandler(struct win *win, struct errhandler **handler)
{
    *handler = win->errhandler;
    errhandler_hold(*handler);
    return MPI_SUCCESS;
}

int api_errhandler_free(struct errhandler **handler)
{
    errhandler_release(*handler);
    *handler = NULL;
    return MPI_SUCCESS;
}

int api_error_class(int code, int *class)
{
    *class = error_code_class(code);
    return *class >= 0 ? MPI_SUCCESS : FAIL(MPI_ERR_ARG, "%d is not an error code", code);
}

int api_error_string(int code, char *string, int *length)
{
    const char *text = error_code_text(code);
    if (!text)
        return FAIL(MPI_ERR_ARG, "%d is not an error code", code);
    *length = (int)str_format(string, MPI_MAX_ERROR_STRING, "%s", text);
    return MPI_SUCCESS;
}

int api_add_error_class(int *class)
{
    return error_code_add(-1, class);
}

int api_add_error_code(int class, int *code)
{
    if (class < 0 || error_code_class(class) != class)
        return FAIL(MPI_ERR_ARG, "%d is not an error class", class);
    return error_code_add(class, code);
}

int api_add_error_string(int code, const char *text)
{
    return error_code_set_text(code, text);
}
