/* SPDX-License-Identifier: BSD-3-Clause */
/* Creates and frees files, and turns the errors of the system into error classes. */
#include "fileio/file.h"

#include "base/mem.h"
#include "fileio/server.h"
#include "runtime/error.h"

#include "mpi.h"

#include <errno.h>
#include <string.h>

struct errhandler **file_errhandler(struct file *file)
{
    static struct errhandler *inherited;
    if (file)
        return &file->errhandler;
    if (!inherited) {
        inherited = errhandler_return();
        errhandler_hold(inherited);
    }
    return &inherited;
}

struct file *file_new(const char *name, int amode)
{
    struct file *file = mem_calloc(1, sizeof(*file));
    if (!file || !(file->name = mem_strdup(name))) {
        mem_free(file);
        return NULL;
    }
    object_init(&file->object, OBJECT_FILE);
    file->amode = amode;
    file->own_fd = -1;
    file->errhandler = *file_errhandler(NULL);
    errhandler_hold(file->errhandler);
    view_init(&file->view, 0, datatype_byte(), datatype_byte(), "native");
    return file;
}

void file_release(struct file *file)
{
    if (!object_release(&file->object))
        return;
    errhandler_release(file->errhandler);
    view_fini(&file->view);
    mem_free(file->name);
    mem_free(file);
}

void fileio_finalize(void)
{
    server_stop();
}

static int class_of(int64_t error)
{
    switch (error) {
    case ENOENT:
        return MPI_ERR_NO_SUCH_FILE;
    case EEXIST:
        return MPI_ERR_FILE_EXISTS;
    case EACCES:
    case EPERM:
        return MPI_ERR_ACCESS;
    case EROFS:
        return MPI_ERR_READ_ONLY;
    case ENOSPC:
        return MPI_ERR_NO_SPACE;
    case EDQUOT:
        return MPI_ERR_QUOTA;
    case EISDIR:
    case ELOOP:
    case ENAMETOOLONG:
    case ENOTDIR:
        return MPI_ERR_BAD_FILE;
    case EBUSY:
    case ETXTBSY:
        return MPI_ERR_FILE_IN_USE;
    case ENOMEM:
        return MPI_ERR_NO_MEM;
    default:
        return MPI_ERR_IO;
    }
}

int file_error(const char *name, int64_t error)
{
    return error ? FAIL(class_of(error), "%s: %s", name, strerror((int)error)) : MPI_SUCCESS;
}

int file_ask(struct file *file, enum store_verb verb, int64_t number, int64_t *result)
{
    const struct store_request request = {.verb = verb, .fd = file->fd, .number = number};
    const struct store_reply reply = server_call(file->server, &request, NULL, NULL);
    *result = reply.number;
    return file_error(file->name, reply.error);
}

int file_check_seekable(const struct file *file)
{
    if (file->amode & MPI_MODE_SEQUENTIAL)
        return FAIL(MPI_ERR_UNSUPPORTED_OPERATION, "%s was opened with MPI_MODE_SEQUENTIAL",
                    file->name);
    return MPI_SUCCESS;
}

int file_check_writable(const struct file *file)
{
    if (file->amode & MPI_MODE_RDONLY)
        return FAIL(MPI_ERR_READ_ONLY, "%s was opened with MPI_MODE_RDONLY", file->name);
    return MPI_SUCCESS;
}
