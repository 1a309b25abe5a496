/* SPDX-License-Identifier: BSD-3-Clause */
/* libfuse takes a device that is mounted already under the name /dev/fd/N. */
#include "fs/common/session.h"

#include "base/software.h"
#include "run/util/file.h"
#include "system/descriptors.h"
#include "system/fuse_device.h"

#include <errno.h>
#include <fcntl.h>

void session_open(struct session *session, int device_fd,
                  const struct fuse_lowlevel_ops *operations, void *context)
{
    char name[PATH_BYTES];
    char *words[] = {FS_PROGRAM, nullptr};
    struct fuse_args arguments = FUSE_ARGS_INIT(1, words);
    *session = (struct session){
        .fuse = fuse_session_new(&arguments, operations, sizeof(*operations), context)};
    need_memory(session->fuse &&
                fuse_session_mount(session->fuse, path_format(name, "/dev/fd/%d", device_fd)) == 0);
    fuse_opt_free_args(&arguments);
}

/* libfuse and fusermount3 print their failures, for which the caller has better words. */
bool session_mount(struct session *session, const char *path,
                   const struct fuse_lowlevel_ops *operations, void *context)
{
    char *words[] = {FS_PROGRAM, "-oauto_unmount,fsname=pvm,subtype=pvm", nullptr};
    struct fuse_args arguments = FUSE_ARGS_INIT(2, words);
    int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    dup2(null_fd, STDERR_FILENO);
    fd_close(&null_fd);
    *session = (struct session){
        .fuse = fuse_session_new(&arguments, operations, sizeof(*operations), context)};
    fuse_opt_free_args(&arguments);
    return session->fuse && fuse_session_mount(session->fuse, path) == 0 &&
           fcntl(session_fd(session), F_SETFL, O_NONBLOCK) == 0;
}

void session_close(struct session *session)
{
    if (session->fuse)
        fuse_session_destroy(session->fuse);
    session->fuse = nullptr;
}

int session_fd(const struct session *session)
{
    return fuse_session_fd(session->fuse);
}

bool session_serve(struct session *session)
{
    const int length = fuse_session_receive_buf(session->fuse, &session->buffer);
    if (length > 0)
        fuse_session_process_buf(session->fuse, &session->buffer);
    return length > 0 || length == -EAGAIN || length == -EINTR;
}

bool session_is_abandoned(fuse_req_t request)
{
    return fuse_device_caller_is_killed(fuse_req_ctx(request)->pid);
}
