/* SPDX-License-Identifier: BSD-3-Clause */
/* A task that shares memory with many peers and then sleeps; peers.py counts its costs.
 *
 *   peers COUNT
 *
 * Prints the number of files that the library opens in a few waits of more than a second in all. */
#undef _FORTIFY_SOURCE
#include <pvm3.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PEERS_MAX = 200, SLEEPS = 20, TAG_PING = 1, TAG_END };

static int opened;

/* Replaces the C library's for libpvm3, which creates no file here. */
int open(const char *path, int flags, ...)
{
    opened++;
    return openat(AT_FDCWD, path, flags);
}

static int checked(int status)
{
    if (status < 0)
        exit(1);
    return status;
}

static void answer(int parent)
{
    int tag;
    while (pvm_bufinfo(checked(pvm_recv(parent, -1)), NULL, &tag, NULL) == 0 && tag == TAG_PING)
        checked(pvm_send(parent, TAG_PING));
}

static int mapped_inboxes(void)
{
    char line[512];
    int count = 0;
    FILE *maps = fopen("/proc/self/maps", "r");
    while (fgets(line, sizeof(line), maps))
        count += strstr(line, "pvm-inbox") != NULL;
    fclose(maps);
    return count;
}

static void ping(int *tids, int count)
{
    checked(pvm_mcast(tids, count, TAG_PING));
    for (int i = 0; i < count; i++)
        checked(pvm_recv(-1, TAG_PING));
}

static void sleep_ms(int ms)
{
    struct timeval timeout = {ms / 1000, ms % 1000 * 1000};
    checked(pvm_trecv(-1, TAG_END, &timeout));
}

static __attribute__((noinline)) void counted_sleeps(void)
{
    for (int i = 0; i < SLEEPS; i++)
        sleep_ms(1);
}

static void lead(char *program, int count)
{
    int tids[PEERS_MAX];
    if (count > PEERS_MAX || pvm_spawn(program, NULL, PvmTaskDefault, "", count, tids) != count)
        exit(1);
    while (mapped_inboxes() < count + 2) /* with its own and the daemon's */
        ping(tids, count);
    ping(tids, count);
    sleep_ms(1);
    opened = 0;
    sleep_ms(1100);
    sleep_ms(1);
    counted_sleeps();
    printf("%d\n", opened);
    checked(pvm_mcast(tids, count, TAG_END));
}

int main(int argc, char **argv)
{
    checked(pvm_initsend(PvmDataDefault));
    if (argc == 2)
        lead(argv[0], atoi(argv[1]));
    else
        answer(checked(pvm_parent()));
    return pvm_exit() < 0;
}
