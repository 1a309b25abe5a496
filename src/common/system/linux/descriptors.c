/* SPDX-License-Identifier: BSD-3-Clause */
/* Linux has a call for each of these. */
#include "system/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

int descriptors_close_at_once(int first, int last)
{
#ifdef SYS_close_range
    return (int)syscall(SYS_close_range, first, last, 0);
#else
    errno = ENOSYS;
    return -1;
#endif
}

int descriptors_pipe(int ends[2])
{
    return pipe2(ends, O_CLOEXEC);
}

int descriptors_accept(int listener, struct sockaddr *peer, socklen_t *size)
{
    return accept4(listener, peer, size, SOCK_CLOEXEC | SOCK_NONBLOCK);
}

int descriptors_for_signals(const sigset_t *set)
{
    return signalfd(-1, set, SFD_CLOEXEC);
}

int descriptors_take_signal(int fd, uint32_t *sender)
{
    struct signalfd_siginfo info;
    if (read(fd, &info, sizeof(info)) <= 0)
        return 0;
    *sender = info.ssi_pid;
    return (int)info.ssi_signo;
}

void descriptors_widen_pipe(int fd, int size_bytes)
{
    if (size_bytes > fcntl(fd, F_GETPIPE_SZ))
        fcntl(fd, F_SETPIPE_SZ, size_bytes);
}

ssize_t descriptors_fill_pipe(int pipe_fd, int file_fd, uint64_t offset, size_t length)
{
    loff_t at = (loff_t)offset;
    return splice(file_fd, &at, pipe_fd, NULL, length, SPLICE_F_NONBLOCK);
}
