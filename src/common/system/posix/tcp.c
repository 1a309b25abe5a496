/* SPDX-License-Identifier: BSD-3-Clause */
/* Other systems tell neither the rate of a connection nor its packets in flight. */
#include "system/tcp.h"

uint64_t tcp_bytes_per_s(int fd)
{
    return 0;
}

enum tcp_wait tcp_waits_for(int fd)
{
    return TCP_FOR_UNKNOWN;
}

size_t tcp_window_bytes(int fd)
{
    return 0;
}
