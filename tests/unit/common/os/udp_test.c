/* SPDX-License-Identifier: BSD-3-Clause */
/* The UDP socket: batches, sizes, errors of the network, ports. */
#include "os/udp.h"

#include "tap.h"
#include "until.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static struct loop *loop;

struct listener {
    size_t count;
    size_t bytes;
    size_t wanted;
    uint16_t from_port;
    bool intact;
    size_t undeliverable;
    size_t turns;
    struct udp *speaker; /* flushed when it can go on */
};

static void got_datagram(void *context, const struct net_address *from, uint8_t *bytes,
                         size_t length)
{
    struct listener *listener = context;
    for (size_t i = 0; i < length; i++)
        if (bytes[i] != bytes[0])
            listener->intact = false;
    listener->count++;
    listener->bytes += length;
    listener->from_port = from->port;
}

static void got_unreachable(void *context, const struct net_address *to)
{
    (void)to;
    ((struct listener *)context)->undeliverable++;
}

static void got_turn(void *context)
{
    ((struct listener *)context)->turns++;
}

static struct udp *open_udp(struct listener *listener, uint16_t port)
{
    char error[256] = "";
    struct udp_config config = {.ports = {port, port ? UINT16_MAX : 0}};
    struct udp *udp = udp_open(&config, error, sizeof(error));
    OK(udp != NULL, "a socket");
    struct udp_handler handler = {
        .context = listener, .datagram = got_datagram, .undeliverable = got_unreachable};
    *listener = (struct listener){.intact = true};
    EQUAL(udp_start(udp, loop, &handler, got_turn), 0, "is watched");
    return udp;
}

static struct net_address local(uint16_t port)
{
    struct net_address to = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1}, .port = port};
    return to;
}

static bool heard(void *context)
{
    struct listener *listener = context;
    return listener->count >= listener->wanted;
}

static bool was_unreachable(void *context)
{
    return ((struct listener *)context)->undeliverable > 0;
}

static void send_one(struct udp *udp, uint16_t port, size_t length, uint8_t fill)
{
    struct net_address to = local(port);
    if (!udp_place(udp))
        udp_flush(udp);
    uint8_t *place = udp_place(udp);
    memset(place, fill, length);
    udp_add(udp, &to, length);
}

static void test_sizes(void)
{
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
#ifdef PLATFORM_LINUX
    static const size_t sizes[] = {1, 1200, 1200, 1200, 700, 1472, 9000, UDP_DATAGRAM_BYTES_MAX, 3};
#else
    static const size_t sizes[] = {1, 1200, 1200, 1200, 700, 1452, 3}; /* system/datagrams.h */
#endif
    size_t count = sizeof(sizes) / sizeof(sizes[0]), total = 0;
    for (size_t i = 0; i < count; i++) {
        send_one(one, udp_port(two), sizes[i], (uint8_t)i);
        total += sizes[i];
    }
    OK(udp_flush(one), "a batch of all sizes goes out");
    b.wanted = count;
    OK(until(loop, heard, &b), "each datagram arrives");
    EQUAL(b.bytes, total, "with its own length");
    OK(b.intact, "and contents");
    EQUAL(b.from_port, udp_port(one), "from its sender");
    OK(b.turns > 0, "the owner is told after a batch");
    OK(udp_receive_buffer_bytes(two) > 65536, "the receive buffer's real size is known");
    udp_close(one);
    udp_close(two);
}

static void test_full_batch(void)
{
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
    for (size_t i = 0; i < UDP_BATCH_MAX; i++)
        send_one(one, udp_port(two), 100, (uint8_t)i);
    OK(udp_place(one) == NULL, "a full batch has no place");
    OK(udp_flush(one), "it goes out");
    OK(udp_place(one) != NULL, "then there is place again");
    b.wanted = UDP_BATCH_MAX;
    OK(until(loop, heard, &b), "and all arrives");
    udp_close(one);
    udp_close(two);
}

static void test_bulk_wakeups(void)
{
    enum { COUNT = 24 };
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
    send_one(one, udp_port(two), UDP_DATAGRAM_BYTES_MAX, 1);
    udp_flush(one);
    udp_read(two);
    if (b.count == 0) {
        SKIP("a backlog is read in parts", "this build sends no datagram of 64 KiB");
    } else if (udp_receive_buffer_bytes(two) < 2 * COUNT * UDP_DATAGRAM_BYTES_MAX) {
        SKIP("a backlog is read in parts", "net.core.rmem_max allows no backlog");
    } else {
        for (b.count = b.wanted = 0; b.wanted < COUNT; b.wanted++) {
            send_one(one, udp_port(two), UDP_DATAGRAM_BYTES_MAX, 1);
            udp_flush(one);
        }
        OK(until(loop, heard, &b) && b.turns >= 3, "a backlog is read in parts");
    }
    udp_close(one);
    udp_close(two);
}

static void test_nobody_there(void)
{
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
    uint16_t closed_port = udp_port(two);
    udp_close(two);
    send_one(one, closed_port, 100, 1);
    udp_flush(one);
#ifdef PLATFORM_LINUX
    OK(until(loop, was_unreachable, &a), "a refused datagram is reported");
#else
    (void)was_unreachable;
    SKIP("a refused datagram is reported", "needs the error queue of Linux");
#endif
    struct udp *three = open_udp(&b, 0);
    send_one(one, udp_port(three), 100, 1);
    OK(udp_flush(one), "and the socket works on");
    b.wanted = 1;
    OK(until(loop, heard, &b), "for others");
    udp_close(one);
    udp_close(three);
}

static void test_first_port(void)
{
    struct listener a, b;
    struct udp *one = open_udp(&a, 0);
    uint16_t port = udp_port(one);
    if (port == UINT16_MAX) {
        SKIP("the next free port", "the last port was taken");
    } else {
        struct udp *two = open_udp(&b, port);
        OK(udp_port(two) > port, "a port in use is passed over for the next free one (ENV-2)");
        udp_close(two);
    }
    udp_close(one);
}

static void test_loopback_only(void)
{
    char error[256] = "";
    struct udp_config config = {.loopback_only = true};
    struct udp *udp = udp_open(&config, error, sizeof(error));
    OK(udp != NULL && udp_port(udp) != 0, "a socket of this machine alone");
    udp_close(udp);
}

#ifdef PLATFORM_LINUX
static bool has_passed(void *context)
{
    return clock_now_ns() >= *(const uint64_t *)context;
}
#endif

/* More refusals than are read at once must not keep the socket ready for ever. */
static void test_many_refusals(void)
{
#ifdef PLATFORM_LINUX
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
    uint16_t closed_port = udp_port(two);
    udp_close(two);
    for (size_t i = 0; i < 8 * UDP_BATCH_MAX; i++)
        send_one(one, closed_port, 100, 1);
    udp_flush(one);
    /* As a call that was told of one of them leaves it: no error is due, but the queue is full. */
    int error;
    socklen_t length = sizeof(error);
    getsockopt(udp_fd(one), SOL_SOCKET, SO_ERROR, &error, &length);
    OK(until(loop, was_unreachable, &a), "many refused datagrams are reported");
    uint64_t at_ns = clock_now_ns() + 50000000;
    struct loop_timer *timer = loop_timer_open(loop, until_timer, NULL);
    loop_timer_set(timer, at_ns);
    until(loop, has_passed, &at_ns);
    size_t turns = a.turns;
    at_ns = clock_now_ns() + 50000000;
    loop_timer_set(timer, at_ns);
    until(loop, has_passed, &at_ns);
    EQUAL(a.turns - turns, 0, "and then the socket is quiet");
    loop_timer_close(timer);
    udp_close(one);
#else
    SKIP("many refused datagrams are reported", "needs the error queue of Linux");
#endif
}

#if defined(PLATFORM_LINUX) && defined(__GLIBC__)
static int refusal; /* the errno of a device with an MTU of 1500; 0 = it takes all */
static size_t segmented_calls;

/* Stands in for the system's. */
int sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
    const struct msghdr *first = &messages[0].msg_hdr;
    uint16_t length = (uint16_t)first->msg_iov[0].iov_len;
    if (first->msg_control)
        memcpy(&length, CMSG_DATA((struct cmsghdr *)first->msg_control), sizeof(length));
    if (refusal && length > 1472) {
        errno = refusal;
        return -1;
    }
    segmented_calls += first->msg_control != NULL;
    return sendmsg(fd, first, flags) < 0 ? -1 : 1;
}

/* Sends |large| datagrams and then two small ones. True when the small ones arrive. */
static bool small_arrive(struct udp *from, struct udp *to, struct listener *listener, int large)
{
    for (int i = 0; i < large + 2; i++)
        send_one(from, udp_port(to), i < large ? 4000 : 1200, 1);
    listener->wanted += 2;
    return udp_flush(from) && until(loop, heard, listener);
}

static void refused_with(int error)
{
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
    segmented_calls = 0;
    small_arrive(one, two, &b, 0);
    const size_t usual = segmented_calls; /* 0 on a system without offload */
    refusal = error;
    OK(small_arrive(one, two, &b, 1), "a refused probe takes no data with it");
    EQUAL(segmented_calls, 2 * usual, "and leaves the offload on");
    if (error != ENOBUFS) {
        OK(small_arrive(one, two, &b, 2), "refused segments go one by one");
        segmented_calls = 0;
        for (int i = 0; i < 200 && !segmented_calls; i++)
            small_arrive(one, two, &b, 0);
        EQUAL(segmented_calls, usual, "and the offload comes back");
    }
    refusal = 0;
    udp_close(one);
    udp_close(two);
}

/* False on a kernel before 5.0, and under an emulator. */
static bool has_coalescing(void)
{
    const int on = 1, fd = socket(AF_INET, SOCK_DGRAM, 0);
    const bool has = setsockopt(fd, IPPROTO_UDP, UDP_GRO, &on, sizeof(on)) == 0;
    close(fd);
    return has && !getenv("MESON_EXE_WRAPPER");
}

static void test_offload(void)
{
    enum { BYTES = 1452, RUN = UDP_DATAGRAM_BYTES_MAX / BYTES, TOTAL = (RUN - 1) * BYTES + 100 };
    struct listener a, b;
    struct udp *one = open_udp(&a, 0), *two = open_udp(&b, 0);
    struct pollfd readable = {.fd = udp_fd(two), .events = POLLIN};
    segmented_calls = 0;
    for (int i = 0; i < RUN; i++)
        send_one(one, udp_port(two), i < RUN - 1 ? BYTES : 100, (uint8_t)i);
    OK(udp_flush(one) && poll(&readable, 1, 10000) == 1, "a run of datagrams is sent");
    if (has_coalescing()) {
        EQUAL(segmented_calls, 1, "as one message");
        EQUAL(recv(udp_fd(two), NULL, 0, MSG_PEEK | MSG_TRUNC), TOTAL, "and received as one");
    } else {
        SKIP("as one message", "this system has no UDP offload");
    }
    b.wanted = RUN;
    OK(until(loop, heard, &b) && b.count == RUN && b.bytes == TOTAL && b.intact,
       "the handler gets each datagram by itself");
    udp_close(one);
    udp_close(two);
}
#else
static void test_offload(void)
{
    SKIP("a run of datagrams is one message", "needs sendmmsg of glibc");
}

#define refused_with(error) SKIP("a device refuses datagrams", "needs sendmmsg of glibc")
#endif

static void test_too_large(void)
{
    refused_with(EMSGSIZE);
    refused_with(EINVAL);
    refused_with(ENOBUFS);
}

int main(void)
{
    loop = loop_create();
    TEST(test_sizes);
    TEST(test_full_batch);
    TEST(test_bulk_wakeups);
    TEST(test_nobody_there);
    TEST(test_many_refusals);
    TEST(test_too_large);
    TEST(test_offload);
    TEST(test_first_port);
    TEST(test_loopback_only);
    loop_destroy(loop);
    return tap_done();
}
