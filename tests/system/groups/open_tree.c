/* SPDX-License-Identifier: BSD-3-Clause */
/* pvm_reduce() in an open group on several hosts. The first task spawns the others.
 *
 *   open_tree MEMBERS tree | flat    the bits are those of a frozen group, or of an ordered one
 *   open_tree MEMBERS leave          each member calls when those with higher tids have left
 *   open_tree MEMBERS lose           a giver is lost, and then a collector that has got parts
 *   open_tree MEMBERS differ         the root has the other setting
 *   open_tree MEMBERS much           the tree would save more than a gigabyte */
#include "want.h"

#include <pvmall.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>

enum { TAG = 1, TAG_GO, MEMBERS_MAX = 64, COUNT = 200, MUCH = 1 << 20 };

static char group[16];
static int members, tids[MEMBERS_MAX];

static void sum_fractions(double *sums, int root)
{
    for (int i = 0; i < COUNT; i++)
        sums[i] = 1.0 / (3 + i + 7 * me);
    WANT(pvm_reduce(PvmSum, sums, COUNT, PVM_DOUBLE, TAG, group, root), 0);
}

static bool are_equal(const double *a, const double *b)
{
    bool are = true;
    for (int i = 0; i < COUNT; i++)
        are &= a[i] == b[i];
    return are;
}

static void compare_bits(bool has_tree)
{
    static double open[COUNT], frozen[COUNT], ordered[COUNT];
    const int root = members / 2;
    sum_fractions(open, root);
    WANT(pvm_freezegroup(group, members), members);
    sum_fractions(frozen, root);
    WANT(pvm_fixorder(group), 0);
    sum_fractions(ordered, root);
    WANT(are_equal(open, ordered), me != root || !has_tree);
    WANT(me != root || are_equal(open, frozen) == has_tree, true);
}

/* The root gets |wanted|: the number of parts, or an error. */
static void count_off(int wanted)
{
    static int step;
    int sum = ++step;
    const int status = pvm_reduce(PvmSum, &sum, 1, PVM_INT, TAG, group, 0);
    WANT(me == 0 || wanted > 0 ? status : wanted, wanted > 0 ? 0 : wanted);
    WANT(sum, me == 0 && wanted > 0 ? wanted * step : step);
}

static void await_departure(int tid)
{
    while (pvm_getinst(group, tid) >= 0)
        pvm_trecv(-1, TAG, &(struct timeval){.tv_usec = 5000});
}

static int compare_tids(const void *a, const void *b)
{
    return *(const int *)a - *(const int *)b;
}

static void leave_in_turn(void)
{
    for (int i = 0; i < members; i++) {
        if (tids[i] > pvm_mytid())
            await_departure(tids[i]);
    }
    count_off(members);
    count_off(members);
    if (me % 2)
        WANT(pvm_lvgroup(group), 0);
}

/* The last host needs four members. Its second calls only when it knows of the collector's loss. */
static void lose_members(void)
{
    const int self = pvm_mytid();
    int collector = members - 1;
    while (pvm_tidtohost(tids[collector - 1]) == pvm_tidtohost(tids[collector]))
        collector--;
    WANT(members - collector >= 4, true);
    if (self == tids[--members])
        (void)raise(SIGKILL);
    count_off(PvmNoTask);
    await_departure(tids[members]);
    count_off(members);
    if (self == tids[collector] && pvm_recv(-1, TAG_GO) > 0)
        (void)raise(SIGKILL);
    if (self == tids[collector + 1])
        await_departure(tids[collector]);
    count_off(PvmNoTask);
    count_off(PvmNoTask);
    if (self == tids[collector + 2])
        WANT(pvm_psend(tids[collector], TAG_GO, &me, 1, PVM_INT), 0);
    await_departure(tids[collector]);
    count_off(--members);
    (void)pvm_reduce(PvmSum, &(int){0}, 1, PVM_INT, TAG, group,
                     pvm_getinst(group, tids[collector + 1]));
    count_off(members);
    WANT(pvm_barrier(group, members), 0);
}

static void sum_much(void)
{
    static char bytes[MUCH];
    int hosts;
    WANT(pvm_config(&hosts, NULL, NULL), 0);
    for (int spared = 0; spared < 1100; spared += (hosts - 1) * ((members - 1) / hosts - 1)) {
        WANT(pvm_reduce(PvmMax, bytes, MUCH, PVM_BYTE, TAG, group, 0), 0);
        WANT(pvm_barrier(group, members), 0);
    }
}

static void differ(void)
{
    if (me == 0)
        setenv("PVM_REDUCE", getenv("PVM_REDUCE") ? "flat" : "tree", 1);
    count_off(PvmMismatch);
    WANT(me > 0 || strstr(pvm_reason(), "PVM_REDUCE"), true);
    WANT(pvm_barrier(group, members), 0);
}

int main(int argc, char **argv)
{
    const int parent = pvm_parent();
    WANT(argc, 3);
    members = (int)strtol(argv[1], NULL, 10);
    pvm_setopt(PvmAutoErr, 0);
    (void)snprintf(group, sizeof(group), "%x", (unsigned)(parent < 0 ? pvm_mytid() : parent));
    me = pvm_joingroup(group);
    if (parent < 0) {
        pvm_catchout(stdout);
        WANT(pvm_spawn("open_tree", argv + 1, PvmTaskDefault, "", members - 1, NULL), members - 1);
    }
    WANT(pvm_barrier(group, members), 0);
    for (int i = 0; i < members; i++)
        tids[i] = pvm_gettid(group, i);
    qsort(tids, (size_t)members, sizeof(*tids), compare_tids);
    WANT(pvm_barrier(group, members), 0);
    if (strcmp(argv[2], "leave") == 0)
        leave_in_turn();
    else if (strcmp(argv[2], "lose") == 0)
        lose_members();
    else if (strcmp(argv[2], "differ") == 0)
        differ();
    else if (strcmp(argv[2], "much") == 0)
        sum_much();
    else
        compare_bits(strcmp(argv[2], "tree") == 0);
    printf("member %d is well\n", me);
    return pvm_exit();
}
