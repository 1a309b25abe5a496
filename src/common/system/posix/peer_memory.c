/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX has no way to reach another process. */
#include "system/peer_memory.h"

#include <errno.h>

void peer_memory_permit(int ancestor)
{
}

bool peer_memory_read(int pid, const void *from, void *to, size_t bytes)
{
    return false;
}

bool peer_memory_write(int pid, void *to, const void *from, size_t bytes)
{
    return false;
}

int peer_memory_open_file(int pid, int fd, uint64_t device, uint64_t inode)
{
    errno = ENOSYS;
    return -1;
}
