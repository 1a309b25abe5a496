/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The TCP sockets of direct routes: none of these calls ever waits. Each socket has a slot, by
 * which the set that this task sleeps on (libpvm/wait.h) says that something is to be done there.
 */
#ifndef LIBPVM_SOCKETS_H
#define LIBPVM_SOCKETS_H

#include "base/ports.h"
#include "wire/msgs.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#pragma GCC visibility push(hidden)

enum { SOCKETS_MAX = 1024 }; /* beyond, messages go by the daemons */

/* Who has a slot; the first member of what does. */
struct socket {
    int fd;
    int slot;
    bool wants_write;
    void (*ready)(struct socket *socket);
};

/* A slot for |socket|, whose |fd| and |ready| are set: 0; -1: none is left, or the system refused:
 * |fd| is closed. */
int socket_add(struct socket *socket);
/* Its descriptor, which leaves the slot and stays open. */
int socket_release(struct socket *socket);
/* Closes it. Harmless when it has no slot. */
void socket_close(struct socket *socket);
/* Whether |ready| is to be called when it can be written to, too. */
void socket_want_write(struct socket *socket, bool wants);
/* |ready| is to be called at the next occasion. */
void socket_again(const struct socket *socket);
/* Something came for |slot|: from any thread. */
void sockets_signal(unsigned slot);
/* Calls |ready| of all that were signalled. */
void sockets_serve(void);
bool sockets_have_news(void);
/* In the child of a fork: closes the descriptors, forgets the rest. */
void sockets_forked(void);

/* Descriptors, or -1. A listener for everybody, or for this computer only, on the first of |ports|
 * that is free. */
int tcp_listen(bool is_local, struct ports ports, uint16_t *port);
int tcp_accept(int listener);
int tcp_connect(const struct wire_address *address, uint16_t port);
/* After it became writable. */
bool tcp_is_connected(int fd);
/* Bytes, 0 = none now, -1 = ended or broken. */
ssize_t tcp_read(int fd, void *bytes, size_t length);
ssize_t tcp_write(int fd, const void *bytes, size_t length);
/* As tcp_read(), but the bytes stay in the socket. */
ssize_t tcp_peek(int fd, void *bytes, size_t length);
/* Has the kernel acknowledge only every second short segment, until the connection pauses. */
void tcp_delay_acks(int fd);
/* The kernel's smoothed estimate; 0 if it has none. */
int64_t tcp_round_trip_ns(int fd);
/* Written, and not yet acknowledged by the other host. */
size_t tcp_unacked_bytes(int fd);
/* Of a connection that is only written to. */
bool tcp_has_ended(int fd);

#pragma GCC visibility pop

#endif
