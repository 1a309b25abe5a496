/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends messages of 8 MiB, for long_messages.py and for tests that count their cost.
 *
 *   long_messages mcast WORKERS [SLEEPERS]
 *       Multicasts to workers on the other host. It prints "ready" before the long messages and
 *       "done" after them, and reads a line after each. Sleepers read them only at the end.
 *   long_messages pause MS [stay]
 *       Sends to a task that computes for so long before it returns each message. It prints the
 *       page faults of both, and with "stay" then waits in a receive.
 */
#include "timing.h"

#include <pvm3.h>
#include <signal.h>
#include <sys/resource.h>

enum { LONG_INTS = 2 << 20, PART_INTS = 2048, WORKERS_MAX = 256 };
enum { SHORT_ROUNDS = 20, WARM_ROUNDS = 3, LONG_ROUNDS = 3, PAUSED_ROUNDS = 2 };
enum { TAG_DATA = 1, TAG_ANSWER };

static int data[LONG_INTS];

static int need(int status)
{
    if (status < 0) {
        fprintf(stderr, "long_messages: a call of PVM returned %d\n", status);
        exit(1);
    }
    return status;
}

static int number_of(const char *word)
{
    return (int)strtol(word, NULL, 10);
}

static int page_faults(void)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (int)usage.ru_minflt;
}

static void pack_data(int count, int round)
{
    for (int i = 0; i < count; i++)
        data[i] = i + round;
    need(pvm_initsend(PvmDataRaw));
    need(pvm_pkint(data, count, 1));
}

/* Receives a part at a time, so that many workers need little memory. */
static void receive_data(int sender, int count, int round)
{
    need(pvm_recv(sender, TAG_DATA));
    for (int at = 0; at < count; at += PART_INTS) {
        need(pvm_upkint(data, PART_INTS, 1));
        for (int i = 0; i < PART_INTS; i++)
            need(data[i] == at + i + round ? 0 : PvmBadMsg);
    }
    pvm_freebuf(pvm_getrbuf());
}

static int receive_answer(int sender)
{
    int number = 0;
    need(pvm_recv(sender, TAG_ANSWER));
    need(pvm_upkint(&number, 1, 1));
    return number;
}

static void answer(int number)
{
    need(pvm_psend(pvm_parent(), TAG_ANSWER, &number, 1, PVM_INT));
}

static void spawn(char **argv, char *role, char *word, int flags, int count, int *tids)
{
    char *path = realpath(argv[0], NULL);
    if (count > 0 &&
        pvm_spawn(path, (char *[]){role, word, NULL}, flags, ".", count, tids) != count)
        need(PvmNoTask);
    free(path);
}

/* ---- multicast ---- */

static int count_in(int round)
{
    return round < 0 ? PART_INTS : LONG_INTS;
}

static void work(int sleeps)
{
    sigset_t wake;
    int number;
    sigemptyset(&wake);
    sigaddset(&wake, SIGUSR1);
    sigprocmask(SIG_BLOCK, &wake, NULL);
    for (int round = -SHORT_ROUNDS; round < LONG_ROUNDS; round++) {
        if (round == 0 && sleeps)
            sigwait(&wake, &number);
        receive_data(pvm_parent(), count_in(round), round);
        answer(0);
    }
    receive_data(pvm_parent(), 0, 0);
}

static void meet_caller(const char *word)
{
    puts(word);
    fflush(stdout);
    getchar();
}

static void multicast(char **argv, int workers, int sleepers)
{
    const int all = workers + sleepers;
    int tids[WORKERS_MAX] = {0};
    need(all <= WORKERS_MAX ? 0 : PvmBadParam);
    spawn(argv, "work", "0", PvmTaskHost | PvmHostCompl, workers, tids);
    spawn(argv, "work", "1", PvmTaskHost | PvmHostCompl, sleepers, tids + workers);
    for (int round = -SHORT_ROUNDS; round < LONG_ROUNDS; round++) {
        if (round == 0)
            meet_caller("ready");
        pack_data(count_in(round), round);
        need(pvm_mcast(tids, all, TAG_DATA));
        for (int i = 0; i < (round < 0 ? all : workers); i++)
            receive_answer(tids[i]);
    }
    meet_caller("done");
    for (int i = workers; i < all; i++) {
        need(pvm_sendsig(tids[i], SIGUSR1));
        for (int round = 0; round < LONG_ROUNDS; round++)
            receive_answer(tids[i]);
    }
    pack_data(0, 0);
    need(pvm_mcast(tids, all, TAG_DATA));
}

/* ---- pauses ---- */

/* A nonzero |pause_ms| marks the task that computes. Returns the faults of the paused rounds. */
static int exchange(int peer, int pause_ms)
{
    int before = 0;
    for (int round = -WARM_ROUNDS; round < PAUSED_ROUNDS; round++) {
        if (round == 0)
            before = page_faults();
        if (pause_ms)
            receive_data(peer, LONG_INTS, round);
        if (pause_ms && round >= -1) {
            answer(0); /* returns the loan */
            sleep_us(1000L * pause_ms);
        }
        pack_data(LONG_INTS, round);
        need(pvm_send(peer, TAG_DATA));
        need(pvm_initsend(PvmDataRaw));
        if (!pause_ms && round >= -1)
            receive_answer(peer);
        if (!pause_ms)
            receive_data(peer, LONG_INTS, round);
    }
    return page_faults() - before;
}

static void pause_between(char **argv, int stays)
{
    int peer = 0;
    spawn(argv, "compute", argv[2], PvmTaskHost, 1, &peer);
    const int faults = exchange(peer, 0);
    printf("faults %d\n", faults + receive_answer(peer));
    fflush(stdout);
    if (stays)
        pvm_recv(-1, TAG_DATA);
}

int main(int argc, char **argv)
{
    if (argc < 3)
        return 2;
    if (strcmp(argv[1], "mcast") == 0)
        multicast(argv, number_of(argv[2]), argc > 3 ? number_of(argv[3]) : 0);
    else if (strcmp(argv[1], "work") == 0)
        work(number_of(argv[2]));
    else if (strcmp(argv[1], "pause") == 0)
        pause_between(argv, argc > 3);
    else
        answer(exchange(pvm_parent(), number_of(argv[2])));
    return pvm_exit() < 0;
}
