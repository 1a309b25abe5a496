/* SPDX-License-Identifier: BSD-3-Clause */
/* A long message fills the direct route of a receiver that reads nothing, so it comes in two
 * halves.
 *
 *   direct_late computes|leaves|killed HOST
 *
 * The word says what the sender does next. The receiver then takes the message in three ways. */
#include <poll.h>
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COUNT = 3000000, TAG_PID = 1, TAG_ROUTE, TAG_ITEMS, TAG_LAST };
enum way { BY_PRECV, BY_RECV, BY_DESCRIPTOR, WAYS };

static int items[COUNT];

static void expect(int is_right, const char *what)
{
    if (!is_right) {
        fprintf(stderr, "wrong: %s\n", what);
        exit(1);
    }
}

static void send_items(int parent, const char *end)
{
    int pid = 0;
    while (pvm_precv(parent, TAG_PID, &pid, 1, PVM_INT, NULL, NULL, NULL) == 0 && pid == 0)
        pvm_psend(parent, TAG_PID, &pid, 1, PVM_INT);
    expect(pid > 0, "the parent's pid");
    for (int i = 0; i < COUNT; i++)
        items[i] = i;
    pvm_psend(parent, TAG_ITEMS, items, COUNT, PVM_INT);
    memset(items, 0, sizeof(items));
    pvm_psend(parent, TAG_LAST, items, 1, PVM_INT);
    if (strcmp(end, "leaves") == 0)
        pvm_exit();
    kill(pid, SIGUSR1);
    if (strcmp(end, "killed") == 0)
        raise(SIGKILL);
    if (strcmp(end, "computes") == 0)
        pause();
}

static int start_sender(char **argv)
{
    int tid, zero = 0;
    pvm_notify(PvmRouteAdd, TAG_ROUTE, 1, NULL);
    expect(pvm_spawn(argv[0], argv + 1, PvmTaskHost, argv[2], 1, &tid) == 1, "the spawn");
    do {
        pvm_psend(tid, TAG_PID, &zero, 1, PVM_INT);
        expect(pvm_recv(tid, TAG_PID) > 0, "an echo");
    } while (pvm_nrecv(-1, TAG_ROUTE) == 0);
    return tid;
}

static int receive_items(int tid, enum way way)
{
    int *fds;
    if (way == BY_PRECV)
        return pvm_precv(tid, TAG_ITEMS, items, COUNT, PVM_INT, NULL, NULL, NULL);
    if (way == BY_RECV)
        pvm_recv(-1, -1);
    while (way == BY_DESCRIPTOR && pvm_getfds(&fds) > 0 && pvm_nrecv(tid, -1) == 0)
        poll(&(struct pollfd){.fd = fds[0], .events = POLLIN}, 1, -1);
    return pvm_upkint(items, COUNT, 1);
}

int main(int argc, char **argv)
{
    sigset_t sent;
    expect(argc == 3, "the arguments");
    pvm_setopt(PvmRoute, PvmRouteDirect);
    if (pvm_parent() > 0) {
        send_items(pvm_parent(), argv[1]);
        return 0;
    }
    sigemptyset(&sent);
    sigaddset(&sent, SIGUSR1);
    sigprocmask(SIG_BLOCK, &sent, NULL);
    for (enum way way = 0; way < WAYS; way++) {
        const int tid = start_sender(argv);
        int pid = getpid(), number;
        memset(items, 0, sizeof(items));
        pvm_psend(tid, TAG_PID, &pid, 1, PVM_INT);
        sigwait(&sent, &number);
        expect(receive_items(tid, way) == 0, "the long message");
        for (int i = 0; i < COUNT; i++)
            expect(items[i] == i, "an item");
        expect(pvm_recv(tid, TAG_LAST) > 0, "the next message");
    }
    puts("ok");
    return pvm_exit();
}
