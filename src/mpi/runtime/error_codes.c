/* SPDX-License-Identifier: BSD-3-Clause */
/* The texts of the predefined error classes, and the codes that the program adds. */
#include "runtime/error_codes.h"

#include "base/check.h"
#include "base/str.h"
#include "runtime/error.h"

#include "mpi.h"

#include <stdlib.h>
#include <string.h>

enum { FIRST_ADDED = MPI_ERR_LASTCODE + 1 };

#define CLASS(name, text) {name, #name ": " text}
static const struct {
    int class;
    const char *text;
} classes[] = {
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

struct added_code {
    int class;
    char text[MPI_MAX_ERROR_STRING];
};

static struct added_code *added;
static int added_count, added_capacity, last_class = MPI_ERR_LASTCODE;

static struct added_code *find_added(int code)
{
    if (code < FIRST_ADDED || code - FIRST_ADDED >= added_count)
        return NULL;
    return &added[code - FIRST_ADDED];
}

int error_code_class(int code)
{
    if (code >= 0 && code <= MPI_ERR_LASTCODE)
        return code;
    const struct added_code *entry = find_added(code);
    return entry ? entry->class : -1;
}

const char *error_code_text(int code)
{
    for (size_t i = 0; i < ARRAY_LEN(classes); i++)
        if (classes[i].class == code)
            return classes[i].text;
    if (code >= 0 && code <= MPI_ERR_LASTCODE)
        return "an error of a feature that PVM lacks";
    const struct added_code *entry = find_added(code);
    return entry ? entry->text : NULL;
}

int error_last_class(void)
{
    return last_class;
}

int error_code_add(int class, int *code)
{
    if (added_count == added_capacity) {
        const int capacity = 2 * added_capacity + 4;
        struct added_code *grown = realloc(added, (size_t)capacity * sizeof(*grown));
        if (!grown)
            return FAIL_NO_MEMORY();
        added = grown;
        added_capacity = capacity;
    }
    *code = FIRST_ADDED + added_count;
    if (class < 0)
        class = last_class = *code;
    added[added_count++] = (struct added_code){.class = class};
    return MPI_SUCCESS;
}

int error_code_set_text(int code, const char *text)
{
    struct added_code *entry = find_added(code);
    if (!entry)
        return FAIL(MPI_ERR_ARG, "%d is not an error code that the program has added", code);
    if (strlen(text) >= sizeof(entry->text))
        return FAIL(MPI_ERR_ARG, "the text has more than %d characters", MPI_MAX_ERROR_STRING - 1);
    str_copy(entry->text, sizeof(entry->text), text);
    return MPI_SUCCESS;
}
