/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses LOCAL_PEERPID, which fails once the peer has closed. */
#include "system/peer.h"

#include <sys/socket.h>
#include <sys/un.h>

uint32_t peer_pid(int fd)
{
    pid_t pid = 0;
    getsockopt(fd, SOL_LOCAL, LOCAL_PEERPID, &pid, &(socklen_t){sizeof(pid)});
    return (uint32_t)pid;
}
