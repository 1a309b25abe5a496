/* SPDX-License-Identifier: BSD-3-Clause */
/* POSIX does not tell. */
#include "system/peer.h"

uint32_t peer_pid(int fd)
{
    return 0;
}
