/* SPDX-License-Identifier: BSD-3-Clause */
/* A call that fails returns an error class, and leaves a description for the error handler. */
#ifndef RUNTIME_ERROR_H
#define RUNTIME_ERROR_H

#include "object/object.h"

struct errhandler {
    struct object object;
    /* Only the program's handlers have these. |invoke| calls |function| in its language. */
    enum object_kind serves;
    void (*invoke)(const struct errhandler *handler, struct object *culprit, int code);
    void (*function)(void);
};

extern struct errhandler errors_are_fatal, errors_abort, errors_return;

/* Describes the calling thread's error, without the name of the call. */
__attribute__((format(printf, 1, 2))) void error_describe(const char *format, ...);
/* Describes the error, and yields |class|. */
#define FAIL(class, ...) (error_describe(__VA_ARGS__), (class))
#define FAIL_NO_MEMORY() FAIL(MPI_ERR_NO_MEM, "there is not enough memory")

/* Returns from the calling function if |call| fails. */
#define TRY(call)                                                                                  \
    do {                                                                                           \
        const int try_status = (call);                                                             \
        if (try_status != MPI_SUCCESS)                                                             \
            return try_status;                                                                     \
    } while (0)

/* Directs the error to the handler of this communicator or file, for a call that has neither among
 * its arguments. The call must then fail; the object is held until it ends. */
void error_blame(struct object *object);

/* These return what the thread has noted, and forget it. The description may be empty, and is valid
 * until the next error. The caller releases the object, which may be NULL. */
const char *error_take_description(void);
struct object *error_take_culprit(void);

struct errhandler *errhandler_fatal(void);
struct errhandler *errhandler_return(void);
/* True for MPI_ERRORS_ARE_FATAL, and for MPI_ERRORS_ABORT, since the ranks of a launch fail
 * together. */
bool errhandler_ends_run(const struct errhandler *handler);
void errhandler_hold(struct errhandler *handler);
/* |handler| may be NULL. */
void errhandler_release(struct errhandler *handler);

#endif
