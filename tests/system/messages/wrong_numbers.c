/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes public calls in a seeded order, with arguments drawn from the values that programs get
 * wrong. After each call the task must still be served; at the end two other tasks must answer.
 *
 *   wrong_numbers SEED CALLS     prints each call with the values as they are drawn, and "done"
 *
 * Arguments are narrowed only where a correct call waits for ever, ends a task or reads memory
 * that the program does not have.
 */
#include <stdio.h>

#include "base/check.h"
#include "base/rng.h"

#include "pvmcoll.h"
#include "pvmtev.h"

#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { MANY = 20000, STRIDE_MAX = 3, TAG_ECHO = 4242, LIST_MAX = 4 };

static struct rng rng;
static int me, near, far; /* the living tasks: this one, one of its host, one of another */
static double storage[3][2 * MANY * STRIDE_MAX]; /* the first is for negative strides */
static void *const items = storage[1], *const results = storage[2];
static int out[10];
static union {
    int *ints;
    char *text;
    struct pvmhostinfo *hosts;
    struct pvmtaskinfo *tasks;
    struct pvmmboxinfo *boxes;
    struct pvmminfo info;
    struct timeval time;
} got;

static void require(bool holds, const char *what)
{
    if (holds)
        return;
    printf("\nexpected: %s\n", what);
    exit(1);
}

/* ---- values ---- */

static int draw(const int *values, size_t count)
{
    const int value = values[rng_below(&rng, count)];
    printf(abs(value / 2) < MANY ? " %d" : " 0x%x", value);
    return value;
}

#define ONE_OF(...) draw((int[]){__VA_ARGS__}, ARRAY_LEN(((int[]){__VA_ARGS__})))
#define EDGES -1, -2, INT_MIN, INT_MAX
#define NO_TIDS 0, 1, 2, 0x20000, 0x3ffff, 0x40000, 0x80000, 0x40000000, 0x40040001, INT_MAX, -23
#define ABSENT_TIDS 0x5ffff, 0x60001, 0x9ffff, 0x140001, 0x3fffffff
#define DAEMON_TIDS INT_MIN, INT_MIN + 1, INT_MIN + 0x40000, INT_MIN + 0x80000, INT_MIN + me

#define NUMBER ONE_OF(0, 0, 1, 1, 2, 3, 4, 8, 255, 256, 65536, 0x40000, EDGES)
#define UP_TO(last) (rng_below(&rng, 8) ? ONE_OF((int)rng_below(&rng, (last) + 1)) : NUMBER)
#define NOBODY ONE_OF(NO_TIDS, ABSENT_TIDS)
#define TID (rng_below(&rng, 2) ? NOBODY : ONE_OF(me, me, near, near, far, far, -1, DAEMON_TIDS))
#define RESERVED_TAG (INT_MIN + (int)((1 + rng_below(&rng, 4)) << 16 | rng_below(&rng, 20)))
#define TAG ONE_OF(0, 1, 1, 1, 1, 2, RESERVED_TAG, RESERVED_TAG, EDGES)
#define CONTEXT ONE_OF(0, 0, 0, 1, 0x40001, 0x7fffe, 0x7ffff, 0x7ffff, 0x80001, EDGES)
#define MID ONE_OF(pvm_getsbuf(), pvm_getrbuf(), 0, 1, 2, 3, 4, 1000, EDGES)
#define ENCODING ONE_OF(0, 0, 0, 1, 1, 2, 2, 3, 4, 0x10000000, 0x20000000, 0x40000000, EDGES)
#define TYPE UP_TO(PVM_ULONG + 1)
#define COUNT ONE_OF(0, 1, 1, 2, 3, 1000, MANY, -1, INT_MIN)
#define FEW ONE_OF(0, 1, 1, 2, LIST_MAX, -1, INT_MIN)
#define STEP ONE_OF(0, 1, 1, 1, 2, STRIDE_MAX, -1, -STRIDE_MAX)
#define ITEMS items, COUNT, STEP
#define TIDS ((int[LIST_MAX]){TID, TID, TID, TID})
#define FLAGS (UP_TO(127))
#define ALONE ONE_OF(1, 0, -1, -2, INT_MIN) /* a larger count waits for more members */
#define OPTION UP_TO(PvmNoReset + 1)

static char *name(void)
{
    static char long_name[70000];
    const int length = ONE_OF(0, 1, 1, 1, 1, 1, 2, 255, 256, 4096, 65536, sizeof(long_name) - 1);
    memset(long_name, 'n', sizeof(long_name) - 1);
    return long_name + sizeof(long_name) - 1 - length;
}

/* ---- calls that need preparation ---- */

static char *bad_hosts[LIST_MAX] = {"", "local zz=1", " ", "="}; /* none of them is looked up */
static char *topics[] = {"host", "ended", "log", "gates", "nodes", ""};
static Pvmtmask mask;

static int ignore(int mid)
{
    return 0;
}

static int set_option(void)
{
    const int option = OPTION;
    if (option != PvmAutoErr) /* 2 and 3 end the program at the next error, as documented */
        pvm_setopt(option, rng_below(&rng, 2) ? TID : NUMBER);
    return 0;
}

static int send_with_handler(void)
{
    const int handler = pvm_addmhf(TID, TAG, CONTEXT, ignore);
    const int status = pvm_send(TID, TAG);
    pvm_delmhf(handler);
    return status;
}

static int set_info(void)
{
    struct pvmminfo info = {NUMBER, CONTEXT, TAG, NUMBER, ENCODING, NUMBER, TID, TID};
    return pvm_setminfo(MID, &info);
}

/* Packs a few wrong numbers and makes them the receive buffer, for calls that read lengths. */
static int read_own(void)
{
    const int mid = pvm_initsend(ENCODING);
    static int numbers[12];
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        numbers[i] = NUMBER;
    pvm_pkint(numbers, ARRAY_LEN(numbers), 1);
    return pvm_setrbuf(mid);
}

/* The second call of a registration ends it. */
#define TWICE(call) ((call) < 0 ? 0 : (call))
/* Any value is a valid result of these. */
#define ANY(call) ((void)(call), 0)

#define CALLS(X)                                                                                   \
    X(!pvm_reason())                                                                               \
    X(pvm_parent()) X(pvm_siblings(&got.ints)) X(pvm_tidtohost(TID))                               \
    X(pvm_start_pvmd(FEW, bad_hosts, NUMBER)) X(pvm_config(out, out, &got.hosts))                  \
    X(pvm_addhosts(bad_hosts, FEW, out)) X(pvm_delhosts(bad_hosts, FEW, out)) X(pvm_mstat(name())) \
    X(pvm_hostsync(TID, &got.time, NULL)) X(pvm_archcode(name()))                                  \
    X(pvm_tickle(FEW, (int[LIST_MAX]){UP_TO(10), NUMBER}, out, results)) X(pvm_getfds(&got.ints))  \
    X(pvm_inquire(topics[ONE_OF(0, 1, 2, 3, 4, 5)], TID, NUMBER, &got.text)) X(!pvm_version())     \
    X(pvm_spawn(name(), NULL, FLAGS, name(), ONE_OF(0, 1, 3, 0x40000, EDGES), out))                \
    X(pvm_tasks(TID, out, &got.tasks)) X(pvm_pstat(TID)) X(pvm_kill(NOBODY))                       \
    X(pvm_sendsig(TID, ONE_OF(0, SIGURG, 256 + SIGKILL, 65536 + SIGKILL, -SIGKILL, EDGES)))        \
    X(pvm_notify(UP_TO(6) | ONE_OF(0, 0, PvmNotifyCancel), TAG, FEW, TIDS)) X(pvm_export(name()))  \
    X(pvm_unexport(name())) X(pvm_catchout(NULL)) X(ANY(pvm_getopt(OPTION))) X(set_option())       \
    X(ANY(pvm_setopt(PvmResvTids, NUMBER))) X(pvm_perror("")) X(!pvm_strerror())                   \
    X(pvm_mkbuf(ENCODING)) X(pvm_initsend(ENCODING)) X(pvm_freebuf(MID)) X(pvm_setsbuf(MID))       \
    X(pvm_setrbuf(MID)) X(read_own()) X(pvm_bufinfo(MID, out, out, out))                           \
    X(pvm_getminfo(MID, &got.info)) X(set_info()) X(pvm_pkbyte(ITEMS)) X(pvm_pkcplx(ITEMS))        \
    X(pvm_pkdcplx(ITEMS)) X(pvm_pkdouble(ITEMS)) X(pvm_pkfloat(ITEMS)) X(pvm_pkint(ITEMS))         \
    X(pvm_pklong(ITEMS)) X(pvm_pkshort(ITEMS)) X(pvm_pkuint(ITEMS)) X(pvm_pkulong(ITEMS))          \
    X(pvm_pkushort(ITEMS)) X(pvm_upkbyte(ITEMS)) X(pvm_upkcplx(ITEMS)) X(pvm_upkdcplx(ITEMS))      \
    X(pvm_upkdouble(ITEMS)) X(pvm_upkfloat(ITEMS)) X(pvm_upkint(ITEMS)) X(pvm_upklong(ITEMS))      \
    X(pvm_upkshort(ITEMS)) X(pvm_upkuint(ITEMS)) X(pvm_upkulong(ITEMS)) X(pvm_upkushort(ITEMS))    \
    X(pvm_pkdouble(items, INT_MAX, 1)) X(pvm_upkdouble(items, INT_MAX, 1))                         \
    X(pvm_pkint(items, 1, NUMBER)) X(pvm_pkstr(name())) X(pvm_upkstr(results))                     \
    X(pvm_packf("%+ %*.*d", ENCODING, COUNT, STEP, items))                                         \
    X(pvm_unpackf("%*.*d", COUNT, STEP, items)) X(pvm_pkmesg(MID)) X(pvm_pkmesgbody(MID))          \
    X(pvm_upkmesg()) X(pvm_send(TID, TAG)) X(pvm_send(PVM_TRACE_TID, PVM_TRACE_CODE))              \
    X(pvm_mcast(TIDS, FEW, TAG)) X(pvm_psend(TID, TAG, items, COUNT, TYPE))                        \
    X(pvm_psend(TID, TAG, items, INT_MAX, PVM_INT)) X(pvm_recv(NOBODY, TAG))                       \
    X(pvm_nrecv(TID, TAG)) X(pvm_nrecv(-1, -1)) X(pvm_probe(TID, TAG))                             \
    X(pvm_trecv(TID, TAG, &(struct timeval){ONE_OF(0, -1, INT_MIN), FEW}))                         \
    X(pvm_precv(NOBODY, TAG, items, COUNT, TYPE, out, out, out)) X(!pvm_recvf(NULL))               \
    X(send_with_handler()) X(pvm_delmhf(NUMBER)) X(ANY(pvm_getcontext()))                          \
    X(ANY(pvm_setcontext(CONTEXT))) X(pvm_newcontext()) X(pvm_freecontext(CONTEXT))                \
    X(pvm_putinfo(name(), MID, FLAGS))                                                             \
    X(pvm_recvinfo(name(), NUMBER, FLAGS & ~PvmMboxWaitForInfo))                                   \
    X(pvm_delinfo(name(), NUMBER, FLAGS)) X(pvm_getmboxinfo(name(), out, &got.boxes))              \
    X(pvm_insert(name(), NUMBER, NUMBER)) X(pvm_lookup(name(), NUMBER, out))                       \
    X(pvm_delete(name(), NUMBER)) X(pvm_getnoresets(&got.ints, out)) X(pvm_joingroup(name()))      \
    X(pvm_lvgroup(name())) X(pvm_gsize(name())) X(pvm_getinst(name(), TID))                        \
    X(pvm_gettid(name(), NUMBER)) X(pvm_barrier(name(), ALONE)) X(pvm_freezegroup(name(), ALONE))  \
    X(pvm_bcast(name(), TAG)) X(pvm_reduce(PvmMax, items, COUNT, TYPE, TAG, name(), NUMBER))       \
    X(pvm_gather(results, items, COUNT, TYPE, TAG, name(), NUMBER))                                \
    X(pvm_allreduce(PvmSum, items, COUNT, TYPE, TAG, name()))                                      \
    X(pvm_allgather(results, items, COUNT, TYPE, TAG, name()))                                     \
    X(pvm_alltoall(results, items, COUNT, TYPE, TAG, name()))                                      \
    X(pvm_allgatherv(results, (int[8]){COUNT}, items, COUNT, TYPE, TAG, name()))                   \
    X(pvm_alltoallv(results, (int[8]){COUNT}, items, (int[8]){COUNT}, TYPE, TAG, name()))          \
    X(pvm_broadcast(items, COUNT, TYPE, TAG, name(), NUMBER))                                      \
    X(pvm_gatherv(results, (int[8]){COUNT}, items, COUNT, TYPE, TAG, name(), NUMBER))              \
    X(pvm_scatterv(results, COUNT, items, (int[8]){COUNT}, TYPE, TAG, name(), NUMBER))             \
    X(pvm_fixorder(name()))                                                                        \
    X(pvm_scatter(results, items, COUNT, TYPE, TAG, name(), NUMBER)) X(TWICE(pvm_reg_hoster()))    \
    X(TWICE(pvm_reg_tasker()))                                                                     \
    X(TWICE(pvm_reg_tracer(CONTEXT, TAG, CONTEXT, TAG, mask, NUMBER, NUMBER)))                     \
    X(pvm_settmask(NUMBER, mask)) X(pvm_gettmask(NUMBER, results))

#define AS_TEXT(call) #call,
static const char *const calls[] = {CALLS(AS_TEXT)};

static int make_call(size_t index)
{
#define AS_BRANCH(call)                                                                            \
    if (index-- == 0)                                                                              \
        return call;
    CALLS(AS_BRANCH)
    abort();
}

/* ---- the tasks ---- */

static int echo(void)
{
    const int parent = pvm_parent();
    if (pvm_recv(parent, TAG_ECHO) > 0)
        pvm_psend(parent, TAG_ECHO, NULL, 0, PVM_INT);
    return pvm_exit();
}

static int spawn_echo(char *program, int flags)
{
    int tid;
    require(pvm_spawn(program, NULL, flags, ".", 1, &tid) == 1, "another task starts");
    return tid;
}

static void check_no_tids(void)
{
    int values[] = {NO_TIDS};
    pvm_initsend(PvmDataDefault);
    for (int *tid = values; tid < values + ARRAY_LEN(values); tid++) {
        printf("tid 0x%x\n", *tid);
        require(pvm_send(*tid, 1) == PvmBadParam && pvm_mcast(tid, 1, 1) == PvmBadParam &&
                    pvm_psend(*tid, 1, items, 1, PVM_INT) == PvmBadParam &&
                    pvm_kill(*tid) == PvmBadParam && pvm_pstat(*tid) == PvmBadParam &&
                    pvm_notify(PvmTaskExit, 1, 1, tid) == PvmBadParam,
                "PvmBadParam for a number that is no tid");
        require(pvm_recv(*tid, 1) == PvmNoTask, "PvmNoTask from a number that is no tid");
    }
}

static void check_answers(int tid)
{
    pvm_setcontext(PvmBaseContext);
    require(pvm_psend(tid, TAG_ECHO, NULL, 0, PVM_INT) == 0 && pvm_recv(tid, TAG_ECHO) > 0,
            "the other task answers");
}

int main(int argc, char **argv)
{
    pvm_setopt(PvmAutoErr, 0);
    if (argc < 3)
        return echo();
    setbuf(stdout, NULL);
    rng_seed(&rng, (uint64_t)atol(argv[1]));
    memset(mask, 'O', sizeof(mask) - 1); /* every event */
    me = pvm_mytid();
    near = spawn_echo(argv[0], PvmTaskHost);
    far = spawn_echo(argv[0], PvmTaskHost | PvmHostCompl);
    check_no_tids();
    for (long left = atol(argv[2]); left > 0; left--) {
        const size_t index = (size_t)rng_below(&rng, ARRAY_LEN(calls));
        printf("%s with", calls[index]);
        const int status = make_call(index);
        printf(" = %d\n", status);
        require(status >= PvmIPLoopback && status != PvmSysErr, "a result or an error of the call");
        require(pvm_pstat(me) == 0 && pvm_mytid() == me, "the daemon still serves this task");
    }
    check_answers(near);
    check_answers(far);
    require(pvm_reg_rm(NULL) == 0, "a manager need not ask for the master"); /* lasts to the end */
    puts("done");
    return pvm_exit();
}
