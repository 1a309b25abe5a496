/* SPDX-License-Identifier: BSD-3-Clause */
/* Joins queued datagrams into runs (system/datagrams.h), and cuts received runs apart. */
#include "os/udp_batch.h"

#include "base/mem.h"

#include <errno.h>
#include <string.h>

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

enum { ERRORS_MAX = 1024 /* more than the queue of a socket holds */ };
enum { SINGLES_AFTER_REFUSAL = 256 };
_Static_assert((int)UDP_BATCH_MAX <= (int)DATAGRAMS_SEND_MAX, "one call takes a batch");

void udp_batch_prepare_socket(struct udp *udp, const struct log_sink *log)
{
    enum datagrams_segments segments = SEGMENTS_ABSENT;
    for (size_t i = 0; i < udp->socket_count; i++)
        segments = datagrams_prepare(udp->sockets[i].fd, udp->sockets[i].family);
    udp->no_segments = segments != SEGMENTS_WORK;
    if (segments == SEGMENTS_BROKEN)
        log_line(log, LOG_LEVEL_WARN, "UDP segmentation does not work: datagrams go one by one");
}

/* Reports unreachable destinations. */
static void drain_errors(struct udp *udp, int fd)
{
    struct sockaddr_storage to;
    struct net_address address;
    for (int i = 0; i < ERRORS_MAX && datagrams_take_error(fd, &to); i++)
        if (net_address_from_socket(&address, (const struct sockaddr *)&to) == 0)
            udp->handler.undeliverable(udp->handler.context, &address);
}

bool udp_batch_receive(struct udp *udp, int fd)
{
    struct datagram_run runs[UDP_IN_SLOTS];
    for (size_t i = 0; i < UDP_IN_SLOTS; i++) {
        runs[i].bytes = udp->in_bytes + i * UDP_SLOT_BYTES;
        runs[i].length = UDP_SLOT_BYTES;
    }
    const int got = datagrams_receive(fd, runs);
    if (got < 0) {
        if (errno == EINTR)
            return true;
        bool is_empty = errno == EAGAIN || errno == EWOULDBLOCK;
        drain_errors(udp, fd); /* an empty socket woke us for its error queue */
        return !is_empty;
    }
    for (int i = 0; i < got; i++)
        if (runs[i].address_length)
            hand_in(udp, &runs[i].address, runs[i].bytes, runs[i].length, runs[i].segment_bytes);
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
    const struct udp_socket *socket;
    struct datagram_run runs[UDP_BATCH_MAX];
    size_t datagrams[UDP_BATCH_MAX]; /* in each run */
    size_t run_count;
};

static void call_build(struct udp *udp, struct out_call *call)
{
    uint8_t *bytes = udp->out_bytes;
    call->socket = udp_socket_for(udp, &udp->out[0].to);
    call->run_count = 0;
    for (size_t first = 0; first < udp->out_count;) {
        const struct udp_out *head = &udp->out[first];
        if (udp_socket_for(udp, &head->to) != call->socket)
            break;
        const size_t count = run_length(udp, first), index = call->run_count++;
        struct datagram_run *run = &call->runs[index];
        run->bytes = bytes;
        run->length = out_span(udp, first, count);
        run->segment_bytes = head->length;
        run->address_length =
            (socklen_t)net_address_to_socket(&head->to, call->socket->family, &run->address);
        call->datagrams[index] = count;
        bytes += run->length;
        first += count;
    }
}

/* Handles |error| for the first run of |call|. Returns how many datagrams to drop. */
static size_t send_refused(struct udp *udp, const struct out_call *call, int error)
{
    /* ENOBUFS does not block: the device has dropped the datagram, and may drop it every time (a
     * veth does when its other end has a smaller MTU). */
    if (error == EAGAIN || error == EWOULDBLOCK) {
        udp->blocked = true;
        return 0;
    }
    if (error == EINTR)
        return 0;
    if (error ==
        ECONNREFUSED) { /* caused by an earlier datagram, ip(7); this one was not tried */
        drain_errors(udp, call->socket->fd);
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
    drain_errors(udp, call->socket->fd);
    return call->datagrams[0];
}

void udp_batch_send(struct udp *udp)
{
    struct out_call call;
    while (udp->out_count > 0 && !udp->blocked) {
        call_build(udp, &call);
        int sent = datagrams_send(call.socket->fd, call.runs, call.run_count);
        size_t done = 0;
        for (int i = 0; i < sent; i++)
            done += call.datagrams[i];
        if (sent < 0)
            done = send_refused(udp, &call, errno);
        udp->singles -= MIN_OF(udp->singles, done);
        out_shift(udp, done);
    }
}
