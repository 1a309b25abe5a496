/* SPDX-License-Identifier: BSD-3-Clause */
/* Each thread's pending error, and the lifetime of error handlers. */
#include "runtime/error.h"

#include "base/str.h"

#include <stdlib.h>

struct errhandler errors_are_fatal = {.object = OBJECT_STATIC(errors_are_fatal, OBJECT_ERRHANDLER)};
struct errhandler errors_abort = {.object = OBJECT_STATIC(errors_abort, OBJECT_ERRHANDLER)};
struct errhandler errors_return = {.object = OBJECT_STATIC(errors_return, OBJECT_ERRHANDLER)};

static _Thread_local struct {
    char description[512];
    bool is_described;
    struct object *culprit;
} pending;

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

bool errhandler_ends_run(const struct errhandler *handler)
{
    return handler == &errors_are_fatal || handler == &errors_abort;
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
