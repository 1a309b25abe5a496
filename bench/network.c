/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Traffic between hosts, written against world.h for PVM, MPI and bare TCP. Rank 0 prints the time
 * of one message in microseconds as "us VALUE".
 *
 *   network PATTERN RANKS BYTES MILLISECONDS bound|unbound
 *
 *   ping     two ranks play ping-pong; the time is half a round trip
 *   stream   rank 0 sends windows of messages, and rank 1 answers each window
 *   mcast    rank 0 sends one message to all, and each of them answers it
 *
 * The first word of a message is set in the last round.
 */
#include "world.h"

#include "timing.h"

#include <string.h>

enum { TAG = 1, WINDOW = 16, WARM_ROUNDS = 3 };

static int rank, ranks;
static size_t size;
static int *bytes;

static void pass(int from, void *data, size_t length)
{
    if (rank == from)
        world_put(1 - from, TAG, data, length);
    else
        world_get(from, TAG, data, length);
}

static void answer(void)
{
    int word = 0;
    if (rank != 0)
        world_put(0, TAG, &word, sizeof(word));
    for (int i = 1; i < ranks && rank == 0; i++)
        world_get(i, TAG, &word, sizeof(word));
}

/* Each pattern plays one round and returns its number of messages. */
static int ping(void)
{
    pass(0, bytes, size);
    pass(1, bytes, size);
    return 2;
}

static int stream(void)
{
    for (int i = 0; i < WINDOW; i++)
        pass(0, bytes, size);
    answer();
    return WINDOW;
}

static int mcast(void)
{
    world_broadcast(bytes, size);
    answer();
    return 1;
}

static double us_per_message(int (*round)(void), int64_t ns)
{
    const int64_t begin_ns = now_ns();
    int64_t messages = 0;
    do
        messages += round();
    while (now_ns() - begin_ns < ns);
    return (double)(now_ns() - begin_ns) / 1e3 / (double)messages;
}

static void lead(int (*round)(void), int64_t ns)
{
    for (int i = 0; i < WARM_ROUNDS; i++)
        us_per_message(round, ns / 10);
    printf("us %.3f\n", us_per_message(round, ns));
    bytes[0] = 1;
    round();
}

int main(int argc, char **argv)
{
    if (argc != 6)
        return fputs("usage: network ping|stream|mcast RANKS BYTES MS bound|unbound\n", stderr), 2;
    int (*const round)(void) = strcmp(argv[1], "ping") == 0     ? ping
                               : strcmp(argv[1], "stream") == 0 ? stream
                                                                : mcast;
    ranks = atoi(argv[2]);
    size = strtoul(argv[3], NULL, 10);
    bytes = malloc(size + sizeof(*bytes));
    if (!bytes)
        return 1;
    memset(bytes, 1, size); /* untouched pages would all be the kernel's one page of zeros */
    bytes[0] = 0;
    rank = world_open(argc, argv, ranks, "psend", strcmp(argv[5], "bound") == 0);
    if (round == mcast)
        world_form_group(ranks);
    if (rank == 0)
        lead(round, atol(argv[4]) * INT64_C(1000000));
    while (!bytes[0])
        round();
    world_close();
    return 0;
}
