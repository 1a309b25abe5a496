/* SPDX-License-Identifier: BSD-3-Clause */
/* The tasks of test_killed_sender.py.
 *
 *   killed_sender watch CALL HOST   spawns the two others, and prints the sender's fate
 *   killed_sender echo              answers each message, on the watcher's host
 *   killed_sender CALL              on HOST: talks to the echo, then turns to the watcher with
 *                                   CALL, "send" or "mcast", and is killed at its next write
 */
#include <pvm3.h>

#include <dlfcn.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

enum { TAG_DATA = 1, TAG_SURVIVED, TAG_ENDED, ROUND_TRIPS = 8 };

static bool dies_at_write;

/* Replaces the C library's function for libpvm3. */
__attribute__((visibility("default"))) ssize_t sendmsg(int fd, const struct msghdr *message,
                                                       int flags)
{
    ssize_t (*real)(int, const struct msghdr *, int);
    if (dies_at_write)
        raise(SIGKILL);
    *(void **)&real = dlsym(RTLD_NEXT, "sendmsg");
    return real(fd, message, flags);
}

static int echo(void)
{
    int from;
    while (pvm_bufinfo(pvm_recv(-1, TAG_DATA), NULL, NULL, &from) == 0)
        pvm_psend(from, TAG_DATA, &from, 1, PVM_INT);
    return 1;
}

/* The round trips give the task shared memory with its daemon, but no direct route. */
static int send_and_die(const char *call)
{
    int watcher = pvm_parent(), other;
    if (pvm_recv(watcher, TAG_DATA) < 0 || pvm_upkint(&other, 1, 1) < 0)
        return 1;
    for (int i = 0; i < ROUND_TRIPS; i++)
        if (pvm_psend(other, TAG_DATA, &i, 1, PVM_INT) < 0 || pvm_recv(other, TAG_DATA) < 0)
            return 1;
    pvm_initsend(PvmDataDefault);
    dies_at_write = true;
    if (strcmp(call, "mcast") == 0)
        pvm_mcast(&watcher, 1, TAG_DATA);
    else
        pvm_send(watcher, TAG_DATA);
    dies_at_write = false;
    pvm_send(watcher, TAG_SURVIVED);
    return pvm_exit();
}

static int watch(char *program, char *call, char *host)
{
    int other, sender;
    if (pvm_spawn(program, (char *[]){"echo", NULL}, PvmTaskHost, ".", 1, &other) != 1 ||
        pvm_spawn(program, (char *[]){call, NULL}, PvmTaskHost, host, 1, &sender) != 1 ||
        pvm_notify(PvmTaskExit, TAG_ENDED, 1, &sender) < 0 ||
        pvm_psend(sender, TAG_DATA, &other, 1, PVM_INT) < 0 || pvm_recv(-1, TAG_ENDED) < 0)
        return 1;
    puts(pvm_nrecv(-1, TAG_SURVIVED) > 0 ? "survived" : "killed");
    pvm_kill(other);
    return pvm_exit();
}

int main(int argc, char **argv)
{
    if (argc == 4)
        return watch(argv[0], argv[2], argv[3]);
    if (argc != 2)
        return 2;
    return strcmp(argv[1], "echo") == 0 ? echo() : send_and_die(argv[1]);
}
