/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inside of os/udp.h: many datagrams per system call. Not for users of the socket.
 */
#ifndef OS_UDP_BATCH_H
#define OS_UDP_BATCH_H

#include "os/udp.h"

#include "base/check.h"
#include "system/datagrams.h"

#include <sys/socket.h>

enum { UDP_SLOT_BYTES = 64 * 1024, UDP_IN_SLOTS = DATAGRAMS_RECEIVE_MAX };

struct udp_out {
    struct net_address to;
    size_t length;
};

struct udp_socket {
    int fd;
    int family;
    struct loop_watch *watch;
};

struct udp {
    struct udp_socket sockets[2];
    size_t socket_count;
    uint16_t port;
    bool blocked;     /* the last send would have blocked */
    bool no_segments; /* UDP_SEGMENT is missing or broken */
    size_t singles;   /* datagrams to send singly after a refusal, before trying it again */
    struct udp_handler handler;
    void (*on_ready)(void *context);
    size_t out_count;
    struct udp_out out[UDP_BATCH_MAX];
    uint8_t *out_bytes; /* two slots; the queued datagrams lie end to end */
    size_t out_length;
    uint8_t *in_bytes; /* UDP_IN_SLOTS slots */
    size_t in_length;  /* bytes received in this wake-up */
};

/* The socket that reaches |to|, or NULL if this machine has no IPv6. */
static inline const struct udp_socket *udp_socket_for(const struct udp *udp,
                                                      const struct net_address *to)
{
    if (udp->sockets[0].family == AF_INET6 || net_address_is_mapped(to))
        return &udp->sockets[0];
    return udp->socket_count > 1 ? &udp->sockets[1] : NULL;
}

/* 0, or -1 without memory. */
int udp_batch_init(struct udp *udp);
void udp_batch_fini(struct udp *udp);
/* Enables error reports and segmentation where the platform has them. |log| may be NULL. */
void udp_batch_prepare_socket(struct udp *udp, const struct log_sink *log);
/* Receives one batch into the handler; true when there may be more. */
bool udp_batch_receive(struct udp *udp, int fd);
/* Sends what is queued; keeps the rest and sets |blocked| when the socket is full. */
void udp_batch_send(struct udp *udp);

#endif
