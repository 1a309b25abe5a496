/* SPDX-License-Identifier: BSD-3-Clause */
/* Calls sendto() and recvfrom() for each datagram. */
#include "system/datagrams.h"

#include <errno.h>
#include <netinet/in.h>

enum { ETHERNET_BYTES = 1452 }; /* 1500, less the headers of IPv6 and UDP */

static bool may_fragment;

/* A socket of IPv6 may carry IPv4 too, so each needs the option for that. */
static bool forbid_fragments(int fd, int family)
{
#if defined(IP_DONTFRAG) && defined(IPV6_DONTFRAG)
    const int on = 1;
    return setsockopt(fd, IPPROTO_IP, IP_DONTFRAG, &on, sizeof(on)) == 0 &&
           (family == AF_INET || setsockopt(fd, IPPROTO_IPV6, IPV6_DONTFRAG, &on, sizeof(on)) == 0);
#else
    return false;
#endif
}

enum datagrams_segments datagrams_prepare(int fd, int family)
{
    may_fragment |= !forbid_fragments(fd, family);
    return SEGMENTS_ABSENT;
}

int datagrams_send(int fd, struct datagram_run *runs, size_t count)
{
    int done = 0;
    for (const struct datagram_run *run = runs; run < runs + count; run++, done++) {
        errno = EMSGSIZE;
        if ((may_fragment && run->length > ETHERNET_BYTES) ||
            sendto(fd, run->bytes, run->length, 0, (const struct sockaddr *)&run->address,
                   run->address_length) < 0)
            break;
    }
    return done ? done : -1;
}

int datagrams_receive(int fd, struct datagram_run runs[DATAGRAMS_RECEIVE_MAX])
{
    int done = 0;
    for (struct datagram_run *run = runs; done < DATAGRAMS_RECEIVE_MAX; run++, done++) {
        run->address_length = sizeof(run->address);
        const ssize_t got = recvfrom(fd, run->bytes, run->length, 0,
                                     (struct sockaddr *)&run->address, &run->address_length);
        if (got < 0)
            break;
        run->length = run->segment_bytes = (size_t)got;
    }
    return done ? done : -1;
}

bool datagrams_take_error(int fd, struct sockaddr_storage *to)
{
    return false;
}
