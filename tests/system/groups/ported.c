/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls of pvmcoll.h, under `pvm -np`.
 *
 *   ported right    results and refusals, in a team
 *   ported team     a member is lost between the steps of a team, and replaced
 *   ported open     members of an open group are lost, one before each kind of call */
#include "want.h"

#include <pvmcoll.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mman.h>

enum { TAG = 1, MEMBERS_MAX = 64, LONG_COUNT = 3000, ROOM = 2 * LONG_COUNT * MEMBERS_MAX };

static char world[16] = "world", row[] = "row", pair[] = "pair";
static int size, tids[MEMBERS_MAX];
static long whole[ROOM], part[ROOM];

#define FAILS(call, error, words) (WANT(call, error), WANT(!strstr(pvm_reason(), words), false))

/* The root's data are read-only. */
static void check_broadcast(int count, int root)
{
    const size_t bytes = ((size_t)count + 1) * sizeof(long);
    long *data = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    for (int i = 0; i <= count; i++)
        data[i] = i + me;
    WANT(me == root ? mprotect(data, bytes, PROT_READ) : 0, 0);
    WANT(pvm_broadcast(count ? data : NULL, count, PVM_LONG, TAG, world, root), 0);
    for (int i = 0; i <= count; i++)
        WANT(data[i], i + (i < count ? root : me));
    munmap(data, bytes);
}

/* Only the root passes counts and the whole. It gathers in place. */
static void check_parts(int unit, int root)
{
    int counts[MEMBERS_MAX] = {0}, first = 0, total = 0;
    for (int i = 0; i < size; i++) {
        first = i == me ? total : first;
        total += counts[i] = (i + 1) % 3 * unit;
    }
    const int count = counts[me], *known = me == root ? counts : NULL;
    long *all = me == root ? whole : NULL, *own = me == root ? whole + first : part;
    for (int i = 0; i < count; i++)
        own[i] = first + i + unit + root;
    WANT(pvm_gatherv(all, known, own, count, PVM_LONG, TAG, world, root), 0);
    for (int i = 0; all && i < total; i++)
        WANT(all[i]++, i + unit + root);
    WANT(pvm_scatterv(part, count, all, known, PVM_LONG, TAG, world, root), 0);
    for (int i = 0; i < count; i++)
        WANT(part[i], first + i + unit + root + 1);
}

static void check_calls(void)
{
    for (int root = 0; root < size; root += size / 2 + 1) {
        for (int i = 0; i < 4; i++)
            check_broadcast((const int[]){0, 1, LONG_COUNT, 20 * LONG_COUNT}[i], root);
        for (int i = 0; i < 3; i++)
            check_parts((const int[]){0, 1, LONG_COUNT}[i], root);
    }
}

/* Three rows in falling order, and pairs within them. */
static void check_split(void)
{
    const int rank = (size - 1 - me) / 3, members = rank + me / 3 + 1, first = me + 3 * rank;
    int value = me, one = 1;
    WANT(pvm_split(world, me % 3 - 1, -me, row), rank);
    WANT(pvm_gsize(row), members);
    for (int i = 0; i < members; i++)
        WANT(pvm_gettid(row, i), tids[first - 3 * i]);
    WANT(pvm_reduce(PvmSum, &one, 1, PVM_INT, TAG, row, 0), 0);
    WANT(one, rank == 0 ? members : 1);
    WANT(pvm_barrier(row, members), 0);
    WANT(pvm_broadcast(&value, 1, PVM_INT, TAG, row, 0), 0);
    WANT(value, first);
    FAILS(pvm_split(world, 0, 0, row), PvmDupGroup, "pvm_lvgroup");
    WANT(pvm_split(row, rank / 2, 0, pair), rank % 2);
    WANT(pvm_lvgroup(pair), 0);
    WANT(pvm_lvgroup(row), 0);
}

/* The last member errs, and all get the error. */
static void check_refusals(void)
{
    const int odd = me == size - 1, none[MEMBERS_MAX] = {0};
    FAILS(pvm_broadcast(part, 1, PVM_LONG, TAG, world, odd), PvmMismatch, "root");
    FAILS(pvm_broadcast(part, odd ? ROOM : 1, PVM_LONG, TAG, world, 0), PvmMismatch, "count");
    FAILS(pvm_broadcast(part, 1, PVM_LONG, TAG, world, odd * size), PvmNoInst, "root");
    FAILS(pvm_broadcast(odd ? NULL : part, 1, PVM_LONG, TAG, world, 0), PvmBadParam, "memory");
    FAILS(pvm_gatherv(whole, none, part, odd, PVM_LONG, TAG, world, 0), PvmMismatch, "counts");
    FAILS(pvm_gatherv(whole, none, part, 0, PVM_LONG, TAG, world, odd), PvmMismatch, "root");
    FAILS(pvm_scatterv(part, odd, whole, none, PVM_LONG, TAG, world, 0), PvmMismatch, "counts");
    FAILS(pvm_scatterv(part, 0, whole, NULL, PVM_LONG, TAG, world, 0), PvmBadParam, "counts");
    FAILS(pvm_split(world, 0, 0, odd ? pair : row), PvmMismatch, "same name");
    FAILS(pvm_split(world, 0, 0, odd ? NULL : row), PvmNullGroup, "no name");
    FAILS(pvm_split(world, 0, 0, world), PvmDupGroup, "another name");
    WANT(odd ? pvm_joingroup(row) : 0, 0);
    FAILS(pvm_split(world, 0, 0, row), PvmDupGroup, "open group");
    WANT(odd ? pvm_lvgroup(row) : 0, 0);
}

static void recover_and_go_on(void)
{
    static int has_begun;
    WANT(pvm_keep(world, &has_begun, 1, PVM_INT), 0);
    me = pvm_recover(world, size, tids);
    if (!has_begun++) {
        WANT(pvm_split(world, me % 2, 0, row), me / 2);
        pvm_commit(world);
        if (me == 1)
            (void)raise(SIGKILL);
        WANT(pvm_broadcast(part, 1, PVM_LONG, TAG, world, 0), PvmRevoked);
        WANT(pvm_recover(world, size, tids), me);
    }
    check_split();
    check_calls();
    WANT(pvm_commit(world) > 0, true);
}

static void lose_the_last(void)
{
    WANT(pvm_barrier(world, size), 0);
    if (me == --size)
        (void)raise(SIGKILL);
}

static void lose_members(const int *siblings)
{
    const int none[MEMBERS_MAX] = {0};
    (void)snprintf(world, sizeof(world), "%x", (unsigned)siblings[0]);
    me = pvm_joingroup(world);
    WANT(pvm_barrier(world, size), 0);
    WANT(pvm_allgather(tids, &(int){pvm_mytid()}, 1, PVM_INT, TAG, world), 0);
    lose_the_last();
    FAILS(pvm_broadcast(part, 1, PVM_LONG, TAG, world, 0), PvmNoTask, "was lost");
    lose_the_last();
    WANT(pvm_gatherv(whole, none, part, 0, PVM_LONG, TAG, world, 0), PvmNoTask);
    lose_the_last();
    WANT(pvm_scatterv(part, 0, whole, none, PVM_LONG, TAG, world, 0), PvmNoTask);
    lose_the_last();
    WANT(pvm_split(world, 0, 0, row), PvmNoTask);
    check_split();
    check_parts(1, 0);
}

int main(int argc, char **argv)
{
    int *siblings;
    size = pvm_siblings(&siblings);
    WANT(argc == 2 && size <= MEMBERS_MAX, true);
    pvm_setopt(PvmAutoErr, 0);
    if (strcmp(argv[1], "team") == 0) {
        recover_and_go_on();
    } else if (strcmp(argv[1], "open") == 0) {
        lose_members(siblings);
    } else {
        me = pvm_recover(world, size, tids);
        check_split();
        if (size > 1)
            check_refusals();
        check_calls();
        check_split();
    }
    printf("member %d is well\n", me);
    return pvm_exit();
}
