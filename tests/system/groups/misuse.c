/* SPDX-License-Identifier: BSD-3-Clause */
/* Collective calls whose members do not do the same: misuse STORY MEMBERS open|frozen
 *
 * The first task spawns the others, and all run the same code. Each that ends well says so. */
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pvmall.h> /* after stdio.h, for pvm_catchout() */

enum { TAG = 1, TAG_GO, MEMBERS_MAX = 40, ITEMS_MAX = 33000, PART_MAX = 400 };

static char group[] = "odd";
static int members, me, tids[MEMBERS_MAX];

#define WANT(value, wanted) want((long)(value), (long)(wanted), __LINE__)
#define WANT_REASON(words) WANT(strstr(pvm_reason(), words) != NULL, true)

static void want(long value, long wanted, int line)
{
    if (value == wanted)
        return;
    printf("failed: member %d, line %d has %ld, not %ld: %s\n", me, line, value, wanted,
           pvm_reason());
    exit(1);
}

static void want_blame(int instance)
{
    char name[16];
    snprintf(name, sizeof(name), "t%x of ", (unsigned)tids[instance]);
    WANT_REASON(name);
}

/* ---- members that go ---- */

static void await_sleep_of(int tid, const char *words)
{
    char *report = NULL;
    do
        WANT(pvm_inquire("wait", tid, 0, &report) >= 0, true);
    while (!strstr(report, words));
}

/* Member 1 leaves before the first call, and lives until all others have their error. */
static void leave(bool is_late)
{
    int one = 1;
    if (me == 1) {
        if (is_late)
            await_sleep_of(tids[0], "\"odd\"");
        WANT(pvm_lvgroup(group), 0);
        for (int i = 0; !is_late && i < members; i++)
            WANT(i == me ? 0 : pvm_psend(tids[i], TAG_GO, &one, 1, PVM_INT), 0);
        for (int i = 1; i < members; i++)
            WANT(pvm_recv(-1, TAG_GO) > 0, true);
        return;
    }
    WANT(is_late || pvm_recv(tids[1], TAG_GO) > 0, true);
    for (int i = 0; i < 2; i++) {
        WANT(pvm_allreduce(PvmSum, &one, 1, PVM_INT, TAG, group), PvmNoTask);
        want_blame(1);
    }
    WANT(pvm_psend(tids[1], TAG_GO, &one, 1, PVM_INT), 0);
    WANT(pvm_recv(tids[1], TAG_GO), PvmNoTask); /* so that it is the only one that has gone */
}

static void leave_early(void)
{
    leave(false);
}

static void leave_late(void)
{
    leave(true);
}

/* In an open group the others go on without member 1, which has made no such call. */
static void sum_the_others(void)
{
    for (int i = 0; i < 2; i++) {
        int one = 1;
        WANT(pvm_allreduce(PvmSum, &one, 1, PVM_INT, TAG, group), 0);
        WANT(one, members - 1);
    }
}

static void leave_by_exit(void)
{
    if (me == 1)
        await_sleep_of(tids[0], "\"odd\"");
    else
        sum_the_others();
}

static void leave_as_giver(void)
{
    if (me == 1)
        WANT(pvm_reduce(PvmSum, &me, 1, PVM_INT, TAG, group, 0), 0);
    else
        sum_the_others();
}

static void leave_in_order(void)
{
    leave_as_giver();
    WANT(me == 1 ? pvm_lvgroup(group) : 0, 0);
}

/* Member 1 gives its part with another tag and ends, before or after the root has called. */
static void leave_other_tag(bool is_late)
{
    int one = 1;
    if (me == 0 && !is_late)
        WANT(pvm_recv(tids[1], TAG_GO), PvmNoTask);
    while (me == 0 && !is_late && pvm_gsize(group) == members)
        continue;
    if (me == 1 && is_late)
        await_sleep_of(tids[0], "from");
    const int status = pvm_reduce(PvmSum, &one, 1, PVM_INT, me == 1 ? 7 : TAG, group, 0);
    WANT(status, me == 0 && is_late ? PvmNoTask : 0);
    if (status < 0) {
        want_blame(1);
        WANT_REASON("has the tag 7, but this call 1");
    }
    WANT(one, me == 0 && !is_late ? members - 1 : 1);
    WANT(me == 1 ? 0 : pvm_barrier(group, members - 1), 0);
}

static void leave_tag_early(void)
{
    leave_other_tag(false);
}

static void leave_tag_late(void)
{
    leave_other_tag(true);
}

static void die_at_barrier(void)
{
    if (me == members - 1) {
        printf("member %d is well\n", me);
        fflush(stdout);
        raise(SIGKILL);
    }
    WANT(pvm_barrier(group, members), PvmNoGroup);
    WANT_REASON("has left or was lost");
    if (me == 0)
        want_blame(members - 1);
    for (int i = 1; me == 0 && i < members - 1; i++)
        WANT(pvm_psend(tids[i], TAG_GO, &me, 1, PVM_INT), 0);
    WANT(me == 0 || pvm_recv(tids[0], TAG_GO) > 0, true);
}

/* ---- invalid arguments ---- */

/* A refused call with a root counts as not made. Member 1 repeats each, and no other notices. */
static void refuse(void)
{
    int one = 1, all[MEMBERS_MAX] = {0};
    if (me == 1) {
        WANT(pvm_reduce(PvmSum, &one, 0, PVM_INT, TAG, group, 0), PvmBadParam);
        WANT_REASON("the count is 0");
        WANT(pvm_gather(all, NULL, 1, PVM_INT, TAG, group, 0), PvmBadParam);
        WANT_REASON("NULL");
        WANT(pvm_scatter(all, all, 1, PVM_UINT, TAG, group, 0), PvmBadParam);
        WANT_REASON("the type is 10");
        WANT(pvm_scatter(&one, NULL, 1, PVM_INT, TAG, group, 1), PvmBadParam);
        WANT_REASON("NULL");
    }
    WANT(pvm_reduce(PvmSum, &one, 1, PVM_INT, TAG, group, 0), 0);
    WANT(me == 0 ? one : members, members);
    WANT(pvm_gather(all, &me, 1, PVM_INT, TAG, group, 0), 0);
    WANT(pvm_scatter(&one, all, 1, PVM_INT, TAG, group, 0), 0);
    WANT(one, me);
    if (pvm_reduce(PvmSum, &one, 1, PVM_BYTE, TAG, group, 0) < 0 && me == 0)
        WANT_REASON("bytes have no sum");
}

static void refuse_for_all(void)
{
    int one = 1, all[MEMBERS_MAX];
    WANT(pvm_allreduce(PvmSum, &one, me != 1, PVM_INT, TAG, group), PvmBadParam);
    if (me == 1)
        WANT_REASON("the count is 0");
    else
        want_blame(1);
    WANT(pvm_allgather(all, &one, 1, PVM_INT, me == 1 ? -1 : TAG, group), PvmBadParam);
    WANT_REASON(me == 1 ? "the tag is -1" : "invalid argument");
    WANT(pvm_alltoall(all, all, 1, me == 1 ? -1 : PVM_INT, TAG, group), PvmBadParam);
    WANT_REASON(me == 1 ? "the type is -1" : "invalid argument");
    WANT(pvm_allreduce(PvmSum, &one, 1, PVM_BYTE, TAG, group), PvmBadParam);
    WANT_REASON("bytes have no sum");
    WANT(pvm_allreduce(PvmSum, &one, 1, PVM_INT, TAG, group), 0);
    WANT(one, members);
}

/* ---- unequal parts ---- */

/* The arguments of a member. A complex item counts as two here. */
struct shape {
    int type;
    int count;
};

static double data[ITEMS_MAX], whole[MEMBERS_MAX * PART_MAX];

#define TYPES(X) X(PVM_SHORT, short) X(PVM_INT, int) X(PVM_LONG, long) X(PVM_DOUBLE, double)

static void put(void *items, int type, int index, long value)
{
#define PUT_IF(code, item)                                                                         \
    if (type == (code))                                                                            \
        ((item *)items)[index] = (item)value;
    TYPES(PUT_IF)
    if (type == PVM_FLOAT || type == PVM_CPLX)
        ((float *)items)[index] = (float)value;
}

static long get(const void *items, int type, int index)
{
#define GET_IF(code, item) type == (code) ? (long)((const item *)items)[index]:
    return TYPES(GET_IF)(long)((const float *)items)[index];
}

static int count_of(struct shape shape)
{
    return shape.type == PVM_CPLX ? shape.count / 2 : shape.count;
}

static long datum(int instance, int index)
{
    return index % 97 - 3 * instance;
}

/* These three return the status of the call, and check its result. The root is member 0. */
static int reduce(struct shape own)
{
    for (int i = 0; i < own.count; i++)
        put(data, own.type, i, datum(me, i));
    const int status = pvm_reduce(PvmSum, data, count_of(own), own.type, TAG, group, 0);
    for (int i = 0; me == 0 && i < own.count; i++)
        WANT(get(data, own.type, i),
             status < 0 ? datum(0, i) : members * (datum(0, i) + datum(members - 1, i)) / 2);
    return status;
}

static int gather(struct shape own)
{
    for (int i = 0; i < own.count; i++)
        put(data, own.type, i, datum(me, i));
    const int status = pvm_gather(whole, data, count_of(own), own.type, TAG, group, 0);
    for (int i = 0; me == 0 && status == 0 && i < members * own.count; i++)
        WANT(get(whole, own.type, i), datum(i / own.count, i % own.count));
    return status;
}

static int scatter(struct shape own)
{
    for (int i = 0; me == 0 && i < members * own.count; i++)
        put(whole, own.type, i, datum(i / own.count, i % own.count));
    put(data, own.type, own.count, -1);
    const int status = pvm_scatter(data, whole, count_of(own), own.type, TAG, group, 0);
    for (int i = 0; status == 0 && i <= own.count; i++)
        WANT(get(data, own.type, i), i < own.count ? datum(me, i) : -1);
    return status;
}

/* A taker may want fewer items than it is sent. The counts lie on both sides of each limit at which
 * the algorithm changes. Where a group reduces within each host first, the first member there takes
 * parts too, so no later one has fewer. */
static void differ_in_count(void)
{
    static const int fewest[] = {1, 120, 250};
    const int host = pvm_tidtohost(tids[me]) / pvm_tidtohost(tids[0]);
    const int surplus = me ? 9 * me + 200 - 20 * host : 0;
    for (size_t i = 0; i < sizeof(fewest) / sizeof(*fewest); i++) {
        const int more = me ? (me * 37 + (int)i) % 11 * 10 : 0;
        WANT(gather((struct shape){PVM_INT, fewest[i] + more}), 0);
        WANT(scatter((struct shape){PVM_INT, fewest[i] + 100 - more}), 0);
        WANT(reduce((struct shape){PVM_INT, fewest[i] + surplus}), 0);
    }
    WANT(pvm_barrier(group, members), 0);
    WANT(reduce((struct shape){PVM_INT, 17000 + 40 * surplus}), 0);
}

/* The error is that of the taker alone, and leaves nothing for the next call. */
static void fall_short(void)
{
    for (int odd = 1; odd < members; odd++) {
        const int count = odd % 2 ? 3 : PART_MAX;
        int status = gather((struct shape){PVM_INT, count - (me == odd)});
        WANT(me == 0 ? status : PvmNoData, PvmNoData);
        if (me == 0)
            want_blame(odd);
        status = reduce((struct shape){PVM_INT, count - (me == odd)});
        WANT(me == 0 ? status : PvmNoData, PvmNoData);
        WANT(scatter((struct shape){PVM_INT, count + (me == odd)}), me == odd ? PvmNoData : 0);
    }
    WANT(reduce((struct shape){PVM_INT, 3}) | gather((struct shape){PVM_INT, 3}), 0);
}

static void differ_harmlessly(int type)
{
    for (int count = 2; count < PART_MAX; count *= 14) {
        const struct shape own = {type, count};
        WANT(reduce(own), 0);
        WANT(gather(own), 0);
        WANT(scatter(own), 0);
    }
    WANT(pvm_barrier(group, members), 0);
    WANT(reduce((struct shape){type, ITEMS_MAX}), 0);
}

static void differ_in_kin(void)
{
    differ_harmlessly(me % 2 ? PVM_CPLX : PVM_FLOAT);
    differ_harmlessly(me % 2 ? PVM_FLOAT : PVM_CPLX);
}

static void differ_in_width(void)
{
    static const int integers[] = {PVM_INT, PVM_LONG, PVM_SHORT};
    differ_harmlessly(integers[me % 3]);
    differ_harmlessly(integers[(me + 1) % 2]);
    long big = 1L << 20;
    const int status = pvm_reduce(PvmMax, &big, 1, me ? PVM_LONG : PVM_SHORT, TAG, group, 0);
    WANT(me == 0 ? status : PvmOverflow, PvmOverflow);
}

static void differ_in_type(void)
{
    for (int count = 1; count <= PART_MAX; count *= PART_MAX) {
        for (int odd = 1; odd < members; odd += members / 4 + 1) {
            const struct shape own = {me != odd   ? PVM_INT
                                      : count > 1 ? PVM_DOUBLE
                                                  : PVM_FLOAT,
                                      count};
            int status = reduce(own);
            WANT(me == 0 ? status : PvmMismatch, PvmMismatch);
            status = gather(own);
            WANT(me == 0 ? status : PvmMismatch, PvmMismatch);
            if (me == 0)
                WANT_REASON("same type");
            WANT(scatter(own), me == odd ? PvmMismatch : 0);
        }
    }
    WANT(reduce((struct shape){PVM_INT, 3}) | gather((struct shape){PVM_INT, 3}), 0);
}

/* ---- members that only give or take ----
 *
 * They wait for nobody but the root, and their type does not touch the others' parts.
 * In a reduction of a frozen group that holds for a member that is alone on its host. */

static void await_turn(int before)
{
    WANT(me == 0 || before == 0 || before == members || pvm_recv(tids[before], TAG_GO) > 0, true);
}

static void pass_turn(int next)
{
    if (me > 0 && next > 0 && next < members)
        WANT(pvm_psend(tids[next], TAG_GO, &me, 1, PVM_INT), 0);
}

static void call_in_turn(int (*call)(struct shape), int count)
{
    for (int step = -1; step <= 1; step += 2) {
        await_turn(me - step);
        WANT(call((struct shape){PVM_INT, count}), 0);
        pass_turn(me + step);
    }
}

static void exchange_in_turn(void)
{
    call_in_turn(gather, 3);
    call_in_turn(scatter, 3);
}

static void reduce_in_turn(void)
{
    call_in_turn(reduce, 3);
    call_in_turn(reduce, ITEMS_MAX);
}

/* The root sums as |root_type|. Each other member gives shorts, and passes |function|. */
static void sum_shorts(int root_type, void (*function)(int *, void *, void *, int *, int *),
                       long value)
{
    const int type = me ? PVM_SHORT : root_type;
    for (int count = 1; count <= ITEMS_MAX; count *= ITEMS_MAX) {
        for (int i = 0; i < count; i++)
            put(data, type, i, value);
        WANT(pvm_reduce(me ? function : PvmSum, data, count, type, TAG, group, 0), 0);
        WANT(get(data, type, count - 1), me ? value : members * value);
    }
}

static void outgrow_parts(void)
{
    sum_shorts(PVM_LONG, PvmSum, 30000);
}

static void lack_function(void)
{
    sum_shorts(PVM_SHORT, NULL, 1);
}

static void differ_in_function(void)
{
    for (int count = 1; count <= ITEMS_MAX; count *= ITEMS_MAX) {
        const int status = pvm_reduce(me ? PvmMax : PvmSum, data, count, PVM_SHORT, TAG, group, 0);
        WANT(status, me ? 0 : PvmMismatch);
    }
}

/* The sum rounds differently in each order. Member 1 waits for the last member if |is_late|. */
static void sum_fractions(int count, bool is_late)
{
    if (is_late && me == 1)
        WANT(pvm_recv(tids[members - 1], TAG_GO) > 0, true);
    for (int i = 0; i < count; i++)
        data[i] = 1.0 / (3 + i % PART_MAX + 7 * me);
    WANT(pvm_reduce(PvmSum, data, count, PVM_DOUBLE, TAG, group, 0), 0);
    if (is_late && me == members - 1)
        WANT(pvm_psend(tids[1], TAG_GO, &me, 1, PVM_INT), 0);
}

/* Neither the length of the parts nor a late member changes a bit of a sum. */
static void keep_bits(void)
{
    sum_fractions(PART_MAX, false);
    memcpy(whole, data, PART_MAX * sizeof(*data));
    for (int round = 0; round < 2; round++) {
        WANT(pvm_barrier(group, members), 0);
        sum_fractions(ITEMS_MAX, round == 1);
        for (int i = 0; me == 0 && i < ITEMS_MAX; i++)
            WANT(data[i] == whole[i % PART_MAX], true);
    }
}

/* A member with a short part is in its next call before the others have begun this one. */
static void run_ahead(void)
{
    for (int odd = 1; odd < members; odd++) {
        const int fewer = odd % 2 ? ITEMS_MAX - 1 : 1;
        const int status = reduce((struct shape){PVM_INT, me == odd ? fewer : ITEMS_MAX});
        WANT(me == 0 ? status : PvmNoData, PvmNoData);
        WANT(reduce((struct shape){PVM_INT, ITEMS_MAX}), 0);
        WANT(pvm_barrier(group, members), 0);
    }
}

/* The last member goes after a call, and is missed in the next. */
static void leave_tree(void)
{
    const struct shape own = {PVM_INT, ITEMS_MAX};
    WANT(reduce(own), 0);
    if (me == members - 1)
        return;
    const int status = reduce(own);
    if (me == 0) {
        WANT(status, PvmNoTask);
        want_blame(members - 1);
    }
}

/* ---- deadlocks, for `pvm why` ---- */

static void hang_in_first(void)
{
    int one = 1;
    if (me == 1)
        pvm_barrier(group, members);
    else
        pvm_allreduce(PvmSum, &one, 1, PVM_INT, TAG, group);
}

static void hang_in_second(void)
{
    int one = 1;
    WANT(pvm_allreduce(PvmSum, &one, 1, PVM_INT, TAG, group), 0);
    hang_in_first();
}

static void hang_at_root(void)
{
    int one = 1;
    if (me != 1)
        pvm_reduce(PvmSum, &one, 1, PVM_INT, TAG, group, 0);
    pvm_barrier(group, members);
}

#define STORY(name) {#name, name}
static const struct {
    const char *name;
    void (*play)(void);
} stories[] = {STORY(leave_early),     STORY(leave_late),     STORY(die_at_barrier),
               STORY(refuse),          STORY(refuse_for_all), STORY(differ_in_count),
               STORY(fall_short),      STORY(differ_in_kin),  STORY(differ_in_width),
               STORY(differ_in_type),  STORY(lack_function),  STORY(hang_in_first),
               STORY(hang_in_second),  STORY(hang_at_root),   STORY(exchange_in_turn),
               STORY(reduce_in_turn),  STORY(outgrow_parts),  STORY(differ_in_function),
               STORY(keep_bits),       STORY(leave_tree),     STORY(run_ahead),
               STORY(leave_by_exit),   STORY(leave_as_giver), STORY(leave_in_order),
               STORY(leave_tag_early), STORY(leave_tag_late)};

int main(int argc, char **argv)
{
    WANT(argc, 4);
    members = (int)strtol(argv[2], NULL, 10);
    pvm_setopt(PvmAutoErr, 0);
    me = pvm_joingroup(group);
    if (me == 0)
        pvm_catchout(stdout);
    /* One by one, so that instances follow the tids. */
    for (int i = 1; me == 0 && i < members; i++) {
        WANT(pvm_spawn("misuse", argv + 1, PvmTaskDefault, "", 1, &tids[i]), 1);
        WANT(pvm_recv(tids[i], TAG_GO) > 0, true);
    }
    WANT(me == 0 ? 0 : pvm_psend(pvm_parent(), TAG_GO, &me, 1, PVM_INT), 0);
    WANT(pvm_barrier(group, members), 0);
    for (int i = 0; i < members; i++)
        tids[i] = pvm_gettid(group, i);
    if (strcmp(argv[3], "frozen") == 0)
        WANT(pvm_freezegroup(group, members), members);
    else
        WANT(pvm_barrier(group, members), 0);
    size_t story = 0;
    while (strcmp(stories[story].name, argv[1]) != 0)
        story++;
    stories[story].play();
    if (stories[story].play != die_at_barrier && strncmp(argv[1], "leave", 5) != 0)
        WANT(pvm_barrier(group, members), 0);
    printf("member %d is well\n", me);
    return pvm_exit();
}
