/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The behaviour that every row of libpvm/route.h must have, tested between this task and a child.
 *
 *   battery ROW HOST    prints TAP; test_battery.py lets the tasks choose the route ROW
 */
#include "client/seq.h"
#include "client/state.h"
#include "libpvm/daemon_route.h"
#include "libpvm/memory/shm_route.h"
#include "libpvm/network/direct.h"
#include "pvm3.h"
#include "tap.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TAG_ECHO = 1, TAG_BURST, TAG_LEAVE, TAG_EXIT };
enum { BYTES_MAX = 3 * 1024 * 1024 + 1, BURST = 100, BURST_STEP = 1777 };

static const struct row {
    const char *name;
    unsigned bit;
    const struct route_ops *ops;
} rows[] = {
    {"daemon", ROUTE_DAEMON, &daemon_route},
    {"shm", ROUTE_SHM, &shm_route},
    {"tcp", ROUTE_TCP, &tcp_route},
    {"fabric", ROUTE_FABRIC, &fabric_route},
}, *row;

static int other;
static int offers, accepted, refuse_every;
static char pattern[BYTES_MAX + 256], bytes[BYTES_MAX];

/* Messages of different lengths also differ in content. */
static char *body(int length)
{
    return pattern + length % 251;
}

static void send_body(int tag, int length)
{
    if (pvm_initsend(PvmDataRaw) < 0 || pvm_pkbyte(body(length), length, 1) < 0 ||
        pvm_send(other, tag) < 0)
        exit(1);
}

static bool has_body(int mid, int length)
{
    int found;
    return pvm_bufinfo(mid, &found, NULL, NULL) == 0 && found == length && pvm_setrbuf(mid) >= 0 &&
           pvm_upkbyte(bytes, length, 1) == 0 && memcmp(bytes, body(length), (size_t)length) == 0;
}

static bool round_trip(int length)
{
    send_body(TAG_ECHO, length);
    return has_body(pvm_recv(other, TAG_ECHO), length);
}

static void send_burst(void)
{
    for (int i = 0; i < BURST; i++)
        send_body(TAG_ECHO, i * BURST_STEP);
}

/* Holds all messages before it reads any, so a route that reuses their memory fails. */
static bool receive_burst(void)
{
    int mids[BURST], right = 0;
    for (int i = 0; i < BURST; i++) {
        mids[i] = pvm_recv(-1, -1);
        pvm_setrbuf(0);
    }
    for (int i = 0; i < BURST; i++)
        right += has_body(mids[i], i * BURST_STEP) && pvm_freebuf(mids[i]) == 0;
    return right == BURST;
}

static int child(void)
{
    int tag = 0, length;
    other = pvm_parent();
    while (tag != TAG_LEAVE &&
           pvm_precv(other, -1, bytes, BYTES_MAX, PVM_BYTE, NULL, &tag, &length) == 0) {
        if (tag == TAG_ECHO)
            pvm_psend(other, tag, bytes, length, PVM_BYTE);
        else
            send_burst();
    }
    return pvm_exit();
}

static int counting_send(struct client_route *route, const struct msg_desc *desc)
{
    if (refuse_every && ++offers % refuse_every == 0)
        return 0;
    const int status = row->ops->send(route, desc);
    accepted += status == 1;
    return status;
}

/* Has the row carried a message since the last call? */
static bool was_used(void)
{
    const bool has_sent = row->ops->send ? accepted > 0 : routes.open == ROUTE_DAEMON;
    accepted = 0;
    return has_sent;
}

static void opens(void)
{
    const struct peer *peer = peer_get(routes.client, other);
    while (round_trip(1000) && row->ops->send && !peer->route)
        continue;
    OK(routes.open & row->bit, "the row is open");
    OK((peer->route ? peer->route->send : NULL) == row->ops->send, "the peer has its route");
    if (peer->route)
        peer->route->send = counting_send;
}

static void sizes(void)
{
    static const int lengths[] = {0, 1, 72, 73, 129, 4096, 4097, 65536, 65537, 262144, BYTES_MAX};
    for (size_t i = 0; i < ARRAY_LEN(lengths); i++) {
        const int length = lengths[i];
        OK(round_trip(length), "a packed message comes back whole");
        memcpy(bytes, body(length), (size_t)length);
        pvm_psend(other, TAG_ECHO, bytes, length, PVM_BYTE);
        memset(bytes, 0, (size_t)length);
        OK(has_body(pvm_recv(other, TAG_ECHO), length), "memory is free after pvm_psend");
    }
    OK(was_used(), "on this route");
}

static void refusals(void)
{
    refuse_every = 3;
    send_burst();
    refuse_every = 0;
    OK(receive_burst() && was_used(), "refused messages take the next route and stay in order");
}

static void both_send(void)
{
    send_body(TAG_BURST, 0);
    send_burst();
    EQUAL(routes.unsent, 0, "a send leaves nothing behind");
    OK(receive_burst(), "both tasks send megabytes before they receive");
    OK(receive_burst(), "and both get everything");
}

static void idles(void)
{
    struct timeval timeout = {.tv_usec = ROUTE_IDLE_NS / 1000 * 5 / 4};
    EQUAL(pvm_trecv(-1, -1, &timeout), 0, "no message arrives twice");
    OK(round_trip(100000), "a task wakes after its idle work");
}

static void forks(void)
{
    int status = -1;
    fflush(stdout);
    const pid_t pid = fork();
    if (pid == 0)
        _exit(routes.open != 0);
    OK(waitpid(pid, &status, 0) == pid && status == 0, "a forked child has no route");
    accepted = 0;
    OK(round_trip(8) && round_trip(100000) && was_used(), "its parent keeps the route");
}

static void closes(void)
{
    pvm_notify(PvmTaskExit, TAG_EXIT, 1, &other);
    send_body(TAG_LEAVE, 0);
    OK(receive_burst(), "the last messages of a task that leaves arrive");
    OK(pvm_recv(-1, TAG_EXIT) > 0, "and then its exit notice");
    OK(pvm_exit() == 0 && !(routes.open | routes.busy | routes.unsent), "pvm_exit closes all rows");
}

int main(int argc, char **argv)
{
    for (size_t i = 0; i < sizeof(pattern); i++)
        pattern[i] = (char)(i % 253);
    if (argc == 1)
        return child();
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        if (strcmp(rows[i].name, argv[1]) == 0)
            row = &rows[i];
    if (!row || pvm_spawn(argv[0], NULL, PvmTaskHost, argv[2], 1, &other) != 1)
        return 1;
    TEST(opens);
    TEST(forks);
    TEST(sizes);
    TEST(refusals);
    TEST(both_send);
    TEST(idles);
    TEST(closes);
    return tap_done();
}
