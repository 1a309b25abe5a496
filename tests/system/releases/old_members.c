/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of pvmall.h in a group of two builds. With IS_OLD this file fits cb905f9f.
 *
 *   old_members PROGRAM...    spawns each as a further member; one of all must be of each build */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include <pvmall.h> /* after stdio.h, for pvm_catchout() */

enum { TAG = 1, LONG_COUNT = 40000, MEMBERS_MAX = 32 };

static char group[16];

#define WANT(value, wanted) want((long)(value), (long)(wanted), __LINE__)

static void want(long value, long wanted, int line)
{
    if (value == wanted)
        return;
    printf("failed: line %d has %ld, not %ld: %s\n", line, value, wanted, pvm_reason());
    exit(1);
}

static void add(int *type, void *x, void *y, int *count, int *info)
{
    PvmSum(type, x, y, count, info);
}

static void work(int me, int members)
{
    static double items[LONG_COUNT];
    int all[MEMBERS_MAX];
    for (int round = 0; round < 4; round++) {
        const int count = round % 2 ? LONG_COUNT : 1;
        for (int i = 0; i < count; i++)
            items[i] = me;
        WANT(pvm_allreduce(round < 2 ? PvmSum : add, items, count, PVM_DOUBLE, TAG, group), 0);
        WANT(items[count - 1], members * (members - 1) / 2);
    }
    WANT(pvm_allgather(all, &me, 1, PVM_INT, TAG, group), 0);
    WANT(pvm_alltoall(all, all, 1, PVM_INT, TAG, group), 0);
    WANT(all[members - 1], me);
}

/* An old member can only make the nearest call that it has. */
static void try_new_calls(int me)
{
    static int all[MEMBERS_MAX];
    double sum = me;
#ifdef IS_OLD
    WANT(pvm_allgather(all, &me, 1, PVM_INT, TAG, group), PvmMismatch);
#else
    static int counts[MEMBERS_MAX];
    WANT(pvm_allgatherv(all, counts, &me, 0, PVM_INT, TAG, group), PvmMismatch);
    WANT(pvm_fixorder(group), 0);
#endif
    WANT(pvm_allreduce(PvmSum, &sum, 1, PVM_DOUBLE, TAG, group), PvmMismatch);
}

int main(int argc, char **argv)
{
    snprintf(group, sizeof(group), "%x", (unsigned)(argc > 1 ? pvm_mytid() : pvm_parent()));
    const int me = pvm_joingroup(group);
    int members = argc;
    pvm_setopt(PvmAutoErr, 0);
    if (me == 0)
        pvm_catchout(stdout);
    for (int i = 1; i < argc; i++) {
        int tid;
        WANT(pvm_spawn(argv[i], NULL, PvmTaskDefault, "", 1, &tid), 1);
        WANT(pvm_psend(tid, TAG, &members, 1, PVM_INT), 0);
    }
    if (me > 0)
        WANT(pvm_precv(pvm_parent(), TAG, &members, 1, PVM_INT, NULL, NULL, NULL), 0);
    WANT(pvm_barrier(group, members), 0);
    work(me, members);
    WANT(pvm_barrier(group, members), 0);
    if (me == --members)
        raise(SIGKILL);
    int one = 1;
    WANT(pvm_allreduce(PvmSum, &one, 1, PVM_INT, TAG, group), PvmNoTask);
    work(me, members);
    try_new_calls(me);
    WANT(pvm_barrier(group, members), 0); /* a slow old member takes an exit for a new group */
    printf("member %d is well\n", me);
    return pvm_exit();
}
