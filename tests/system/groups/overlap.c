/* SPDX-License-Identifier: BSD-3-Clause */
/* Drawn collective calls in two overlapping groups, with one tag and a thread for each group:
 *
 *   overlap TASKS SEED CALLS
 *
 * Some calls have a member with a wrong argument, and the data have special numbers. Each result
 * must be that of its own call and group, or the error that is due. After the last call all leave
 * at once, and one member makes it only when the others have left, as far as they can. */
#include "base/check.h"
#include "base/rng.h"

#include <math.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvmall.h> /* after stdio.h, for pvm_catchout() */

enum { TAG = 1, TAG_NEVER, TASKS_MAX = 8, COUNT_MAX = 9000, ROUND_CALLS = 12 };
enum operation { REDUCE, GATHER, SCATTER, ALLREDUCE, OPERATIONS };
enum fault { NONE, ONE_REPEATS, ALL_REFUSE, OTHER_FUNCTION, OTHER_CALL, FUNCTION_FAILS, FAULTS };

typedef void operator_f(int *type, void *x, void *y, int *count, int *info);

struct call {
    enum operation operation;
    enum fault fault;
    operator_f *function;
    int count, root, odd; /* the last two are instances */
    uint64_t salt;
};

struct member {
    char group[32];
    int number; /* of the group */
    int me;
    long step;
    struct rng rng;
    double mine[COUNT_MAX], whole[TASKS_MAX * COUNT_MAX];
};

static int size; /* of each group */
static long seed, calls;

#define WANT(value, wanted) want(member, (value), (wanted), __LINE__)

static void want(const struct member *member, int value, int wanted, int line)
{
    if (value == wanted)
        return;
    printf("failed: member %d of %s, call %ld, line %d has %d, not %d: %s\n", member->me,
           member->group, member->step, line, value, wanted, pvm_reason());
    exit(1);
}

/* ---- data ---- */

/* Sums are exact in any order. */
static double datum(const struct call *call, int instance, int index)
{
    static const double special[] = {NAN, INFINITY, -INFINITY, -0.0, -0.0, 0.0};
    const uint64_t bits = (call->salt + (uint64_t)(index * TASKS_MAX + instance)) *
                              0x9e3779b97f4a7c15U >>
                          40;
    return bits % 32 < ARRAY_LEN(special) ? special[bits % 32] : (double)bits;
}

static bool is_same(double a, double b)
{
    return isnan(a) ? isnan(b) : a == b && !signbit(a) == !signbit(b);
}

/* A NaN never hides another value. Either zero is the greater. */
static bool is_reduced(const struct call *call, int index, double got)
{
    double wanted = datum(call, 0, index);
    bool has_nan = isnan(wanted);
    for (int i = 1; i < size; i++) {
        const double next = datum(call, i, index);
        has_nan |= isnan(next);
        if (call->function == PvmSum)
            wanted += next;
        else if (isnan(wanted) || (call->function == PvmMax ? next > wanted : next < wanted))
            wanted = next;
    }
    return is_same(got, wanted) ||
           (call->function != PvmSum && (got == wanted || (has_nan && isnan(got))));
}

/* ---- one call ---- */

static void refuse_to_combine(int *type, void *x, void *y, int *count, int *info)
{
    (void)type, (void)x, (void)y, (void)count;
    *info = PvmOutOfRes;
}

static struct call draw(struct rng *rng, bool may_fail)
{
    static operator_f *const functions[] = {PvmSum, PvmSum, PvmMax, PvmMin};
    static const int counts[] = {1, 1, 1, 5, 5, 64, 65, 300, 2500, COUNT_MAX};
    struct call call = {.operation = (enum operation)rng_below(rng, OPERATIONS)};
    const uint64_t fault = rng_below(rng, UINT64_C(3) * FAULTS);
    call.function = functions[rng_below(rng, ARRAY_LEN(functions))];
    call.count = counts[rng_below(rng, ARRAY_LEN(counts))];
    call.root = (int)rng_below(rng, (uint64_t)size);
    call.odd = (int)rng_below(rng, (uint64_t)size);
    call.salt = rng_next(rng);
    if (may_fail && fault < FAULTS && call.operation != ALLREDUCE)
        call.fault = (enum fault)fault;
    if (call.fault > ALL_REFUSE)
        call.operation = REDUCE;
    return call;
}

/* The error that a member must get if it has a result, and else may get. */
static int error_of(const struct call *call)
{
    static const int errors[FAULTS] = {0, 0, PvmBadParam, PvmMismatch, PvmMismatch, PvmOutOfRes};
    return errors[call->fault];
}

static int perform(struct member *member, const struct call *call)
{
    const enum fault fault = member->me == call->odd || call->fault == ALL_REFUSE ||
                                     call->fault == FUNCTION_FAILS
                                 ? call->fault
                                 : NONE;
    const int count = fault == ALL_REFUSE ? 0 : call->count;
    operator_f *function = fault == OTHER_FUNCTION   ? PvmProduct
                           : fault == FUNCTION_FAILS ? refuse_to_combine
                                                     : call->function;
    double *mine = member->mine, *whole = member->whole;
    switch (fault == OTHER_CALL ? GATHER : call->operation) {
    case REDUCE:
        return pvm_reduce(function, mine, count, PVM_DOUBLE, TAG, member->group, call->root);
    case GATHER:
        return pvm_gather(whole, mine, count, PVM_DOUBLE, TAG, member->group, call->root);
    case SCATTER:
        return pvm_scatter(mine, whole, count, PVM_DOUBLE, TAG, member->group, call->root);
    default:
        return pvm_allreduce(function, mine, count, PVM_DOUBLE, TAG, member->group);
    }
}

static void check(struct member *member, const struct call *call)
{
    const int me = member->me, count = call->count;
    const enum operation operation = call->operation;
    const bool is_root = me == call->root;
    for (int i = 0; i < count; i++)
        member->mine[i] = operation == SCATTER ? -1 : datum(call, me, i);
    for (int i = 0; is_root && operation != REDUCE && i < size * count; i++)
        member->whole[i] = operation == SCATTER ? datum(call, i / count, i % count) : -1;
    if (call->fault == ONE_REPEATS && me == call->odd) {
        struct call refused = *call;
        refused.count = 0;
        WANT(perform(member, &refused), PvmBadParam);
    }
    const int status = perform(member, call);
    const bool has_result = is_root || operation >= SCATTER;
    if (has_result || status < 0)
        WANT(status, error_of(call));
    for (int i = 0; has_result && status == 0 && operation != GATHER && i < count; i++)
        WANT(operation == SCATTER ? is_same(member->mine[i], datum(call, me, i))
                                  : is_reduced(call, i, member->mine[i]),
             true);
    for (int i = 0; is_root && status == 0 && operation == GATHER && i < size * count; i++)
        WANT(is_same(member->whole[i], datum(call, i / count, i % count)), true);
}

/* ---- rounds ---- */

/* It does not ask for the size, which would tell the library that the result may be small. */
static void await_leave(struct member *member, int instance)
{
    while (pvm_gettid(member->group, instance) > 0)
        pvm_trecv(-1, TAG_NEVER, &(struct timeval){.tv_usec = 1000});
}

/* A sum that rounds differently in each order has the bits of that by instance. */
static void check_order(struct member *member)
{
    WANT(pvm_fixorder(member->group), 0);
    for (int i = 0; i < COUNT_MAX; i++)
        member->mine[i] = 1.0 / (3 + i + 7 * member->me);
    WANT(pvm_reduce(PvmSum, member->mine, COUNT_MAX, PVM_DOUBLE, TAG, member->group, 0), 0);
    for (int i = 0; member->me == 0 && i < COUNT_MAX; i++) {
        volatile double sum = 0, part;
        for (int instance = 0; instance < size; instance++) {
            part = 1.0 / (3 + i + 7 * instance);
            sum += part;
        }
        WANT(member->mine[i] == sum, true);
    }
}

/* The odd member is the slow one. */
static void call_and_leave(struct member *member, bool is_frozen)
{
    struct call call = draw(&member->rng, false);
    call.operation = (enum operation)(call.salt % ALLREDUCE);
    const bool is_scatter = call.operation == SCATTER;
    for (int i = 0; !is_frozen && member->me == call.odd && i < size; i++) {
        /* One that sees a gap in a gather waits for the root, but the first of them does not. */
        const bool can_leave = is_scatter ? call.odd != call.root
                                          : i != call.root && (call.operation == REDUCE ||
                                                               (i == 0 && call.odd != 0));
        if (i != call.odd && can_leave)
            await_leave(member, i);
    }
    if (!is_frozen && call.operation == GATHER && member->me != 0 && call.root != 0 &&
        call.odd != 0)
        await_leave(member, 0);
    check(member, &call);
    WANT(pvm_lvgroup(member->group), 0);
}

/* True if a part of a reduction in the frozen group passes another member on its way to |root|. */
static bool has_relay(struct member *member, int root)
{
    int hosts[TASKS_MAX];
    for (int i = 0; i < size; i++)
        hosts[i] = pvm_tidtohost(pvm_gettid(member->group, i));
    for (int i = 0; i < size * size; i++)
        if (i / size != i % size && hosts[i / size] == hosts[i % size] &&
            hosts[i / size] != hosts[root])
            return true;
    return false;
}

static void *play(void *argument)
{
    struct member *member = argument;
    rng_seed(&member->rng, (uint64_t)(2 * seed + member->number));
    for (int round = 0; member->step < calls; round++) {
        const bool is_frozen = round % 3 == 2;
        snprintf(member->group, sizeof(member->group), "%c%ld.%d", 'a' + member->number, seed,
                 round);
        member->me = pvm_joingroup(member->group);
        WANT(pvm_barrier(member->group, size), 0);
        WANT(is_frozen ? pvm_freezegroup(member->group, size) : size, size);
        for (int i = 0; i < ROUND_CALLS; i++, member->step++) {
            struct call call = draw(&member->rng, true);
            /* A gather does not go that way, so nobody would notice it: see pvm_group(7). */
            if (call.fault == OTHER_CALL && is_frozen && has_relay(member, call.root))
                call.fault = OTHER_FUNCTION;
            check(member, &call);
        }
        if (round % 2 == 0)
            check_order(member);
        call_and_leave(member, is_frozen);
    }
    return NULL;
}

/* The first task is only in the first group, the last only in the second. */
int main(int argc, char **argv)
{
    static struct member members[2] = {{.number = 0}, {.number = 1}};
    struct member *member = members;
    pthread_t thread;
    WANT(argc, 4);
    const int tasks = (int)strtol(argv[1], NULL, 10);
    size = tasks - 1;
    seed = strtol(argv[2], NULL, 10);
    calls = strtol(argv[3], NULL, 10);
    pvm_setopt(PvmAutoErr, 0);
    const int index = pvm_joingroup("overlap");
    if (index == 0) {
        pvm_catchout(stdout);
        WANT(pvm_spawn("overlap", argv + 1, PvmTaskDefault, "", size, NULL), size);
    }
    WANT(pvm_barrier("overlap", tasks), 0);
    WANT(pvm_lvgroup("overlap"), 0);
    WANT(index > 0 ? pthread_create(&thread, NULL, play, &members[1]) : 0, 0);
    if (index < size)
        play(&members[0]);
    WANT(index > 0 ? pthread_join(thread, NULL) : 0, 0);
    printf("task %d is well\n", index);
    return pvm_exit();
}
