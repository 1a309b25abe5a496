/* SPDX-License-Identifier: BSD-3-Clause */
/* The options and figures of a TCP connection that POSIX does not have. Where the system lacks
 * one, it is not set, or is 0. */
#ifndef SYSTEM_TCP_H
#define SYSTEM_TCP_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Probes a connection that has been idle for |idle_s|, |count| times, before it is given up. */
void tcp_keep_alive(int fd, int idle_s, int every_s, int count);
/* Gives it up when written bytes stay unacknowledged for so long. */
void tcp_limit_unacked(int fd, int limit_ms);
/* Has the kernel acknowledge only every second short segment, until the connection pauses. */
void tcp_delay_acks(int fd);
/* Has the kernel note when bytes arrive. */
void tcp_date_input(int fd);
/* As recv(2). *wall_ns is when the last bytes that it returns arrived, or others behind them that
 * the kernel has joined to those. Linux tells that since 4.14. */
ssize_t tcp_receive_dated(int fd, void *bytes, size_t length, int flags, int64_t *wall_ns);
/* The kernel's smoothed estimate; 0 if it has none. */
int64_t tcp_round_trip_ns(int fd);
/* The rate at which it last delivered while it had enough to send, or a higher one since. */
uint64_t tcp_bytes_per_s(int fd);
/* Written, and not yet acknowledged by the other host. */
size_t tcp_unacked_bytes(int fd);
/* The bytes that the other host has promised to take, with those in flight. Linux tells since
 * 5.4. */
size_t tcp_window_bytes(int fd);
/* The most that the socket holds for sending, at present. */
size_t tcp_send_buffer_bytes(int fd);
/* Lets the socket hold only about so many bytes that are not in flight; 0 = no such limit. */
void tcp_limit_unsent(int fd, int bytes);

/* Unacknowledged bytes wait for the link while some are in flight, else for a full receiver. */
enum tcp_wait { TCP_FOR_UNKNOWN, TCP_FOR_LINK, TCP_FOR_READER };
enum tcp_wait tcp_waits_for(int fd);

#endif
