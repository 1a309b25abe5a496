/* SPDX-License-Identifier: BSD-3-Clause */
/* Two members reduce in cases where values could be confused: short and long ones, other orders,
 * threads, a member that rejoins and one that dies. Both run the same cases. */
#include <limits.h>
#include <pthread.h>
#include <pvm3.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ROUNDS = 300, ITEMS = 600, TAG_FIRST = 1, TAG_SECOND, TAG_GO };

static int is_root, other;

static void want(int is, const char *what, long value)
{
    if (is)
        return;
    printf("failed: %s (%ld)\n", what, value);
    fflush(stdout);
    exit(1);
}

static int reduce_int(char *group, int tag, int *value)
{
    return pvm_reduce(PvmSum, value, 1, PVM_INT, tag, group, 0);
}

static void expect_sum(char *group, int tag, int mine, int sum)
{
    const int status = reduce_int(group, tag, &mine);
    want(status == 0, "a reduction", status);
    want(!is_root || mine == sum, "a sum", mine);
}

/* Also brings both so far that they share memory, if they can. */
static void many_in_a_row(void)
{
    for (int i = 0; i < ROUNDS; i++)
        expect_sum("two", TAG_FIRST, i, 2 * i);
}

static void other_orders(void)
{
    for (int i = 0; i < ROUNDS; i++) {
        expect_sum("two", is_root ? TAG_SECOND : TAG_FIRST, i, 1000 + i);
        expect_sum("two", is_root ? TAG_FIRST : TAG_SECOND, is_root ? i : 1000, 2 * i);
    }
}

static void own_function(int *type, void *x, void *y, int *count, int *info)
{
    char *to = x;
    const char *from = y;
    for (int i = 0; i < *count; i++)
        to[i] = (char)(to[i] + from[i]);
    *info = *type == PVM_BYTE || *type == PVM_STR ? 0 : PvmBadParam;
}

static void all_sizes(void)
{
    static const int counts[] = {1, 2, 3, 8, 9, 16, 17, 64, 65, 128, 129, 512, 513, ITEMS};
#define ALL_COUNTS(items, code, function)                                                          \
    for (size_t n = 0; n < sizeof(counts) / sizeof(counts[0]); n++) {                              \
        items data[ITEMS];                                                                         \
        for (int i = 0; i < ITEMS; i++)                                                            \
            data[i] = (items)(i % 50 + is_root);                                                   \
        const int status = pvm_reduce(function, data, counts[n], code, TAG_FIRST, "two", 0);       \
        want(status == 0, "a reduction of " #items, status);                                       \
        for (int i = 0; i < ITEMS && is_root; i++)                                                 \
            want((int)data[i] == i % 50 + 1 + (i < counts[n] ? i % 50 : 0), #items, i);            \
    }
    ALL_COUNTS(char, PVM_BYTE, own_function)
    ALL_COUNTS(char, PVM_STR, own_function)
    ALL_COUNTS(short, PVM_SHORT, PvmSum)
    ALL_COUNTS(int, PVM_INT, PvmSum)
    ALL_COUNTS(long, PVM_LONG, PvmSum)
    ALL_COUNTS(float, PVM_FLOAT, PvmSum)
    ALL_COUNTS(double, PVM_DOUBLE, PvmSum)
}

static void large_longs(void)
{
    long value = LONG_MAX / 2 + is_root;
    const int status = pvm_reduce(PvmSum, &value, 1, PVM_LONG, TAG_FIRST, "two", 0);
    want(status == 0 && (!is_root || value == LONG_MAX), "a sum of large longs", value);
}

static int match_nothing(int mid, int tid, int tag)
{
    (void)mid;
    (void)tid;
    return tag < 0;
}

static void beside_what_the_program_does(void)
{
    int value = 0;
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&is_root, 1, 1);
    pvm_send(other, TAG_SECOND);
    const int context = pvm_setcontext(7), mid = pvm_getsbuf();
    pvm_recvf(match_nothing);
    expect_sum("two", TAG_SECOND, 4, 8);
    want(pvm_recvf(NULL) == match_nothing, "another matcher", 0);
    want(pvm_setcontext(context) == 7 && pvm_getsbuf() == mid, "another buffer or context", mid);
    want(pvm_recv(other, TAG_SECOND) > 0 && pvm_upkint(&value, 1, 1) == 0 && value == !is_root,
         "the program's own message", value);
}

static void leaving_and_coming_back(void)
{
    pvm_barrier("open", 2);
    for (int i = 0; i < 10; i++) {
        expect_sum("open", TAG_FIRST, i, 2 * i);
        pvm_barrier("open", 2);
        if (!is_root)
            want(pvm_lvgroup("open") == 0 && pvm_joingroup("open") == 1, "coming back", i);
        pvm_barrier("open", 2);
    }
}

/* A member remembers its place in the last group, and must not use it for the next. */
static void changing_groups(void)
{
    pvm_joingroup(is_root ? "first" : "second");
    for (int i = 0; i < 10; i++) {
        int value = i;
        expect_sum("two", TAG_FIRST, i, 2 * i);
        expect_sum("two", TAG_FIRST, i, 2 * i);
        const int status = reduce_int(is_root ? "first" : "second", TAG_FIRST, &value);
        want(status == 0 && value == i, "a reduction in a group of one", value);
    }
}

/* To places of every alignment. */
static void long_parts(void)
{
    enum { PART = 9001, SHIFTS = 520 };
    static double whole[2 * PART], room[PART + SHIFTS];
    for (int shift = 0; shift < SHIFTS; shift += 3) {
        double *part = room + shift;
        for (int i = 0; i < 2 * PART; i++)
            whole[i] = is_root ? i + shift : 0;
        want(pvm_scatter(part, whole, PART, PVM_DOUBLE, TAG_FIRST, "two", 0) == 0, "scatter", 0);
        want(pvm_gather(whole, part, PART, PVM_DOUBLE, TAG_FIRST, "two", 1) == 0, "gather", 0);
        for (int i = 0; i < 2 * PART; i++)
            want((int)whole[i] == i + shift, "a long part", i);
    }
}

/* The root's result covers the part of the other member. */
static void scatter_in_place(void)
{
    enum { COUNT_MAX = 10000 };
    static int whole[2 * COUNT_MAX];
    for (int count = 1; count <= COUNT_MAX; count *= 100) {
        int *part = whole + count;
        for (int i = 0; i < 2 * count; i++)
            whole[i] = is_root ? i : -1;
        want(pvm_scatter(part, whole, count, PVM_INT, TAG_FIRST, "two", 0) == 0, "scatter", 0);
        for (int i = 0; i < count; i++)
            want(part[i] == (is_root ? i : count + i), "a part of a scatter in place", count);
    }
}

static void *in_thread(void *tag)
{
    for (int i = 0; i < ROUNDS; i++)
        expect_sum("two", (int)(long)tag, i, 2 * i);
    return NULL;
}

static void threads(void)
{
    pthread_t thread;
    want(pthread_create(&thread, NULL, in_thread, (void *)TAG_SECOND) == 0, "a thread", 0);
    in_thread((void *)TAG_FIRST);
    pthread_join(thread, NULL);
}

/* A contribution made before a death counts, and nobody waits for a missing one. */
static void the_dead(void)
{
    int value = 5;
    if (!is_root) {
        reduce_int("two", TAG_FIRST, &value);
        raise(SIGKILL);
    }
    while (pvm_pstat(other) == PvmOk)
        continue;
    expect_sum("two", TAG_FIRST, 1, 6);
    pvm_setopt(PvmAutoErr, 0);
    const int status = reduce_int("two", TAG_FIRST, &value);
    want(status == PvmNoTask, "a member that is dead", status);
}

int main(void)
{
    other = pvm_parent();
    is_root = other < 0;
    pvm_joingroup("two");
    pvm_joingroup("open");
    if (is_root)
        want(pvm_spawn("reduce", NULL, PvmTaskDefault, "", 1, &other) == 1, "no other", other);
    leaving_and_coming_back();
    want(pvm_freezegroup("two", 2) == 2, "freezing", 0);
    many_in_a_row();
    other_orders();
    all_sizes();
    large_longs();
    beside_what_the_program_does();
    changing_groups();
    long_parts();
    scatter_in_place();
    threads();
    the_dead();
    printf("all is well\n");
    pvm_exit();
    return 0;
}
