/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses the options of unix(4). */
#include "system/peer.h"

#include <sys/param.h>
#include <sys/socket.h>
#include <sys/ucred.h>
#include <sys/un.h>

uint32_t peer_pid(int fd)
{
#ifdef __NetBSD__
    struct unpcbid peer = {0};
    getsockopt(fd, SOL_LOCAL, LOCAL_PEEREID, &peer, &(socklen_t){sizeof(peer)});
    return (uint32_t)peer.unp_pid;
#else
    struct xucred peer = {0};
    getsockopt(fd, SOL_LOCAL, LOCAL_PEERCRED, &peer, &(socklen_t){sizeof(peer)});
    return (uint32_t)peer.cr_pid;
#endif
}
