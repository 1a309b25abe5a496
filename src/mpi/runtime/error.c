/* SPDX-License-Identifier: BSD-3-Clause */
#include "runtime/error.h"

#include "base/str.h"
#include "mpi.h"

#include <stdlib.h>

struct errhandler errors_are_fatal = {.object = OBJECT_STATIC(errors_are_fatal, OBJECT_ERRHANDLER)};
struct errhandler errors_return = {.object = OBJECT_STATIC(errors_return, OBJECT_ERRHANDLER)};

static _Thread_local struct {
    char description[512];
    bool is_described;
    struct object *culprit;
} pending;

#define CLASS(name, text) [name] = #name ": " text
static const char *const class_texts[MPI_ERR_LASTCODE + 1] = {
    CLASS(MPI_SUCCESS, "no error"),
    CLASS(MPI_ERR_BUFFER, "invalid buffer"),
    CLASS(MPI_ERR_COUNT, "invalid count"),
    CLASS(MPI_ERR_TYPE, "invalid datatype"),
    CLASS(MPI_ERR_TAG, "invalid tag"),
    CLASS(MPI_ERR_COMM, "invalid communicator"),
    CLASS(MPI_ERR_RANK, "invalid rank"),
    CLASS(MPI_ERR_REQUEST, "invalid request"),
    CLASS(MPI_ERR_ROOT, "invalid root"),
    CLASS(MPI_ERR_GROUP, "invalid group"),
    CLASS(MPI_ERR_OP, "invalid reduction operation"),
    CLASS(MPI_ERR_TOPOLOGY, "invalid topology"),
    CLASS(MPI_ERR_DIMS, "invalid dimensions"),
    CLASS(MPI_ERR_ARG, "invalid argument"),
    CLASS(MPI_ERR_UNKNOWN, "unknown error"),
    CLASS(MPI_ERR_TRUNCATE, "the message is longer than the receive buffer"),
    CLASS(MPI_ERR_OTHER, "an error of no other class"),
    CLASS(MPI_ERR_INTERN, "internal error"),
    CLASS(MPI_ERR_IN_STATUS, "the error codes are in the statuses"),
    CLASS(MPI_ERR_PENDING, "the request is still pending"),
    CLASS(MPI_ERR_ACCESS, "permission denied"),
    CLASS(MPI_ERR_AMODE, "invalid access mode"),
    CLASS(MPI_ERR_ASSERT, "invalid assertion"),
    CLASS(MPI_ERR_BAD_FILE, "invalid file name"),
    CLASS(MPI_ERR_BASE, "invalid base address"),
    CLASS(MPI_ERR_CONVERSION, "a data conversion has failed"),
    CLASS(MPI_ERR_DISP, "invalid displacement"),
    CLASS(MPI_ERR_DUP_DATAREP, "the data representation is already defined"),
    CLASS(MPI_ERR_FILE_EXISTS, "the file exists"),
    CLASS(MPI_ERR_FILE_IN_USE, "the file is in use"),
    CLASS(MPI_ERR_FILE, "invalid file handle"),
    CLASS(MPI_ERR_INFO_KEY, "invalid info key"),
    CLASS(MPI_ERR_INFO_NOKEY, "no such info key"),
    CLASS(MPI_ERR_INFO_VALUE, "invalid info value"),
    CLASS(MPI_ERR_INFO, "invalid info object"),
    CLASS(MPI_ERR_IO, "input or output error"),
    CLASS(MPI_ERR_KEYVAL, "invalid attribute key"),
    CLASS(MPI_ERR_LOCKTYPE, "invalid lock type"),
    CLASS(MPI_ERR_NAME, "no such service name"),
    CLASS(MPI_ERR_NO_MEM, "out of memory"),
    CLASS(MPI_ERR_NOT_SAME, "the ranks have passed different arguments"),
    CLASS(MPI_ERR_NO_SPACE, "no space left on the device"),
    CLASS(MPI_ERR_NO_SUCH_FILE, "no such file or directory"),
    CLASS(MPI_ERR_PORT, "invalid port name"),
    CLASS(MPI_ERR_QUOTA, "disk quota exceeded"),
    CLASS(MPI_ERR_READ_ONLY, "the file is read-only"),
    CLASS(MPI_ERR_RMA_CONFLICT, "conflicting accesses to a window"),
    CLASS(MPI_ERR_RMA_SYNC, "invalid synchronization of a window"),
    CLASS(MPI_ERR_SERVICE, "invalid service name"),
    CLASS(MPI_ERR_SIZE, "invalid size"),
    CLASS(MPI_ERR_SPAWN, "cannot start processes"),
    CLASS(MPI_ERR_UNSUPPORTED_DATAREP, "unsupported data representation"),
    CLASS(MPI_ERR_UNSUPPORTED_OPERATION, "unsupported operation"),
    CLASS(MPI_ERR_WIN, "invalid window"),
    CLASS(MPI_ERR_RMA_RANGE, "the access is outside the window"),
    CLASS(MPI_ERR_RMA_ATTACH, "the memory cannot be attached"),
    CLASS(MPI_ERR_RMA_FLAVOR, "the window has the wrong flavor"),
    CLASS(MPI_ERR_RMA_SHARED, "the memory cannot be shared"),
    CLASS(MPI_ERR_LASTCODE, "the last predefined error code"),
};

const char *error_class_text(int class)
{
    if (class < 0 || class > MPI_ERR_LASTCODE)
        return NULL;
    return class_texts[class] ? class_texts[class] : "an error of a feature that PVM lacks";
}

void error_describe(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    str_format_args(pending.description, sizeof(pending.description), format, arguments);
    va_end(arguments);
    pending.is_described = true;
}

const char *error_take_description(void)
{
    const char *description = pending.is_described ? pending.description : "";
    pending.is_described = false;
    return description;
}

/* The first of several errors decides. */
void error_blame(struct object *object)
{
    if (pending.culprit)
        return;
    object_hold(object);
    pending.culprit = object;
}

struct object *error_take_culprit(void)
{
    struct object *culprit = pending.culprit;
    pending.culprit = NULL;
    return culprit;
}

struct errhandler *errhandler_fatal(void)
{
    return &errors_are_fatal;
}

struct errhandler *errhandler_return(void)
{
    return &errors_return;
}

/* Only the program's handlers are counted. */
void errhandler_hold(struct errhandler *handler)
{
    if (handler->invoke)
        object_hold(&handler->object);
}

void errhandler_release(struct errhandler *handler)
{
    if (handler && handler->invoke && object_release(&handler->object))
        free(handler);
}
