/* SPDX-License-Identifier: BSD-3-Clause */
/* The members of test_late_messages.py. `late_messages GROUP BARRIERS COUNT HOST HOST` spawns a
 * bystander and a sender on one host, and a receiver on the other. They pass so many barriers, and
 * it prints their tids. Each then computes until the file GROUP.INSTANCE exists. The sender sends
 * COUNT messages, all meet, and the receiver polls. It prints a line for each member that is done:
 * its instance, the result of the barrier, and the messages that it has found. */
#include <pvm3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { SENDER = 1, RECEIVER, MEMBERS };
enum { TAG_JOINED = 1, TAG_READY, TAG_DATA, TAG_DONE };

static int be_member(char *group, long barriers, long count)
{
    char path[4096];
    const int instance = pvm_joingroup(group);
    if (instance == SENDER) /* so that a stopped daemon holds its messages back */
        pvm_setopt(PvmRoute, PvmDontRoute);
    pvm_psend(pvm_parent(), TAG_JOINED, path, 0, PVM_BYTE);
    for (long i = 0; i < barriers; i++) {
        if (pvm_barrier(group, MEMBERS) != 0)
            return 1;
    }
    const int receiver = pvm_gettid(group, RECEIVER);
    pvm_psend(pvm_parent(), TAG_READY, path, 0, PVM_BYTE);
    snprintf(path, sizeof(path), "%s.%d", group, instance);
    while (access(path, F_OK) != 0)
        usleep(5000);
    for (long i = 0; instance == SENDER && i < count; i++)
        pvm_psend(receiver, TAG_DATA, path, 1, PVM_BYTE);
    int result[3] = {instance, pvm_barrier(group, -1), 0};
    while (pvm_nrecv(-1, TAG_DATA) > 0)
        result[2]++;
    pvm_psend(pvm_parent(), TAG_DONE, result, 3, PVM_INT);
    pvm_recv(pvm_parent(), -1); /* the group stays as it is */
    return 0;
}

static int lead(char **argv)
{
    int tids[MEMBERS], result[3];
    for (int i = 0; i < MEMBERS; i++) {
        if (pvm_spawn(argv[0], argv + 1, PvmTaskHost, argv[4 + (i == RECEIVER)], 1, &tids[i]) != 1)
            return 1;
        pvm_recv(tids[i], TAG_JOINED);
    }
    for (int i = 0; i < MEMBERS; i++) {
        if (pvm_recv(tids[i], TAG_READY) < 0)
            return 1;
    }
    printf("t%x t%x t%x\n", (unsigned)tids[0], (unsigned)tids[1], (unsigned)tids[2]);
    while (fflush(stdout) == 0 && pvm_precv(-1, TAG_DONE, result, 3, PVM_INT, 0, 0, 0) == 0)
        printf("%d %d %d\n", result[0], result[1], result[2]);
    return 0;
}

int main(int argc, char **argv)
{
    if (argc != 6)
        return 2;
    if (pvm_parent() == PvmNoParent)
        return lead(argv);
    return be_member(argv[1], strtol(argv[2], NULL, 10), strtol(argv[3], NULL, 10));
}
