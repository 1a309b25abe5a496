/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Batches of datagrams: recvmmsg(2), sendmmsg(2), UDP segmentation and the error queue on Linux;
 * one call per datagram elsewhere.
 */
#include "os/udp_batch.h"

#include "base/mem.h"

#include <errno.h>
#include <netinet/in.h>
#include <stddef.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>
#ifdef PLATFORM_LINUX
#include <linux/errqueue.h>
#include <netinet/udp.h>
#endif

int udp_batch_init(struct udp *udp)
{
    udp->out_bytes = mem_alloc((size_t)2 * UDP_SLOT_BYTES);
    udp->in_bytes = mem_alloc((size_t)UDP_IN_SLOTS * UDP_SLOT_BYTES);
    if (udp->out_bytes && udp->in_bytes)
        return 0;
    udp_batch_fini(udp);
    return -1;
}

void udp_batch_fini(struct udp *udp)
{
    mem_free(udp->out_bytes);
    mem_free(udp->in_bytes);
    udp->out_bytes = udp->in_bytes = NULL;
}

/* Passes |length| bytes to the handler as datagrams of |segment_bytes|; the last may be shorter. */
static void hand_in(struct udp *udp, const struct sockaddr_storage *from, uint8_t *bytes,
                    size_t length, size_t segment_bytes)
{
    struct net_address address;
    size_t done = 0;
    udp->in_length += length;
    if (net_address_from_socket(&address, (const struct sockaddr *)from) < 0)
        return;
    do {
        const size_t part = MIN_OF(segment_bytes, length - done);
        udp->handler.datagram(udp->handler.context, &address, bytes + done, part);
        done += part;
    } while (done < length);
}

/* The bytes of |count| queued datagrams from index |first| on. */
static size_t out_span(const struct udp *udp, size_t first, size_t count)
{
    size_t length = 0;
    for (size_t i = first; i < first + count; i++)
        length += udp->out[i].length;
    return length;
}

/* Removes the first |count| datagrams from the batch. */
static void out_shift(struct udp *udp, size_t count)
{
    const size_t length = out_span(udp, 0, count);
    udp->out_count -= count;
    udp->out_length -= length;
    memmove(udp->out, udp->out + count, udp->out_count * sizeof(udp->out[0]));
    memmove(udp->out_bytes, udp->out_bytes + length, udp->out_length);
}

/* ENOBUFS is not among them: the device has dropped the datagram, and may drop it every time (a
 * veth does when its other end has a smaller MTU). */
static bool is_full(int error)
{
    return error == EAGAIN || error == EWOULDBLOCK;
}

#ifdef PLATFORM_LINUX

enum { ERRORS_MAX = 1024 /* more than the queue of a socket holds */, CONTROL_BYTES = 64 };
enum { SINGLES_AFTER_REFUSAL = 256 };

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

void udp_batch_prepare_socket(struct udp *udp, const struct log_sink *log)
{
    int on = 1;
    int probe4 = IP_PMTUDISC_PROBE, probe6 = IPV6_PMTUDISC_PROBE;
    /* Sandboxes may refuse these options. They only add speed or earlier errors. */
    setsockopt(udp->fd, IPPROTO_IP, IP_RECVERR, &on, sizeof(on));
    /* The link layer finds path sizes by probes of its own: do not fragment, and do not let the
     * kernel hold back what it believes too large. ip(7). */
    setsockopt(udp->fd, IPPROTO_IP, IP_MTU_DISCOVER, &probe4, sizeof(probe4));
    if (udp->family == AF_INET6) {
        setsockopt(udp->fd, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof(on));
        setsockopt(udp->fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &probe6, sizeof(probe6));
    }
    if (offload_works(true))
        (void)ask_for_coalescing(udp->fd);
    else
        udp->no_segments = !offload_works(false);
    if (udp->no_segments)
        log_line(log, LOG_LEVEL_WARN, "UDP segmentation does not work: datagrams go one by one");
}

/* Reports unreachable destinations from the error queue. Until that is empty the socket polls as
 * ready, even without data (udp(7), IP_RECVERR in ip(7)). */
static void drain_errors(struct udp *udp)
{
    for (int i = 0; i < ERRORS_MAX; i++) {
        struct sockaddr_storage to;
        uint8_t control[512], byte;
        struct iovec part = {&byte, 1}; /* emulators need a data buffer */
        struct msghdr message = {.msg_name = &to,
                                 .msg_namelen = sizeof(to),
                                 .msg_iov = &part,
                                 .msg_iovlen = 1,
                                 .msg_control = control,
                                 .msg_controllen = sizeof(control)};
        if (recvmsg(udp->fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
            return;
        struct net_address address;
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
        if (!is_too_big && message.msg_namelen > 0 &&
            net_address_from_socket(&address, (const struct sockaddr *)&to) == 0)
            udp->handler.unreachable(udp->handler.context, &address);
    }
}

bool udp_batch_receive(struct udp *udp)
{
    struct mmsghdr messages[UDP_IN_SLOTS];
    struct iovec parts[UDP_IN_SLOTS];
    struct sockaddr_storage from[UDP_IN_SLOTS];
    struct control control[UDP_IN_SLOTS];
    memset(messages, 0, sizeof(messages));
    for (size_t i = 0; i < UDP_IN_SLOTS; i++) {
        parts[i] = (struct iovec){udp->in_bytes + i * UDP_SLOT_BYTES, UDP_SLOT_BYTES};
        messages[i].msg_hdr.msg_iov = &parts[i];
        messages[i].msg_hdr.msg_iovlen = 1;
        messages[i].msg_hdr.msg_name = &from[i];
        messages[i].msg_hdr.msg_namelen = sizeof(from[i]);
        messages[i].msg_hdr.msg_control = control[i].bytes;
        messages[i].msg_hdr.msg_controllen = sizeof(control[i].bytes);
    }
    int got = recvmmsg(udp->fd, messages, UDP_IN_SLOTS, MSG_DONTWAIT, NULL);
    if (got < 0) {
        if (errno == EINTR)
            return true;
        bool is_empty = errno == EAGAIN || errno == EWOULDBLOCK;
        drain_errors(udp); /* an empty socket woke us for its error queue */
        return !is_empty;
    }
    for (int i = 0; i < got; i++)
        if (!(messages[i].msg_hdr.msg_flags & MSG_TRUNC))
            hand_in(udp, &from[i], parts[i].iov_base, messages[i].msg_len,
                    segment_bytes_of(&messages[i].msg_hdr, messages[i].msg_len));
    return got == UDP_IN_SLOTS;
}

static bool is_same_address(const struct net_address *a, const struct net_address *b)
{
    return a->port == b->port && a->scope_id == b->scope_id && !memcmp(a->ip, b->ip, sizeof(a->ip));
}

/* How many datagrams from |first| on can go as one call's segments: same place, same length but for
 * the last, which may be shorter; all together below the limit of one datagram. udp(7).
 * The first two are equal, so a size probe goes alone: it takes no data with it when it is refused,
 * and a virtual device, which passes segments of any size, does not let it through. */
static size_t run_length(const struct udp *udp, size_t first)
{
    const struct udp_out *head = &udp->out[first];
    size_t total = head->length, count = 1;
    while (!udp->no_segments && first >= udp->singles && first + count < udp->out_count) {
        const struct udp_out *next = &udp->out[first + count];
        if (next->length > head->length || total + next->length > UDP_DATAGRAM_BYTES_MAX ||
            (count == 1 && next->length < head->length) || !is_same_address(&next->to, &head->to))
            break;
        total += next->length;
        count++;
        if (next->length < head->length)
            break;
    }
    return count;
}

struct out_call {
    struct mmsghdr messages[UDP_BATCH_MAX];
    struct iovec parts[UDP_BATCH_MAX];
    struct sockaddr_storage to[UDP_BATCH_MAX];
    size_t datagrams[UDP_BATCH_MAX]; /* in each message */
    struct control control[UDP_BATCH_MAX];
    size_t message_count;
};

static void call_build(struct udp *udp, struct out_call *call)
{
    uint8_t *bytes = udp->out_bytes;
    call->message_count = 0;
    for (size_t first = 0; first < udp->out_count;) {
        size_t count = run_length(udp, first), index = call->message_count++;
        struct msghdr *message = &call->messages[index].msg_hdr;
        call->parts[index] = (struct iovec){bytes, out_span(udp, first, count)};
        bytes += call->parts[index].iov_len;
        struct sockaddr_storage *to = &call->to[index];
        const size_t to_length = net_address_to_socket(&udp->out[first].to, udp->family, to);
        *message = (struct msghdr){.msg_name = to,
                                   .msg_namelen = (socklen_t)to_length,
                                   .msg_iov = &call->parts[index],
                                   .msg_iovlen = 1};
        if (count > 1)
            ask_for_segments(message, &call->control[index], udp->out[first].length);
        call->datagrams[index] = count;
        first += count;
    }
}

/* Handles |error| for the first message of |call|. Returns how many datagrams to drop. */
static size_t send_refused(struct udp *udp, const struct out_call *call, int error)
{
    if (is_full(error)) {
        udp->blocked = true;
        return 0;
    }
    if (error == EINTR)
        return 0;
    if (error ==
        ECONNREFUSED) { /* caused by an earlier datagram, ip(7); this one was not tried */
        drain_errors(udp);
        return 0;
    }
    /* This route has no offload (EIO, EINVAL), or its MTU has shrunk (EMSGSIZE; EINVAL before Linux
     * 6.14). Neither holds for other routes or for ever. */
    if (call->datagrams[0] > 1 && (error == EIO || error == EINVAL || error == EMSGSIZE)) {
        udp->singles = SINGLES_AFTER_REFUSAL;
        return 0;
    }
    /* Too large, no route, or an earlier datagram's error. Treat it as a loss: the link retransmits
     * data, and learns from a lost size probe. */
    drain_errors(udp);
    return call->datagrams[0];
}

void udp_batch_send(struct udp *udp)
{
    struct out_call call;
    while (udp->out_count > 0 && !udp->blocked) {
        call_build(udp, &call);
        int sent = sendmmsg(udp->fd, call.messages, (unsigned)call.message_count, MSG_DONTWAIT);
        size_t done = 0;
        for (int i = 0; i < sent; i++)
            done += call.datagrams[i];
        if (sent < 0)
            done = send_refused(udp, &call, errno);
        udp->singles -= MIN_OF(udp->singles, done);
        out_shift(udp, done);
    }
}

#else

void udp_batch_prepare_socket(struct udp *udp, const struct log_sink *log)
{
    (void)log;
    udp->no_segments = true;
}

bool udp_batch_receive(struct udp *udp)
{
    for (int i = 0; i < UDP_IN_SLOTS; i++) {
        struct sockaddr_storage from;
        socklen_t from_length = sizeof(from);
        ssize_t got = recvfrom(udp->fd, udp->in_bytes, UDP_SLOT_BYTES, 0, (struct sockaddr *)&from,
                               &from_length);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return false;
        hand_in(udp, &from, udp->in_bytes, (size_t)got, (size_t)got);
    }
    return true;
}

void udp_batch_send(struct udp *udp)
{
    size_t done = 0;
    while (done < udp->out_count) {
        const struct udp_out *out = &udp->out[done];
        struct sockaddr_storage to;
        const size_t to_length = net_address_to_socket(&out->to, udp->family, &to);
        ssize_t sent = sendto(udp->fd, udp->out_bytes + out_span(udp, 0, done), out->length, 0,
                              (const struct sockaddr *)&to, (socklen_t)to_length);
        if (sent < 0 && errno == EINTR)
            continue;
        if (sent < 0 && is_full(errno)) {
            udp->blocked = true;
            break;
        }
        done++; /* any other error: lost on the way, the link repeats it */
    }
    out_shift(udp, done);
}

#endif
