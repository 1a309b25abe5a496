/* SPDX-License-Identifier: BSD-3-Clause */
/* The daemon's UDP socket: non-blocking, on the wildcard address, IPv6 with mapped IPv4. A system
 * without that has one for IPv4, and if it can a second for IPv6 with the same port. It sends and
 * receives many datagrams per system call where the platform can.
 *
 * To send, get a buffer with udp_place(), fill it and call udp_add(); udp_flush() sends the batch.
 * Datagrams that the kernel does not accept stay queued and go first next time. */
#ifndef OS_UDP_H
#define OS_UDP_H

#include "base/log.h"
#include "base/ports.h"
#include "os/loop.h"
#include "system/netif.h"

enum {
    UDP_DATAGRAM_BYTES_MAX = 65507,
    UDP_BATCH_MAX = 64, /* datagrams; Linux makes no more segments of one send */
    UDP_BUFFER_BYTES_WANTED = 8 * 1024 * 1024
};

struct udp_config {
    struct ports ports; /* the first that is free is taken */
    bool loopback_only;
    const struct log_sink *log; /* for warnings about missing features; may be NULL */
};

struct udp;

/* Callbacks for input. |bytes| is borrowed, and the callee may decrypt it in place. */
struct udp_handler {
    void *context;
    void (*datagram)(void *context, const struct net_address *from, uint8_t *bytes, size_t length);
    void (*undeliverable)(void *context, const struct net_address *to);
};

/* Returns NULL with a message in |error| on failure. */
struct udp *udp_open(const struct udp_config *config, char *error, size_t error_bytes);
void udp_close(struct udp *udp);
/* Reports datagrams as they come while |loop| runs. 0 or -1. |on_ready| runs once after each batch,
 * and when the socket takes datagrams again. Copies |handler|. */
int udp_start(struct udp *udp, struct loop *loop, const struct udp_handler *handler,
              void (*on_ready)(void *context));
/* Delivers waiting datagrams now. Call after a late wake-up, before judging peers as silent. */
void udp_read(struct udp *udp);
int udp_fd(const struct udp *udp);
uint16_t udp_port(const struct udp *udp);
/* SO_RCVBUF as the system really gave it. */
size_t udp_receive_buffer_bytes(const struct udp *udp);

/* Room for one datagram, or NULL when the batch is full (flush first) or the socket is blocked. */
uint8_t *udp_place(struct udp *udp);
/* Queues the datagram that was written to the buffer of udp_place(). */
void udp_add(struct udp *udp, const struct net_address *to, size_t length);
/* Returns true if all was sent. Otherwise the socket is full, and |on_ready| follows later. */
bool udp_flush(struct udp *udp);

#endif
