/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses the options of tcp(7) that the system's headers name. */
#include "system/tcp.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/time.h>

#if !defined(TCP_KEEPIDLE) && defined(TCP_KEEPALIVE)
#define TCP_KEEPIDLE TCP_KEEPALIVE
#endif

void tcp_keep_alive(int fd, int idle_s, int every_s, int count)
{
    const int on = 1;
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
#ifdef TCP_KEEPIDLE
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof(every_s));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof(count));
#endif
}

void tcp_limit_unacked(int fd, int limit_ms)
{
#ifdef TCP_USER_TIMEOUT
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof(limit_ms));
#elif defined(TCP_RXT_CONNDROPTIME)
    setsockopt(fd, IPPROTO_TCP, TCP_RXT_CONNDROPTIME, &(int){(limit_ms + 999) / 1000}, sizeof(int));
#endif
}

void tcp_delay_acks(int fd)
{
#ifdef TCP_QUICKACK
    const int off = 0;
    setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off));
#endif
}

void tcp_date_input(int fd)
{
    const int on = 1;
    setsockopt(fd, SOL_SOCKET, SO_TIMESTAMP, &on, sizeof(on));
}

ssize_t tcp_receive_dated(int fd, void *bytes, size_t length, int flags, int64_t *wall_ns)
{
    struct timeval time = {0};
    union {
        struct cmsghdr head;
        char bytes[CMSG_SPACE(sizeof(time))];
    } control;
    struct iovec part = {bytes, length};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = sizeof(control.bytes)};
    const ssize_t got = recvmsg(fd, &message, flags);
    const struct cmsghdr *head = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    if (head && head->cmsg_level == SOL_SOCKET && head->cmsg_type == SCM_TIMESTAMP)
        memcpy(&time, CMSG_DATA(head), sizeof(time));
    *wall_ns = ((int64_t)time.tv_sec * 1000000 + time.tv_usec) * 1000;
    return got;
}

int64_t tcp_round_trip_ns(int fd)
{
#if defined(TCP_CONNECTION_INFO)
    struct tcp_connection_info info = {0};
    getsockopt(fd, IPPROTO_TCP, TCP_CONNECTION_INFO, &info, &(socklen_t){sizeof(info)});
    return (int64_t)info.tcpi_srtt * 1000000;
#elif defined(TCP_INFO)
    struct tcp_info info = {0};
    socklen_t length = sizeof(info);
    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length);
    return (int64_t)info.tcpi_rtt * 1000;
#else
    return 0;
#endif
}

size_t tcp_unacked_bytes(int fd)
{
    int bytes = 0;
#if defined(SO_NWRITE)
    getsockopt(fd, SOL_SOCKET, SO_NWRITE, &bytes, &(socklen_t){sizeof(bytes)});
#elif defined(FIONWRITE)
    ioctl(fd, FIONWRITE, &bytes);
#else
    ioctl(fd, TIOCOUTQ, &bytes);
#endif
    return bytes > 0 ? (size_t)bytes : 0;
}

size_t tcp_send_buffer_bytes(int fd)
{
    int bytes = 0;
    getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, &(socklen_t){sizeof(bytes)});
    return bytes > 0 ? (size_t)bytes : 0;
}

void tcp_limit_unsent(int fd, int bytes)
{
#ifdef TCP_NOTSENT_LOWAT
    setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes));
#endif
}
