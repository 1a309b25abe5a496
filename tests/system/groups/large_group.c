/* SPDX-License-Identifier: BSD-3-Clause */
/* A group of more than 64 members reduces in the cases where a part could be lost, overtaken or
 * left waiting. All members run the same cases.
 *
 *   large_group PROGRAM...   starts the other members from these programs in turn */
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { MEMBERS = 70, ROUNDS = 20, ITEMS = 200, LATE_NS = 300000000 };
enum { TAG_FIRST = 1, TAG_SECOND, TAG_NOTE };

static char group[] = "large";
static int instance;

static void want(int is, const char *what, long value)
{
    if (is)
        return;
    printf("failed: %s (%ld)\n", what, value);
    fflush(stdout);
    pvm_halt();
    exit(1);
}

static void meet(void)
{
    want(pvm_barrier(group, MEMBERS) == 0, "a barrier", 0);
}

/* Each member gives |count| times its instance plus |offset|. */
static void sum_at(int root, int tag, int count, int offset)
{
    int items[ITEMS];
    for (int i = 0; i < count; i++)
        items[i] = instance + offset;
    const int status = pvm_reduce(PvmSum, items, count, PVM_INT, tag, group, root);
    want(status == 0, "a reduction", status);
    for (int i = 0; i < count && instance == root; i++)
        want(items[i] == MEMBERS * (MEMBERS - 1) / 2 + MEMBERS * offset, "a sum", offset);
}

static void sum(int offset)
{
    sum_at(0, TAG_FIRST, 1, offset);
}

static void between_barriers(void)
{
    meet();
    for (int i = 0; i < ROUNDS; i++) {
        meet();
        sum(i);
    }
}

static void gathering(void)
{
    int whole[MEMBERS];
    meet();
    want(pvm_gather(whole, &instance, 1, PVM_INT, TAG_FIRST, group, 0) == 0, "a gather", 0);
    for (int i = 0; i < MEMBERS && instance == 0; i++)
        want(whole[i] == i, "a part", i);
}

/* The root must wake for the part that it awaits, since nothing else follows. The parts come one by
 * one, and the first comes last. */
static void a_root_that_sleeps(void)
{
    meet();
    if (instance > 0)
        nanosleep(&(struct timespec){.tv_nsec = LATE_NS / MEMBERS * (MEMBERS - instance)}, NULL);
    sum(1);
    if (instance == 0)
        pvm_initsend(PvmDataDefault);
    want((instance == 0 ? pvm_bcast(group, TAG_NOTE) : pvm_recv(-1, TAG_NOTE)) >= 0, "a note", 0);
}

/* A note after a reduction must not wait until the root reduces too. */
static void notes_behind_parts(void)
{
    meet();
    for (int i = 1; i < MEMBERS && instance == 0; i++)
        want(pvm_recv(-1, TAG_NOTE) > 0, "a note behind a part", i);
    sum(2);
    if (instance > 0)
        want(pvm_psend(pvm_gettid(group, 0), TAG_NOTE, &instance, 1, PVM_INT) == 0, "a note", 0);
}

static void mixed_routes(void)
{
    static const int counts[] = {1, 10, 11, ITEMS, 1, 1};
    for (int i = 0; i < ROUNDS; i++)
        for (size_t n = 0; n < sizeof(counts) / sizeof(counts[0]); n++)
            sum_at(n == 4, TAG_FIRST, counts[n], 10 * i + (int)n);
    meet();
    const int first = instance == 0 ? TAG_SECOND : TAG_FIRST;
    const int second = TAG_FIRST + TAG_SECOND - first;
    sum_at(0, first, 1, first);
    sum_at(0, second, 1, second);
}

/* The members lose patience and close the barrier while their parts wait. */
static void a_barrier_that_closes(void)
{
    meet();
    sum(3);
    meet();
    if (instance > 0)
        sum(4);
    else
        nanosleep(&(struct timespec){.tv_sec = 1, .tv_nsec = LATE_NS}, NULL);
    meet();
    if (instance == 0)
        sum(4);
}

/* A contribution made before a death counts, and nobody waits for a missing one. */
static void the_dead(void)
{
    int tids[MEMBERS], value = 0;
    want(pvm_freezegroup(group, MEMBERS) == MEMBERS, "freezing", 0);
    gathering();
    meet();
    int last = pvm_gettid(group, MEMBERS - 1);
    while (instance == 0 && pvm_pstat(last) == PvmOk)
        continue;
    want(pvm_gather(tids, &last, 1, PVM_INT, TAG_FIRST, group, 0) == 0, "a last gather", 0);
    if (instance == MEMBERS - 1)
        raise(SIGKILL);
    want(instance > 0 || tids[MEMBERS - 1] == last, "the part of a dead member", 0);
    pvm_setopt(PvmAutoErr, 0);
    const int status = pvm_gather(tids, &value, 1, PVM_INT, TAG_FIRST, group, 0);
    want(instance > 0 || status == PvmNoTask, "a member that is dead", status);
}

int main(int argc, char **argv)
{
    instance = pvm_joingroup(group);
    for (int i = 1, tid; i < MEMBERS && argc > 1; i++)
        want(pvm_spawn(argv[1 + i % (argc - 1)], NULL, PvmTaskDefault, "", 1, &tid) == 1,
             "a member starts", i);
    between_barriers();
    gathering();
    a_root_that_sleeps();
    notes_behind_parts();
    mixed_routes();
    a_barrier_that_closes();
    the_dead();
    printf("all is well\n");
    pvm_exit();
    return 0;
}
