/* SPDX-License-Identifier: BSD-3-Clause */
/* A call that fails returns an error class, and leaves a description for the error handler. */
#ifndef RUNTIME_ERROR_H
#define RUNTIME_ERROR_H

#include "object/object.h"

struct errhandler;

/* Describes the calling thread's error, without the name of the call. */
__attribute__((format(printf, 1, 2))) void error_describe(const char *format, ...);
/* Describes the error, and yields |class|. */
#define FAIL(class, ...) (error_describe(__VA_ARGS__), (class))
#define FAIL_NO_MEMORY() FAIL(MPI_ERR_NO_MEM, "there is not enough memory")

/* Directs the error to the handler of this communicator or file, for a call that has neither among
 * its arguments. The object is held until the call ends. */
void error_blame(struct object *object);

struct errhandler *errhandler_fatal(void);
struct errhandler *errhandler_return(void);
void errhandler_hold(struct errhandler *handler);
void errhandler_release(struct errhandler *handler);

#endif
