/* SPDX-License-Identifier: BSD-3-Clause */
/* Uses recvmmsg(2), sendmmsg(2), UDP segmentation and the error queue. */
#include "system/datagrams.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <string.h>
#include <unistd.h>

#include <linux/errqueue.h> /* old ones need time.h before them */

enum { CONTROL_BYTES = 64 };

/* Older C libraries lack the names. offload_works() tests whether the kernel has the options. */
#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif
#ifndef UDP_GRO
#define UDP_GRO 104
#endif

struct control {
    _Alignas(max_align_t) uint8_t bytes[CONTROL_BYTES];
};

/* Has the system cut |message| into datagrams of |segment_bytes|, udp(7). */
static void ask_for_segments(struct msghdr *message, struct control *control, size_t segment_bytes)
{
    uint16_t size = (uint16_t)segment_bytes;
    *control = (struct control){{0}};
    message->msg_control = control->bytes;
    message->msg_controllen = CMSG_SPACE(sizeof(size));
    struct cmsghdr *c = CMSG_FIRSTHDR(message);
    c->cmsg_level = IPPROTO_UDP;
    c->cmsg_type = UDP_SEGMENT;
    c->cmsg_len = CMSG_LEN(sizeof(size));
    memcpy(CMSG_DATA(c), &size, sizeof(size));
}

/* Lets the kernel deliver a run of datagrams from one sender as one message, udp(7). */
static bool ask_for_coalescing(int fd)
{
    const int on = 1;
    return setsockopt(fd, IPPROTO_UDP, UDP_GRO, &on, sizeof(on)) == 0;
}

/* The size of the datagrams in a received |message| of |length| bytes. */
static size_t segment_bytes_of(struct msghdr *message, size_t length)
{
    const struct cmsghdr *c = CMSG_FIRSTHDR(message); /* the socket asks for no other */
    int size = 0;
    if (c && c->cmsg_level == IPPROTO_UDP && c->cmsg_type == UDP_GRO)
        memcpy(&size, CMSG_DATA(c), sizeof(size));
    return size > 0 ? (size_t)size : length;
}

/* Sends two bytes to itself as two datagrams. An old kernel refuses that, and an emulator of the
 * other byte order passes the size on unswapped. */
static bool try_segments(int fd)
{
    struct sockaddr_in self = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof(self);
    uint8_t bytes[2] = {0};
    struct control control;
    struct iovec part = {bytes, sizeof(bytes)};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
    ask_for_segments(&message, &control, 1);
    if (bind(fd, (struct sockaddr *)&self, sizeof(self)) < 0 ||
        getsockname(fd, (struct sockaddr *)&self, &length) < 0 ||
        connect(fd, (struct sockaddr *)&self, sizeof(self)) < 0 ||
        sendmsg(fd, &message, MSG_DONTWAIT) != 2)
        return false;
    message.msg_controllen = sizeof(control.bytes);
    const ssize_t got = recvmsg(fd, &message, MSG_DONTWAIT);
    return got > 0 && segment_bytes_of(&message, (size_t)got) == 1;
}

static bool offload_works(bool with_coalescing)
{
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool works = fd >= 0 && (!with_coalescing || ask_for_coalescing(fd)) && try_segments(fd);
    if (fd >= 0)
        close(fd);
    return works;
}

enum datagrams_segments datagrams_prepare(int fd, int family)
{
    int on = 1;
    int probe4 = IP_PMTUDISC_PROBE, probe6 = IPV6_PMTUDISC_PROBE;
    /* Sandboxes may refuse these options. They only add speed or earlier errors. */
    setsockopt(fd, IPPROTO_IP, IP_RECVERR, &on, sizeof(on));
    /* The link layer finds path sizes by probes of its own: do not fragment, and do not let the
     * kernel hold back what it believes too large. ip(7). */
    setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &probe4, sizeof(probe4));
    if (family == AF_INET6) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof(on));
        setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &probe6, sizeof(probe6));
    }
    if (!offload_works(true))
        return offload_works(false) ? SEGMENTS_WORK : SEGMENTS_BROKEN;
    (void)ask_for_coalescing(fd);
    return SEGMENTS_WORK;
}

int datagrams_send(int fd, struct datagram_run *runs, size_t count)
{
    struct mmsghdr messages[DATAGRAMS_SEND_MAX];
    struct iovec parts[DATAGRAMS_SEND_MAX];
    struct control control[DATAGRAMS_SEND_MAX];
    for (size_t i = 0; i < count; i++) {
        parts[i] = (struct iovec){runs[i].bytes, runs[i].length};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &runs[i].address,
                                              .msg_namelen = runs[i].address_length,
                                              .msg_iov = &parts[i],
                                              .msg_iovlen = 1};
        if (runs[i].segment_bytes < runs[i].length)
            ask_for_segments(&messages[i].msg_hdr, &control[i], runs[i].segment_bytes);
    }
    return sendmmsg(fd, messages, (unsigned)count, MSG_DONTWAIT);
}

int datagrams_receive(int fd, struct datagram_run runs[DATAGRAMS_RECEIVE_MAX])
{
    struct mmsghdr messages[DATAGRAMS_RECEIVE_MAX];
    struct iovec parts[DATAGRAMS_RECEIVE_MAX];
    struct control control[DATAGRAMS_RECEIVE_MAX];
    for (size_t i = 0; i < DATAGRAMS_RECEIVE_MAX; i++) {
        parts[i] = (struct iovec){runs[i].bytes, runs[i].length};
        messages[i] = (struct mmsghdr){.msg_hdr = {.msg_name = &runs[i].address,
                                                   .msg_namelen = sizeof(runs[i].address),
                                                   .msg_iov = &parts[i],
                                                   .msg_iovlen = 1,
                                                   .msg_control = control[i].bytes,
                                                   .msg_controllen = sizeof(control[i].bytes)}};
    }
    const int got = recvmmsg(fd, messages, DATAGRAMS_RECEIVE_MAX, MSG_DONTWAIT, NULL);
    for (int i = 0; i < got; i++) {
        struct msghdr *message = &messages[i].msg_hdr;
        runs[i].length = messages[i].msg_len;
        runs[i].segment_bytes = segment_bytes_of(message, runs[i].length);
        runs[i].address_length = message->msg_flags & MSG_TRUNC ? 0 : message->msg_namelen;
    }
    return got;
}

/* See udp(7), and IP_RECVERR in ip(7). */
bool datagrams_take_error(int fd, struct sockaddr_storage *to)
{
    uint8_t control[512], byte;
    struct iovec part = {&byte, 1}; /* emulators need a data buffer */
    struct msghdr message = {.msg_name = to,
                             .msg_namelen = sizeof(*to),
                             .msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    if (recvmsg(fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
        return false;
    bool is_too_big = false;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(&message); c; c = CMSG_NXTHDR(&message, c)) {
        bool is_error = (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_RECVERR) ||
                        (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_RECVERR);
        if (!is_error)
            continue;
        struct sock_extended_err what;
        memcpy(&what, CMSG_DATA(c), sizeof(what));
        is_too_big = what.ee_errno == EMSGSIZE; /* the answer to a size probe, no dead host */
    }
    if (is_too_big || message.msg_namelen == 0)
        to->ss_family = AF_UNSPEC;
    return true;
}
