/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates operations, error handlers and generalized requests, and calls their functions in C and
 * Fortran. */
#include "abi/fortran.h"
#include "base/mem.h"
#include "calls/api.h"
#include "calls/generalized.h"
#include "datatype/op.h"
#include "runtime/error.h"

#include <stdlib.h>

typedef void procedure(void);

static void reduce_in_c(const struct op *op, void *in, void *inout, int count,
                        struct datatype *type)
{
    MPI_Datatype handle = HANDLE_OF(type, DATATYPE);
    ((MPI_User_function *)op->function)(in, inout, &count, &handle);
}

static void reduce_large_in_c(const struct op *op, void *in, void *inout, int count,
                              struct datatype *type)
{
    MPI_Datatype handle = HANDLE_OF(type, DATATYPE);
    ((MPI_User_function_c *)op->function)(in, inout, &(MPI_Count){count}, &handle);
}

static void reduce_in_fortran(const struct op *op, void *in, void *inout, int count,
                              struct datatype *type)
{
    MPI_Fint handle = handle_number(type, OBJECT_DATATYPE);
    ((void (*)(void *, void *, MPI_Fint *, MPI_Fint *))op->function)(in, inout, &count, &handle);
}

static int create_op(struct op model, struct op **op)
{
    *op = mem_alloc(sizeof(**op));
    if (!*op)
        return FAIL_NO_MEMORY();
    **op = model;
    object_init(&(*op)->object, OBJECT_OP);
    return MPI_SUCCESS;
}

int api_op_create(MPI_User_function *function, int commute, struct op **op)
{
    return create_op(
        (struct op){.commutes = commute, .invoke = reduce_in_c, .function = (procedure *)function},
        op);
}

int api_op_create_c(MPI_User_function_c *function, int commute, struct op **op)
{
    const struct op model = {
        .commutes = commute, .invoke = reduce_large_in_c, .function = (procedure *)function};
    return create_op(model, op);
}

int api_fortran_op_create(procedure *function, int commute, struct op **op)
{
    return create_op(
        (struct op){.commutes = commute, .invoke = reduce_in_fortran, .function = function}, op);
}

static void handle_in_c(const struct errhandler *handler, struct object *culprit, int code)
{
    if (handler->serves == OBJECT_COMM) {
        MPI_Comm comm = HANDLE_OF(culprit, COMM);
        ((MPI_Comm_errhandler_function *)handler->function)(&comm, &code, library.call, NULL);
    } else if (handler->serves == OBJECT_WIN) {
        MPI_Win win = HANDLE_OF(culprit, WIN);
        ((MPI_Win_errhandler_function *)handler->function)(&win, &code, library.call, NULL);
    } else {
        MPI_File file = HANDLE_OF(culprit, FILE);
        ((MPI_File_errhandler_function *)handler->function)(&file, &code, library.call, NULL);
    }
}

static void handle_in_fortran(const struct errhandler *handler, struct object *culprit, int code)
{
    MPI_Fint handle = handle_number(culprit, handler->serves);
    ((void (*)(MPI_Fint *, MPI_Fint *))handler->function)(&handle, &code);
}

static int create_handler(enum object_kind serves, bool is_c, procedure *function,
                          struct errhandler **handler)
{
    *handler = malloc(sizeof(**handler));
    if (!*handler)
        return FAIL_NO_MEMORY();
    **handler = (struct errhandler){
        .serves = serves, .invoke = is_c ? handle_in_c : handle_in_fortran, .function = function};
    object_init(&(*handler)->object, OBJECT_ERRHANDLER);
    return MPI_SUCCESS;
}

int api_comm_create_errhandler(MPI_Comm_errhandler_function *function, struct errhandler **handler)
{
    return create_handler(OBJECT_COMM, true, (procedure *)function, handler);
}

int api_file_create_errhandler(MPI_File_errhandler_function *function, struct errhandler **handler)
{
    return create_handler(OBJECT_FILE, true, (procedure *)function, handler);
}

int api_win_create_errhandler(MPI_Win_errhandler_function *function, struct errhandler **handler)
{
    return create_handler(OBJECT_WIN, true, (procedure *)function, handler);
}

int api_fortran_comm_create_errhandler(procedure *function, struct errhandler **handler)
{
    return create_handler(OBJECT_COMM, false, function, handler);
}

int api_fortran_file_create_errhandler(procedure *function, struct errhandler **handler)
{
    return create_handler(OBJECT_FILE, false, function, handler);
}

int api_fortran_win_create_errhandler(procedure *function, struct errhandler **handler)
{
    return create_handler(OBJECT_WIN, false, function, handler);
}

int api_comm_call_errhandler(struct comm *comm, int code)
{
    error_describe("the program has raised this error");
    entry_fail(code, "MPI_Comm_call_errhandler", OBJECT_COMM, comm);
    return MPI_SUCCESS;
}

int api_file_call_errhandler(struct file *file, int code)
{
    error_describe("the program has raised this error");
    entry_fail(code, "MPI_File_call_errhandler", OBJECT_FILE, file);
    return MPI_SUCCESS;
}

int api_win_call_errhandler(struct win *win, int code)
{
    error_describe("the program has raised this error");
    entry_fail(code, "MPI_Win_call_errhandler", OBJECT_WIN, win);
    return MPI_SUCCESS;
}

enum { QUERY, RELEASE, CANCEL }; /* the functions of a generalized request */

static int query_in_c(const struct request_hooks *hooks, MPI_Status *status)
{
    MPI_Grequest_query_function *query = (MPI_Grequest_query_function *)hooks->functions[QUERY];
    return query ? query(hooks->state, status) : MPI_SUCCESS;
}

static int release_in_c(const struct request_hooks *hooks)
{
    MPI_Grequest_free_function *release = (MPI_Grequest_free_function *)hooks->functions[RELEASE];
    return release ? release(hooks->state) : MPI_SUCCESS;
}

static int cancel_in_c(const struct request_hooks *hooks, int is_complete)
{
    MPI_Grequest_cancel_function *cancel = (MPI_Grequest_cancel_function *)hooks->functions[CANCEL];
    return cancel ? cancel(hooks->state, is_complete) : MPI_SUCCESS;
}

int api_grequest_start(MPI_Grequest_query_function *query, MPI_Grequest_free_function *release,
                       MPI_Grequest_cancel_function *cancel, void *state, struct request **request)
{
    const struct request_hooks hooks = {
        .query = query_in_c,
        .release = release_in_c,
        .cancel = cancel_in_c,
        .functions = {(procedure *)query, (procedure *)release, (procedure *)cancel},
        .state = state};
    return generalized_start(&hooks, request);
}

static int query_in_fortran(const struct request_hooks *hooks, MPI_Status *status)
{
    MPI_Fint error = MPI_SUCCESS;
    ((void (*)(void *, void *, MPI_Fint *))hooks->functions[QUERY])(hooks->state, status, &error);
    return error;
}

static int release_in_fortran(const struct request_hooks *hooks)
{
    MPI_Fint error = MPI_SUCCESS;
    ((void (*)(void *, MPI_Fint *))hooks->functions[RELEASE])(hooks->state, &error);
    return error;
}

static int cancel_in_fortran(const struct request_hooks *hooks, int is_complete)
{
    MPI_Fint error = MPI_SUCCESS, flag = is_complete != 0;
    ((void (*)(void *, MPI_Fint *, MPI_Fint *))hooks->functions[CANCEL])(hooks->state, &flag,
                                                                         &error);
    return error;
}

int api_fortran_grequest_start(procedure *query, procedure *release, procedure *cancel,
                               MPI_Aint *state, struct request **request)
{
    const struct request_hooks hooks = {.query = query_in_fortran,
                                        .release = release_in_fortran,
                                        .cancel = cancel_in_fortran,
                                        .functions = {query, release, cancel},
                                        .state = state};
    return generalized_start(&hooks, request);
}
