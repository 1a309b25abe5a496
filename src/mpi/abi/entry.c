/* SPDX-License-Identifier: BSD-3-Clause */
/* Describes the errors that entry points find, and hands all errors to their handlers. */
#include "abi/entry.h"

#include "base/str.h"
#include "fileio/file.h"
#include "runtime/comm.h"
#include "runtime/error.h"
#include "runtime/error_codes.h"
#include "runtime/recording.h"
#include "runtime/world.h"
#include "window/win.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

NOINLINE void entry_take_lock(const char *call)
{
    library_take_lock();
    recording_note_call(call);
}

NOINLINE void entry_drop_lock(void)
{
    recording_note_call(nullptr);
    library_drop_lock();
}

int entry_wrong_phase(void)
{
    if (library.phase == LIBRARY_NEW)
        return FAIL(MPI_ERR_OTHER, "it was called before MPI_Init");
    return FAIL(MPI_ERR_OTHER, "it was called after MPI_Finalize");
}

int entry_invalid(int class, const char *parameter)
{
    return FAIL(class, "the argument '%s' is null or invalid", parameter);
}

void *entry_allocate(size_t element_bytes, MPI_Count length, const void *array,
                     const char *parameter, int *error)
{
    if (!array) {
        *error = entry_invalid(MPI_ERR_ARG, parameter);
        return NULL;
    }
    void *memory = calloc((size_t)length, element_bytes);
    if (!memory)
        *error = FAIL_NO_MEMORY();
    return memory;
}

static _Noreturn void end_run(int code, const char *call, const char *description)
{
    const char *text = error_code_text(code);
    const bool is_predefined = code > MPI_SUCCESS && code <= MPI_ERR_LASTCODE;
    char cause[1024];
    if (!text || text[0] == '\0')
        str_format(cause, sizeof(cause), "%s failed with the error code %d%s%s", call, code,
                   description[0] != '\0' ? ": " : "", description);
    else if (description[0] == '\0')
        str_format(cause, sizeof(cause), "%s failed (%s)", call, text);
    else
        str_format(cause, sizeof(cause), "%s failed (%.*s): %s", call,
                   (int)strcspn(text, is_predefined ? ":" : ""), text, description);
    launcher_abort(is_predefined ? code : MPI_ERR_OTHER, cause);
}

static struct errhandler *handler_of(enum object_kind kind, void *culprit)
{
    if (library.phase != LIBRARY_RUNNING)
        return &errors_are_fatal;
    if (kind == OBJECT_WIN)
        return ((struct win *)culprit)->errhandler;
    return kind == OBJECT_FILE ? *file_errhandler(culprit) : ((struct comm *)culprit)->errhandler;
}

static void invoke_handler(int code, const char *call, enum object_kind kind, void *culprit)
{
    const char *description = error_take_description();
    if (kind != OBJECT_FILE && !culprit) {
        kind = OBJECT_COMM;
        culprit = &comm_world;
    }
    struct errhandler *handler = handler_of(kind, culprit);
    if (errhandler_ends_run(handler))
        end_run(code, call, description);
    if (handler->invoke)
        handler->invoke(handler, culprit, code);
}

void entry_fail(int code, const char *call, enum object_kind kind, void *culprit)
{
    library_lock();
    struct object *blamed = error_take_culprit();
    if (blamed && !culprit)
        invoke_handler(code, call, blamed->kind, blamed);
    else
        invoke_handler(code, call, kind, culprit);
    if (blamed && blamed->kind == OBJECT_FILE)
        file_release((struct file *)blamed);
    else if (blamed)
        comm_release((struct comm *)blamed);
    library_unlock();
}

static void describe_missing(const char *feature)
{
    error_describe("PVM does not support %s. Run this program with another MPI; pvm-mpi(7) lists "
                   "what is missing",
                   feature);
}

/* A program that ignores the error would otherwise fail later, without a cause. */
static void report_first_refusal(const char *call, const char *feature)
{
    static bool has_reported;
    if (has_reported)
        return;
    has_reported = true;
    describe_missing(feature);
    fprintf(stderr, "pvm: %s failed in rank %d: %s\n", call, world.rank, error_take_description());
}

int entry_refuse(const char *call, const char *feature, struct comm *comm)
{
    library_lock();
    if (!errhandler_ends_run(handler_of(OBJECT_COMM, comm ? comm : &comm_world)))
        report_first_refusal(call, feature);
    describe_missing(feature);
    entry_fail(MPI_ERR_UNSUPPORTED_OPERATION, call, OBJECT_COMM, comm);
    library_unlock();
    return MPI_ERR_UNSUPPORTED_OPERATION;
}

void pvm_mpi_refuse_fatally(const char *call, const char *feature)
{
    describe_missing(feature);
    end_run(MPI_ERR_UNSUPPORTED_OPERATION, call, error_take_description());
}
