/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads the kernel's struct tcp_info. The headers of glibc and of older kernels lack
 * tcpi_delivery_rate and tcpi_snd_wnd, so they are found by their places. An older kernel leaves
 * them 0. */
#include "system/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

enum { DELIVERY_RATE_OFFSET = 160, WINDOW_OFFSET = 228 };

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

size_t tcp_window_bytes(int fd)
{
    struct {
        uint8_t before[WINDOW_OFFSET];
        uint32_t window;
    } info = {0};
    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)});
    return info.window;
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
