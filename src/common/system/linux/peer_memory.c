/* SPDX-License-Identifier: BSD-3-Clause */
/* Cross-memory attach. One call copies less than 2 GiB. */
#include "system/peer_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>

/* A process has only one such permission. One that system/linux/open_watcher.h may be watching has
 * given it to the watcher, which needs it more. */
void peer_memory_permit(int ancestor)
{
    const bool may_be_watched = prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L) == 1 &&
                                prctl(PR_GET_SECCOMP, 0L, 0L, 0L, 0L) > 0;
    if (ancestor > 1 && !may_be_watched)
        prctl(PR_SET_PTRACER, (unsigned long)ancestor, 0L, 0L, 0L);
}

static bool copy(typeof(process_vm_readv) *call, int pid, const char *here, const char *there,
                 size_t bytes)
{
    for (size_t done = 0; done < bytes;) {
        const struct iovec local = {(char *)here + done, bytes - done};
        const struct iovec remote = {(char *)there + done, bytes - done};
        const ssize_t copied = call(pid, &local, 1, &remote, 1, 0);
        if (copied <= 0)
            return false;
        done += (size_t)copied;
    }
    return true;
}

bool peer_memory_read(int pid, const void *from, void *to, size_t bytes)
{
    return copy(process_vm_readv, pid, to, from, bytes);
}

bool peer_memory_write(int pid, void *to, const void *from, size_t bytes)
{
    return copy(process_vm_writev, pid, from, to, bytes);
}

int peer_memory_open_file(int pid, int fd, uint64_t device, uint64_t inode)
{
    char path[64];
    struct stat status;
    snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd);
    if (stat(path, &status) < 0)
        return -1;
    if (status.st_dev != device || status.st_ino != inode) {
        errno = ESRCH;
        return -1;
    }
    return open(path, O_RDWR | O_CLOEXEC);
}
