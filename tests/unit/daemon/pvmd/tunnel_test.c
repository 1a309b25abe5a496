/* SPDX-License-Identifier: BSD-3-Clause */
/* Two connected tunnels carry data and end of file, and refuse unsealed input. */
#include "pvmd/common/tunnel.h"

#include "crypto/crypto.h"
#include "os/clock.h"
#include "os/signals.h"
#include "tap.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { BIG_BYTES = 3000000 };

struct bed {
    struct loop *loop;
    struct loop_timer *limit;
    int local[2][2]; /* for each side: ours, the tunnel's */
    int network[2];
    int ended;       /* tunnels */
    int error;       /* of the last */
    size_t sent, received;
    bool is_good;
};

static struct bed bed;

static uint8_t mark(size_t at)
{
    return (uint8_t)(at * 7 % 251);
}

static void ended(void *context, struct tunnel *tunnel, int error)
{
    (void)context;
    (void)tunnel;
    bed.error = error ? error : bed.error;
    if (++bed.ended == 2)
        loop_stop(bed.loop);
}

static void too_late(void *context)
{
    (void)context;
    loop_stop(bed.loop);
}

static struct direct_secret secret(uint8_t first)
{
    struct direct_secret secret = {.crypto = crypto_openssl(), .mode = SEAL_ENCRYPT, .id = 65536};
    secret.key[0] = first;
    return secret;
}

static void dig(uint8_t key, uint8_t other_key)
{
    const struct tunnel_handler handler = {.ended = ended};
    const struct direct_secret here = secret(key), there = secret(other_key);
    bed = (struct bed){.loop = loop_create(), .is_good = true};
    for (int i = 0; i < 2; i++)
        socketpair(AF_UNIX, SOCK_STREAM, 0, bed.local[i]);
    socketpair(AF_UNIX, SOCK_STREAM, 0, bed.network);
    OK(tunnel_create(bed.loop, bed.local[0][1], bed.network[0], &here, DIRECT_CALLER, &handler) &&
           tunnel_create(bed.loop, bed.local[1][1], bed.network[1], &there, DIRECT_CALLED,
                         &handler),
       "two ends");
    bed.limit = loop_timer_open(bed.loop, too_late, NULL);
    loop_timer_set(bed.limit, clock_now_ns() + UINT64_C(20000000000));
}

static void fill_up(void)
{
    loop_timer_close(bed.limit);
    close(bed.local[0][0]);
    close(bed.local[1][0]);
    loop_destroy(bed.loop);
}

/* Writes and reads as the loop goes round, so that neither side blocks. */
static bool turn(void *context)
{
    uint8_t bytes[65536];
    (void)context;
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = mark(bed.sent + i);
    const size_t left = BIG_BYTES - bed.sent;
    const ssize_t sent = left ? send(bed.local[0][0], bytes,
                                     left < sizeof(bytes) ? left : sizeof(bytes), MSG_DONTWAIT)
                              : 0;
    bed.sent += sent > 0 ? (size_t)sent : 0;
    if (sent > 0 && bed.sent == BIG_BYTES)
        shutdown(bed.local[0][0], SHUT_WR);
    const ssize_t got = recv(bed.local[1][0], bytes, sizeof(bytes), MSG_DONTWAIT);
    for (ssize_t i = 0; i < got; i++)
        bed.is_good = bed.is_good && bytes[i] == mark(bed.received++);
    if (got == 0)
        shutdown(bed.local[1][0], SHUT_WR);
    return bed.ended < 2;
}

static void test_bytes_and_ends(void)
{
    dig(1, 1);
    loop_before_sleep(bed.loop, turn, NULL);
    loop_run(bed.loop);
    EQUAL(bed.received, BIG_BYTES, "all bytes came through");
    OK(bed.is_good, "as they were");
    EQUAL(bed.ended, 2, "both ends ended when both had said so");
    EQUAL(bed.error, 0, "in peace");
    fill_up();
}

/* The sender closes its socket once the other end has rejected it. */
static bool leave(void *context)
{
    (void)context;
    if (bed.ended == 1)
        shutdown(bed.local[0][0], SHUT_WR);
    return false;
}

static void test_other_key(void)
{
    dig(1, 2);
    (void)!send(bed.local[0][0], "hello", 5, 0);
    loop_before_sleep(bed.loop, leave, NULL);
    loop_run(bed.loop);
    EQUAL(bed.ended, 2, "both ends are over");
    char byte;
    EQUAL(recv(bed.local[1][0], &byte, 1, MSG_DONTWAIT), 0, "nothing comes out");
    EQUAL(bed.error, EBADMSG, "what another key has sealed");
    fill_up();
}

static void test_secrets(void)
{
    const struct direct_secret common = secret(9);
    const struct direct_secret first = tunnel_secret(&common, 0), next = tunnel_secret(&common, 1);
    OK(memcmp(first.key, next.key, sizeof(next.key)) != 0, "each call has a key of its own");
    EQUAL(next.id, common.id + 1, "and its number in the id");
}

int main(void)
{
    signal_ignore(SIGPIPE);
    TEST(test_bytes_and_ends);
    TEST(test_other_key);
    TEST(test_secrets);
    return tap_done();
}
