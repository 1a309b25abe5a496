/* SPDX-License-Identifier: BSD-3-Clause */
/* Collective operations of an open group whose members go: each result is exact or an error, and a
 * root that was told goes on with the others. With an argument it also deletes a member's host. */
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { MEMBERS = 4, LAST = MEMBERS - 1, MANY = 300000 };
enum { TAG_ORDER = 1, TAG_DONE, TAG_PART, TAG_NOTICE };
enum order { REDUCE, REDUCE_MANY, GATHER, SCATTER, BARRIER, BARRIER_ANY, FREEZE, LEAVE, EXIT, DIE };

static char group[] = "roll";
static int tids[MEMBERS]; /* by instance; 0 = gone */
static int results[MANY];

#define WANT(value, wanted) want((value), (wanted), __LINE__)

static void want(int value, int wanted, int line)
{
    if (value == wanted)
        return;
    printf("failed: line %d has %d, not %d\n", line, value, wanted);
    exit(1);
}

/* Each member gives the bit of its instance. */
static int perform(enum order order, int instance)
{
    int mine = 1 << instance, whole[MEMBERS] = {1, 2, 4, 8};
    memset(results, 0, sizeof(results));
    switch (order) {
    case REDUCE:
    case REDUCE_MANY:
        results[0] = mine;
        return pvm_reduce(PvmSum, results, order == REDUCE ? 1 : MANY, PVM_INT, TAG_PART, group, 0);
    case GATHER:
        return pvm_gather(results, &mine, 1, PVM_INT, TAG_PART, group, 0);
    case SCATTER: {
        const int status = pvm_scatter(results, whole, 1, PVM_INT, TAG_PART, group, 0);
        return status == 0 && results[0] != mine ? PvmBadMsg : status;
    }
    case BARRIER:
    case BARRIER_ANY:
        return pvm_barrier(group, order == BARRIER ? pvm_gsize(group) : -1);
    case FREEZE:
        return pvm_freezegroup(group, MEMBERS);
    case LEAVE:
        return pvm_lvgroup(group);
    case EXIT:
        exit(pvm_exit());
    default:
        return raise(SIGKILL);
    }
}

static int serve(void)
{
    const int instance = pvm_joingroup(group);
    int status = instance, order;
    while (pvm_psend(pvm_parent(), TAG_DONE, &status, 1, PVM_INT) == 0 &&
           pvm_precv(pvm_parent(), TAG_ORDER, &order, 1, PVM_INT, NULL, NULL, NULL) == 0)
        status = perform((enum order)order, instance);
    return 0;
}

static void tell(int instance, int order)
{
    WANT(pvm_psend(tids[instance], TAG_ORDER, &order, 1, PVM_INT), 0);
}

static int hear(int instance)
{
    int status;
    WANT(pvm_precv(tids[instance], TAG_DONE, &status, 1, PVM_INT, NULL, NULL, NULL), 0);
    return status;
}

static void fill(void)
{
    for (int i = 1; i < MEMBERS; i++) {
        if (tids[i])
            continue;
        WANT(pvm_spawn("roll", NULL, PvmTaskDefault, "", 1, &tids[i]), 1);
        WANT(hear(i), i);
    }
}

/* Waits without learning who has gone. */
static void await_gone(int instance)
{
    int size = 0;
    tids[instance] = 0;
    for (int i = 0; i < MEMBERS; i++)
        size += tids[i] != 0;
    while (pvm_gsize(group) != size)
        continue;
    WANT(pvm_joingroup("later"), 0); /* so all hosts know */
    WANT(pvm_lvgroup("later"), 0);
}

static void lose(int instance)
{
    tell(instance, DIE);
    await_gone(instance);
}

static void tell_all(enum order order)
{
    for (int i = 1; i < MEMBERS; i++) {
        if (tids[i])
            tell(i, (int)order);
    }
}

static void hear_all(int theirs)
{
    for (int i = 1; i < MEMBERS; i++) {
        if (tids[i])
            WANT(hear(i), theirs);
    }
}

/* Returns the root's status. The others must have |theirs|. */
static int all(enum order order, int theirs)
{
    tell_all(order);
    const int status = perform(order, 0);
    hear_all(theirs);
    return status;
}

static int reason_has(const char *text)
{
    return strstr(pvm_reason(), text) != NULL;
}

static int reason_names(int tid)
{
    char name[16];
    snprintf(name, sizeof(name), "t%x of group", (unsigned)tid);
    return reason_has(name);
}

/* The root reduces |count| items and must fail with |error|, printed once under the call's name. */
static void fail_aloud(int count, int error)
{
    char printed[1024] = "";
    int ends[2];
    const int kept = dup(STDERR_FILENO);
    WANT(pipe(ends), 0);
    dup2(ends[1], STDERR_FILENO);
    pvm_setopt(PvmAutoErr, 1);
    results[0] = 1;
    const int status = pvm_reduce(PvmSum, results, count, PVM_INT, TAG_PART, group, 0);
    pvm_setopt(PvmAutoErr, 0);
    dup2(kept, STDERR_FILENO);
    close(kept);
    close(ends[1]);
    WANT(read(ends[0], printed, sizeof(printed) - 1) > 0, 1);
    close(ends[0]);
    WANT(status, error);
    WANT(results[0], 1);
    const char *line = strstr(printed, "]: "); /* the warning of a longer part has no colon there */
    WANT(line && line == strstr(printed, "]: pvm_reduce()") && !strstr(line, "libpvm ["), 1);
}

static int sum(void)
{
    const int status = all(REDUCE, 0);
    return status < 0 ? status : results[0];
}

static void a_loss_is_an_error_once(void)
{
    for (enum order order = REDUCE; order <= SCATTER; order++) {
        fill();
        WANT(all(BARRIER, 0), 0);
        WANT(sum(), 15);
        lose(LAST);
        WANT(all(order, 0), PvmNoTask);
        WANT(reason_has("was lost") && reason_has("all survivors must repeat"), 1);
        WANT(results[0], 1);
        WANT(all(order, 0), 0);
        WANT(sum(), 7);
    }
}

static void a_gap_leaves_no_part_behind(void)
{
    for (enum order order = GATHER; order <= SCATTER; order++) {
        fill();
        lose(1);
        WANT(all(order, PvmNoInst), PvmNoTask);
        WANT(all(order, PvmNoInst), PvmNoInst);
        WANT(reason_has("number 1 of group \"roll\" is free because a member was lost"), 1);
        fill();
        WANT(all(order, 0), 0);
        WANT(sum(), 15);
    }
}

/* The root judges the gap before the loss, and the slow member after it. */
static void a_gap_is_judged_alike(void)
{
    for (enum order order = GATHER; order <= SCATTER; order++) {
        tell(1, EXIT);
        await_gone(1);
        WANT(perform(order, 0), PvmNoInst);
        WANT(reason_has("number 1 of group \"roll\" is free because a member has gone"), 1);
        lose(LAST);
        tell(2, (int)order);
        WANT(hear(2), PvmNoInst);
        fill();
        WANT(all(order, 0), 0);
        WANT(sum(), 15);
    }
}

static void a_replacement_is_no_error(void)
{
    lose(2);
    fill();
    WANT(sum(), 15);
}

static void ways_to_be_told(void)
{
    const int ways = 5;
    for (int way = 0; way < ways; way++) {
        fill();
        int victim = tids[2];
        if (way == 0)
            WANT(pvm_kill(victim), 0);
        else
            tell(2, DIE);
        tids[2] = 0;
        if (way == 1) {
            pvm_notify(PvmTaskExit, TAG_NOTICE, 1, &victim);
            WANT(pvm_recv(-1, TAG_NOTICE) > 0, 1);
        }
        if (way == 2)
            WANT(pvm_recv(victim, TAG_DONE), PvmNoTask);
        while (way == 3 && pvm_pstat(victim) == 0)
            continue;
        if (way == 4) {
            await_gone(2);
            WANT(all(BARRIER, 0), 0);
        }
        WANT(sum(), 11);
        await_gone(2);
    }
}

static void ways_that_tell_nothing(void)
{
    fill();
    lose(2);
    WANT(all(BARRIER_ANY, 0), 0);
    WANT(sum(), PvmNoTask);
    fill();
    pvm_notify(PvmTaskExit, TAG_NOTICE, 1, &tids[2]);
    lose(2);
    WANT(sum(), PvmNoTask); /* the notice is still unread */
    WANT(pvm_recv(-1, TAG_NOTICE) > 0, 1);
    fill();
    pvm_notify(PvmTaskExit, TAG_NOTICE, 1, &tids[2]);
    pvm_notify(PvmTaskExit | PvmNotifyCancel, TAG_NOTICE, 1, &tids[2]);
    WANT(pvm_recv(-1, TAG_NOTICE) > 0, 1);
    lose(2);
    WANT(sum(), PvmNoTask);
}

static void a_part_counts_when_its_giver_has_gone(void)
{
    for (enum order way = LEAVE; way <= DIE; way++) {
        fill();
        tell(1, REDUCE_MANY);
        tell(1, REDUCE);
        tell(1, (int)way);
        await_gone(1);
        WANT(all(REDUCE_MANY, 0), 0);
        WANT(results[0], 15);
        WANT(sum(), 15);
        WANT(sum(), way == DIE ? PvmNoTask : 13);
    }
    fill();
    tell(LAST, GATHER);
    tell(LAST, EXIT);
    await_gone(LAST);
    WANT(all(GATHER, 0), PvmNoTask);
    WANT(results[LAST], 0); /* the root may have asked pvm_gsize() how much memory it needs */
    WANT(all(GATHER, 0), 0);
}

static void a_short_part_is_named(void)
{
    const int counts[] = {2, MANY};
    for (int i = 0; i < 2; i++) {
        tell(1, REDUCE_MANY);
        tell(2, REDUCE);
        tell(LAST, REDUCE_MANY);
        fail_aloud(counts[i], PvmNoData);
        hear_all(0);
        WANT(reason_names(tids[2]) && reason_has("same type and count"), 1);
    }
    WANT(sum(), 15);
}

/* The group is of no use afterwards. */
static void a_frozen_group_names_its_loss(void)
{
    fill();
    WANT(all(FREEZE, MEMBERS), MEMBERS);
    const int victim = tids[LAST];
    tell(LAST, DIE);
    tids[LAST] = 0;
    tell_all(REDUCE);
    fail_aloud(1, PvmNoTask);
    WANT(reason_names(victim) && reason_has("frozen"), 1);
    for (int i = 1; i < LAST; i++)
        hear(i); /* one may be the victim's parent in the tree */
    tell_all(GATHER);
    results[1] = 1;
    WANT(pvm_gather(results, &results[1], 1, PVM_INT, TAG_PART, group, 0), PvmNoTask);
    WANT(results[1], 1);
    WANT(reason_names(victim), 1);
    hear_all(0);
}

static void a_host_goes(void)
{
    struct pvmhostinfo *hosts;
    int count, info;
    lose(2);
    fill();
    lose(LAST);
    WANT(pvm_config(&count, NULL, &hosts), 0);
    char *name = hosts[count - 1].hi_name;
    while (pvm_tidtohost(tids[1]) == hosts[count - 1].hi_tid ||
           pvm_tidtohost(tids[2]) == hosts[count - 1].hi_tid)
        name = hosts[--count - 1].hi_name;
    WANT(pvm_spawn("roll", NULL, PvmTaskHost, name, 1, &tids[LAST]), 1);
    WANT(hear(LAST), LAST);
    WANT(sum(), 15);
    WANT(pvm_delhosts(&name, 1, &info), 1);
    await_gone(LAST);
    const int status = sum();
    WANT(status == PvmHostFail || status == PvmNoTask, 1);
    WANT(sum(), 7);
}

int main(int argc, char **argv)
{
    (void)argv;
    pvm_setopt(PvmAutoErr, 0);
    if (pvm_parent() > 0)
        return serve();
    tids[0] = pvm_mytid();
    WANT(pvm_joingroup(group), 0);
    a_loss_is_an_error_once();
    a_gap_leaves_no_part_behind();
    a_gap_is_judged_alike();
    a_replacement_is_no_error();
    ways_to_be_told();
    ways_that_tell_nothing();
    a_part_counts_when_its_giver_has_gone();
    fill();
    a_short_part_is_named();
    if (argc > 1)
        a_host_goes();
    a_frozen_group_names_its_loss();
    printf("all is well\n");
    pvm_exit();
    return 0;
}
