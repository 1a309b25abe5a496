/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends and receives many datagrams on a non-blocking UDP socket. Linux takes one system call for
 * all, joins equal datagrams, and reports unreachable hosts. posix/ takes one for each. */
#ifndef SYSTEM_DATAGRAMS_H
#define SYSTEM_DATAGRAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

enum { DATAGRAMS_SEND_MAX = 64, DATAGRAMS_RECEIVE_MAX = 4 };

/* Datagrams for or from one address, end to end. */
struct datagram_run {
    uint8_t *bytes;
    size_t length;
    size_t segment_bytes; /* of each datagram but the last, which may be shorter */
    socklen_t address_length;
    struct sockaddr_storage address;
};

enum datagrams_segments { SEGMENTS_WORK, SEGMENTS_BROKEN, SEGMENTS_ABSENT };

/* Asks for error reports, which posix/ does not, and for no fragments. If the system does not
 * promise that, posix/ refuses a datagram that Ethernet would cut: EMSGSIZE. Only after
 * SEGMENTS_WORK may a run that is sent have more than one datagram. */
enum datagrams_segments datagrams_prepare(int fd, int family);
/* Returns how many of the |count| runs were sent, or -1 and errno for the first. */
int datagrams_send(int fd, struct datagram_run *runs, size_t count);
/* Fills runs, whose |bytes| and |length| give the room. Returns how many, or -1 and errno. Give
 * each 64 KiB: only Linux tells of a run that was cut off, by an |address_length| of 0. */
int datagrams_receive(int fd, struct datagram_run runs[DATAGRAMS_RECEIVE_MAX]);
/* Takes one error report; false if there is none. Until then the socket polls as ready, even
 * without data. |to| is the unreachable address, or of the family AF_UNSPEC for another error. */
bool datagrams_take_error(int fd, struct sockaddr_storage *to);

#endif
