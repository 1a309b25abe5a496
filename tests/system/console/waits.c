/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A task that waits, or does not, as its first argument says; see test_diagnosis.py.
 *
 *   anybody   for any message          pair   for a task that waits for it in turn
 *   mailbox   for a mailbox            spin   for nothing: it computes
 *   abort     ends by SIGABRT          enrol  prints "ready" when it is a task
 *   meet N    passes N barriers of two tasks, then for any message
 *   unread    for tag 1, while messages with other tags lie there
 */
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void pair(const char *self)
{
    char word[] = "peer";
    char *arguments[] = {word, NULL};
    int tid;
    if (pvm_spawn((char *)self, arguments, PvmTaskDefault, "", 1, &tid) == 1)
        pvm_recv(tid, 7);
}

static void meet(int barriers)
{
    char group[] = "crowd";
    pvm_joingroup(group);
    while (barriers-- > 0)
        pvm_barrier(group, 2);
    pvm_recv(-1, -1);
}

static void unread(void)
{
    static const int tags[] = {2, 3, 2, 2, 4, 5, 6, 7, 2};
    for (size_t i = 0; i < sizeof(tags) / sizeof(*tags); i++) {
        pvm_initsend(PvmDataDefault);
        pvm_send(pvm_mytid(), tags[i]);
    }
    pvm_recv(-1, 1);
}

int main(int argc, char **argv)
{
    const char *how = argc > 1 ? argv[1] : "anybody";
    if (pvm_mytid() < 0)
        return 1;
    signal(SIGABRT, SIG_DFL); /* a sanitizer has its own handler */
    printf("ready\n");
    fflush(stdout);
    if (strcmp(how, "pair") == 0)
        pair(argv[0]);
    else if (strcmp(how, "peer") == 0)
        pvm_recv(pvm_parent(), 8);
    else if (strcmp(how, "mailbox") == 0)
        pvm_recvinfo("letters", 0, PvmMboxWaitForInfo);
    else if (strcmp(how, "meet") == 0 && argc > 2)
        meet(atoi(argv[2]));
    else if (strcmp(how, "unread") == 0)
        unread();
    else if (strcmp(how, "abort") == 0)
        abort();
    else if (strcmp(how, "anybody") == 0)
        pvm_recv(-1, -1);
    while (strcmp(how, "spin") == 0)
        ;
    return 0;
}
