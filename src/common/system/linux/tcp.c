/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads tcpi_delivery_rate, which the kernel's struct tcp_info has since Linux 4.9. The headers of
 * glibc and of older kernels lack it, so it is found by its place. An older kernel leaves it 0. */
#include "system/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

enum { DELIVERY_RATE_OFFSET = 160 };

uint64_t tcp_bytes_per_s(int fd)
{
    struct {
        uint8_t before[DELIVERY_RATE_OFFSET];
        uint64_t delivery_rate;
    } info = {0};
    socklen_t length = sizeof(info);
    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length);
    return info.delivery_rate;
}

/* One probe of a closed window may still be on its way. */
enum tcp_wait tcp_waits_for(int fd)
{
    struct tcp_info info = {0};
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)}) < 0)
        return TCP_FOR_UNKNOWN;
    if (info.tcpi_unacked > 0)
        return TCP_FOR_LINK;
    return info.tcpi_probes > 1 ? TCP_FOR_UNKNOWN : TCP_FOR_READER;
}
