/* SPDX-License-Identifier: BSD-3-Clause */
/* Opening, closing and resizing files, and their properties. Hints have no effect. */
#include "calls/api.h"

#include "calls/arguments.h"
#include "calls/file_together.h"
#include "fileio/server.h"
#include "runtime/comm.h"
#include "runtime/error.h"
#include "runtime/info.h"
#include "runtime/port.h"
#include "runtime/service.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static int check_amode(int amode)
{
    const int access = amode & (MPI_MODE_RDONLY | MPI_MODE_WRONLY | MPI_MODE_RDWR);
    if (access != MPI_MODE_RDONLY && access != MPI_MODE_WRONLY && access != MPI_MODE_RDWR)
        return FAIL(MPI_ERR_AMODE, "the access mode needs exactly one of MPI_MODE_RDONLY, "
                                   "MPI_MODE_WRONLY and MPI_MODE_RDWR");
    if (access == MPI_MODE_RDONLY && amode & (MPI_MODE_CREATE | MPI_MODE_EXCL))
        return FAIL(MPI_ERR_AMODE, "MPI_MODE_RDONLY excludes MPI_MODE_CREATE and MPI_MODE_EXCL");
    if (access == MPI_MODE_RDWR && amode & MPI_MODE_SEQUENTIAL)
        return FAIL(MPI_ERR_AMODE, "MPI_MODE_RDWR excludes MPI_MODE_SEQUENTIAL");
    return MPI_SUCCESS;
}

/* On the server's host one cache serves all ranks, so each can do its own I/O. */
static void open_here_too(struct file *file)
{
    const struct store_request request = {.verb = STORE_IDENTIFY, .fd = file->fd};
    const int own = comm_world.group->rank;
    struct store_reply identity = {0};
    if (file->server == own)
        identity = server_call(own, &request, NULL, NULL);
    if (api_bcast(&identity, sizeof(identity), datatype_byte(), 0, file->comm) == MPI_SUCCESS &&
        !identity.error && file->server != own && port_computer(own) == port_computer(file->server))
        file->own_fd = server_open_again(file->name, file->amode, identity.number);
}

static int close_here(const struct file *file)
{
    const struct store_request request = {.verb = STORE_CLOSE, .fd = file->own_fd};
    if (file->own_fd < 0)
        return MPI_SUCCESS;
    return file_error(file->name, server_call(comm_world.group->rank, &request, NULL, NULL).error);
}

static bool serves_others(const struct file *file)
{
    return file->comm->group->rank == 0 && file->comm->group->size > 1;
}

static int open_in_store(struct file *file, int failure)
{
    const struct group *group = file->comm->group;
    struct store_reply reply = {.error = failure};
    if (group->rank == 0 && !failure)
        reply = server_open(file->name, file->amode);
    int error = together_reply(file, &reply);
    file->server = group->members[0];
    file->fd = (int)reply.number;
    if (error || !(file->amode & MPI_MODE_APPEND))
        return error;
    if ((error = together_ask(file, STORE_SIZE, 0, &file->pointer)) ||
        (error = together_ask(file, STORE_SEEK, file->pointer, NULL)))
        together_ask(file, STORE_CLOSE, 0, NULL);
    return error;
}

/* The service thread runs only while it has files, since it keeps a deadlock from being ended. */
static int open_together(struct file *file)
{
    const int failure = serves_others(file) ? server_hold() : 0;
    const int error = open_in_store(file, failure);
    if (error && !failure && serves_others(file))
        service_release();
    return error;
}

int api_file_open(struct comm *comm, const char *filename, int amode, struct info *info,
                  struct file **fh)
{
    *fh = NULL;
    if (comm_is_inter(comm))
        return FAIL(MPI_ERR_COMM, "an intercommunicator cannot open a file");
    struct file *file = file_new(filename, amode);
    if (!file)
        return together_check(comm, FAIL_NO_MEMORY());
    int error;
    if ((error = together_agree(comm, check_amode(amode), amode, "the access mode")) ||
        (error = api_comm_dup(comm, &file->comm)) || (error = open_together(file))) {
        if (file->comm)
            api_comm_free(&file->comm);
        file_release(file);
        return error;
    }
    if (file->comm->group->size > 1)
        open_here_too(file);
    *fh = file;
    return MPI_SUCCESS;
}

int api_file_close(struct file **fh)
{
    struct file *file = *fh;
    const int own_error = together_check(file->comm, close_here(file));
    int error = together_ask(file, STORE_CLOSE, 0, NULL);
    if (serves_others(file))
        service_release();
    if (own_error)
        error = own_error;
    if (error)
        error_blame(&file->object);
    api_comm_free(&file->comm);
    file_release(file);
    *fh = NULL;
    return error;
}

int api_file_delete(const char *filename, struct info *info)
{
    return file_error(filename, unlink(filename) == 0 ? 0 : errno);
}

static int resize(struct file *file, enum store_verb verb, MPI_Offset size)
{
    int error = file_check_seekable(file);
    if (!error)
        error = file_check_writable(file);
    if (!error && size < 0)
        error = FAIL(MPI_ERR_ARG, "the size is %lld, and must not be negative", size);
    error = together_agree(file->comm, error, size, "the size");
    return error ? error : together_ask(file, verb, size, NULL);
}

int api_file_set_size(struct file *fh, MPI_Offset size)
{
    return resize(fh, STORE_RESIZE, size);
}

int api_file_preallocate(struct file *fh, MPI_Offset size)
{
    return resize(fh, STORE_PREALLOCATE, size);
}

int api_file_get_size(struct file *fh, MPI_Offset *size)
{
    int64_t bytes;
    const int error = file_ask(fh, STORE_SIZE, 0, &bytes);
    *size = bytes;
    return error;
}

int api_file_sync(struct file *fh)
{
    const int error = api_barrier(fh->comm);
    if (error || fh->amode & MPI_MODE_RDONLY)
        return error;
    return together_ask(fh, STORE_SYNC, 0, NULL);
}

int api_file_get_group(struct file *fh, struct group **group)
{
    *group = group_hold(fh->comm->group);
    return MPI_SUCCESS;
}

int api_file_get_amode(struct file *fh, int *amode)
{
    *amode = fh->amode;
    return MPI_SUCCESS;
}

int api_file_set_info(struct file *fh, struct info *info)
{
    return MPI_SUCCESS;
}

int api_file_get_info(struct file *fh, struct info **info_used)
{
    *info_used = info_new();
    return *info_used ? MPI_SUCCESS : FAIL_NO_MEMORY();
}

int api_file_set_atomicity(struct file *fh, int flag)
{
    TRY(together_agree(fh->comm, MPI_SUCCESS, flag ? 1 : 0, "the flag"));
    fh->is_atomic = flag;
    return MPI_SUCCESS;
}

int api_file_get_atomicity(struct file *fh, int *flag)
{
    *flag = fh->is_atomic ? 1 : 0;
    return MPI_SUCCESS;
}
