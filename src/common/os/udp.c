/* SPDX-License-Identifier: BSD-3-Clause */
/* Opens, binds and polls the daemon's UDP socket. udp_batch.c sends and receives. */
#include "os/udp_batch.h"

#include "base/mem.h"
#include "base/str.h"
#include "os/fds.h"
#include "system/descriptors.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

/* Limits of one wake-up. The daemon then serves its tasks and sends acknowledgements, so that the
 * sender goes on while the rest of its window is read. */
enum { RECEIVE_ROUNDS_MAX = 32, RECEIVE_BYTES_MAX = 192 * 1024 };

static int bind_first_free(const struct udp_socket *own, const struct udp_config *config)
{
    const char *ipv4 = config->loopback_only ? "127.0.0.1" : "0.0.0.0";
    for (uint32_t port = config->ports.first; port <= config->ports.last; port++) {
        if (netif_bind(own->fd, own->family == AF_INET6 ? "::" : ipv4, (uint16_t)port) == 0)
            return 0;
        if (errno != EADDRINUSE && errno != EACCES)
            return -1;
    }
    return -1;
}

/* Adds a socket. One of IPv6 takes IPv4 too, unless it is the second. */
static int open_family(struct udp *udp, int family, const struct udp_config *config)
{
    const int is_second = udp->socket_count > 0;
    struct udp_socket own = {.fd = socket(family, SOCK_DGRAM, 0), .family = family};
    if (own.fd < 0)
        return -1;
    fd_prepare(own.fd);
    if ((family == AF_INET6 &&
         setsockopt(own.fd, IPPROTO_IPV6, IPV6_V6ONLY, &is_second, sizeof(is_second)) < 0) ||
        bind_first_free(&own, config) < 0) {
        fd_close(&own.fd);
        return -1;
    }
    descriptors_widen_socket(own.fd, SO_RCVBUF, UDP_BUFFER_BYTES_WANTED);
    descriptors_widen_socket(own.fd, SO_SNDBUF, UDP_BUFFER_BYTES_WANTED);
    udp->sockets[udp->socket_count++] = own;
    return 0;
}

static void explain_failure(struct ports ports, char *error, size_t error_bytes)
{
    if (!ports.first)
        str_format(error, error_bytes, "cannot open a UDP socket: %s", strerror(errno));
    else
        str_format(error, error_bytes,
                   "cannot open a UDP port from %u to %u: %s; each daemon on a computer needs its "
                   "own, so give more or other ports with PVM_PORTS=FIRST-LAST",
                   ports.first, ports.last, strerror(errno));
}

struct udp *udp_open(const struct udp_config *config, char *error, size_t error_bytes)
{
    struct udp *udp = mem_calloc(1, sizeof(*udp));
    if (!udp || udp_batch_init(udp) < 0) {
        str_copy(error, error_bytes, "no memory for the network socket");
        mem_free(udp);
        return NULL;
    }
    int first_family = config->loopback_only ? AF_INET : AF_INET6;
    if (open_family(udp, first_family, config) < 0 &&
        (first_family == AF_INET || open_family(udp, AF_INET, config) < 0)) {
        explain_failure(config->ports, error, error_bytes);
        udp_batch_fini(udp);
        mem_free(udp);
        return NULL;
    }
    udp->port = netif_bound_port(udp_fd(udp));
    if (udp->sockets[0].family != first_family)
        open_family(udp, AF_INET6, &(struct udp_config){.ports = {udp->port, udp->port}});
    udp_batch_prepare_socket(udp, config->log);
    return udp;
}

void udp_close(struct udp *udp)
{
    if (!udp)
        return;
    for (size_t i = 0; i < udp->socket_count; i++) {
        loop_watch_close(udp->sockets[i].watch);
        close(udp->sockets[i].fd);
    }
    udp_batch_fini(udp);
    mem_free(udp);
}

static void read_up_to(struct udp *udp, size_t bytes)
{
    for (size_t i = 0; i < udp->socket_count; i++) {
        udp->in_length = 0;
        for (int round = 0; round < RECEIVE_ROUNDS_MAX && udp->in_length < bytes; round++)
            if (!udp_batch_receive(udp, udp->sockets[i].fd))
                break;
    }
}

void udp_read(struct udp *udp)
{
    read_up_to(udp, SIZE_MAX);
}

static void ready(void *context, int events)
{
    struct udp *udp = context;
    if (events & LOOP_READABLE)
        read_up_to(udp, RECEIVE_BYTES_MAX);
    if (events & LOOP_WRITABLE) {
        udp->blocked = false;
        udp_flush(udp);
    }
    udp->on_ready(udp->handler.context);
}

int udp_start(struct udp *udp, struct loop *loop, const struct udp_handler *handler,
              void (*on_ready)(void *context))
{
    udp->handler = *handler;
    udp->on_ready = on_ready;
    for (struct udp_socket *own = udp->sockets; own < udp->sockets + udp->socket_count; own++) {
        own->watch = loop_watch_input(loop, own->fd, ready, udp);
        if (!own->watch)
            return -1;
    }
    return 0;
}

int udp_fd(const struct udp *udp)
{
    return udp->sockets[0].fd;
}

uint16_t udp_port(const struct udp *udp)
{
    return udp->port;
}

size_t udp_receive_buffer_bytes(const struct udp *udp)
{
    int bytes = 0;
    socklen_t length = sizeof(bytes);
    if (getsockopt(udp_fd(udp), SOL_SOCKET, SO_RCVBUF, &bytes, &length) < 0 || bytes <= 0)
        return 64 * 1024;
    return (size_t)bytes;
}

/* A batch ends where one segmented send does: its bytes are still in the cache when the kernel
 * copies them, and the receiver opens them while the next batch is sealed. */
uint8_t *udp_place(struct udp *udp)
{
    const size_t last_length = udp->out_count ? udp->out[udp->out_count - 1].length : 0;
    if (udp->blocked || udp->out_count == UDP_BATCH_MAX ||
        udp->out_length + last_length > UDP_DATAGRAM_BYTES_MAX)
        return NULL;
    return udp->out_bytes + udp->out_length;
}

void udp_add(struct udp *udp, const struct net_address *to, size_t length)
{
    CHECK(udp->out_count < UDP_BATCH_MAX && length <= UDP_DATAGRAM_BYTES_MAX);
    if (!udp_socket_for(udp, to))
        return;
    udp->out[udp->out_count++] = (struct udp_out){*to, length};
    udp->out_length += length;
}

bool udp_flush(struct udp *udp)
{
    if (udp->blocked)
        return false;
    if (udp->out_count > 0)
        udp_batch_send(udp);
    const struct udp_socket *full = udp->blocked ? udp_socket_for(udp, &udp->out[0].to) : NULL;
    for (const struct udp_socket *own = udp->sockets; own < udp->sockets + udp->socket_count; own++)
        if (own->watch)
            loop_watch_set(own->watch, LOOP_READABLE | (own == full ? LOOP_WRITABLE : 0));
    return !udp->blocked;
}
