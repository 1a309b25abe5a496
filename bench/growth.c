/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Times jobs whose cost should grow no faster than their size. bench/run calls it with the usual
 * size, 100, and with ten times that. It prints lines "name milliseconds".
 *
 *   growth items SIZE [NAME]    two tasks and a multiple of SIZE messages, names or lines
 *   growth tasks SIZE           SIZE tasks are spawned, work as a group and exit
 */
#include "timing.h"

#include <pvm3.h>
#include <pvmtev.h>

/* A worker receives an order as a tag and a count, carries it out and answers TAG_DONE. It times
 * the orders of a group itself, since an order and its answers take as long as several barriers. */
enum {
    ORDER_ANSWER = 1, ORDER_STREAM, ORDER_QUEUE, ORDER_PRINT, ORDER_TRACE, ORDER_JOIN,
    ORDER_FIRST_BARRIER, ORDER_BARRIER, ORDER_REDUCE, ORDER_EXIT,
    TAG_DONE, TAG_DATA, TAG_NOTICE, TAG_TRACE, TAG_FIRST_FREE
};
enum { WORKERS_MAX = 4000, REPEATS = 10, WINDOW = 100 };

static char group[] = "growth";
static char *program;
static int workers[WORKERS_MAX], worker_count;

/* The library prints the reason of most errors itself. */
static int checked(int status)
{
    if (status >= 0)
        return status;
    fprintf(stderr, "growth: a call of PVM returned %d\n", status);
    exit(1);
}

static int pack_int(int value)
{
    const int mid = checked(pvm_initsend(PvmDataDefault));
    checked(pvm_pkint(&value, 1, 1));
    return mid;
}

static void send_int(int tid, int tag, int value)
{
    pack_int(value);
    checked(pvm_send(tid, tag));
}

static void receive(int tag, int count)
{
    for (int i = 0; i < count; i++)
        checked(pvm_recv(-1, tag));
}

/* ---- workers ---- */

static void step(int order, int number, int parent)
{
    switch (order) {
    case ORDER_STREAM:
        send_int(parent, TAG_DATA, number);
        break;
    case ORDER_QUEUE:
        send_int(parent, TAG_FIRST_FREE + number, number);
        break;
    case ORDER_PRINT:
        printf("this is line %d of the output\n", number);
        break;
    case ORDER_TRACE:
        pvm_parent();
        break;
    case ORDER_JOIN:
        checked(pvm_joingroup(group));
        break;
    case ORDER_REDUCE:
        checked(pvm_reduce(PvmSum, &number, 1, PVM_INT, TAG_DATA, group, 0));
        /* fall through */
    case ORDER_FIRST_BARRIER:
    case ORDER_BARRIER:
        checked(pvm_barrier(group, -1));
        break;
    default:
        break;
    }
}

/* Returns the microseconds that the steps took. */
static int carry_out(int order, int count, int parent)
{
    const int is_fenced = order == ORDER_BARRIER || order == ORDER_REDUCE;
    if (is_fenced)
        step(ORDER_BARRIER, 0, parent);
    const int64_t begin_ns = now_ns();
    for (int i = 0; i < count; i++)
        step(order, i, parent);
    const int us = (int)((now_ns() - begin_ns) / 1000);
    if (is_fenced)
        step(ORDER_BARRIER, 0, parent);
    return us;
}

static void work(int parent)
{
    for (int order = 0, count = 0; order != ORDER_EXIT;) {
        send_int(parent, TAG_DONE, carry_out(order, count, parent));
        checked(pvm_bufinfo(checked(pvm_recv(parent, -1)), NULL, &order, NULL));
        checked(pvm_upkint(&count, 1, 1));
    }
}

static void start_workers(int count)
{
    worker_count = count;
    if (checked(pvm_spawn(program, NULL, PvmTaskDefault, "", count, workers)) < count)
        checked(workers[count - 1]);
    receive(TAG_DONE, count);
}

static void give_order(int order, int count)
{
    pack_int(count);
    checked(pvm_mcast(workers, worker_count, order));
}

static void have_done(int order, int count)
{
    give_order(order, count);
    receive(TAG_DONE, worker_count);
}

static void end_workers(void)
{
    checked(pvm_notify(PvmTaskExit, TAG_NOTICE, worker_count, workers));
    give_order(ORDER_EXIT, 0);
    receive(TAG_NOTICE, worker_count);
}

/* ---- many items ---- */

static void messages(int count)
{
    for (int i = 0; i < count; i += WINDOW) {
        give_order(ORDER_STREAM, WINDOW);
        receive(TAG_DATA, WINDOW);
        receive(TAG_DONE, 1);
    }
}

static void queue(int count)
{
    have_done(ORDER_QUEUE, count);
    for (int i = count - 1; i >= 0; i--)
        receive(TAG_FIRST_FREE + i, 1);
}

static char *name_of(int number)
{
    static char name[32];
    snprintf(name, sizeof(name), "name%d", number);
    return name;
}

/* Stores, reads and deletes |count| entries, which are spread over |boxes| names. */
static void use_mailboxes(int count, int boxes)
{
    for (int i = 0; i < count; i++)
        checked(pvm_putinfo(name_of(i % boxes), pack_int(i), PvmMboxMultiInstance));
    for (int i = 0; i < count; i++) {
        checked(pvm_recvinfo(name_of(i % boxes), i / boxes, PvmMboxDefault));
        checked(pvm_delinfo(name_of(i % boxes), i / boxes, PvmMboxDefault));
    }
}

static void names(int count)
{
    use_mailboxes(count, count);
}

static void entries(int count)
{
    use_mailboxes(count, 1);
}

static void groups(int count)
{
    for (int i = 0; i < count; i++)
        checked(pvm_joingroup(name_of(i)));
    for (int i = 0; i < count; i++)
        checked(pvm_lvgroup(name_of(i)));
}

static void watches(int count)
{
    for (int i = 0; i < count; i++)
        checked(pvm_notify(PvmTaskExit, TAG_FIRST_FREE + i, 1, workers));
    give_order(ORDER_EXIT, 0);
    receive(-1, count);
}

/* pvm_exit() returns when all caught output has been written. */
static void output(int count)
{
    have_done(ORDER_PRINT, count);
    give_order(ORDER_EXIT, 0);
    checked(pvm_exit());
}

static void trace_new_workers(void)
{
    Pvmtmask mask;
    TEV_MASK_INIT(mask);
    TEV_MASK_SET(mask, TEV_PARENT);
    pvm_setopt(PvmTraceTid, pvm_mytid());
    pvm_setopt(PvmTraceCode, TAG_TRACE);
    checked(pvm_settmask(PvmTaskChild, mask));
}

static void trace(int count)
{
    give_order(ORDER_TRACE, count);
    receive(TAG_TRACE, 2 * count);
    receive(TAG_DONE, 1);
}

static void time_items(int size, const char *only)
{
    static const struct {
        const char *name;
        void (*run)(int count);
        int factor;
    } jobs[] = {
        {"messages", messages, 1000}, {"queue", queue, 100},  {"names", names, 5},
        {"entries", entries, 5},      {"groups", groups, 5},  {"watches", watches, 10},
        {"output", output, 100},      {"trace", trace, 100},
    };
    FILE *const sink = fopen("/dev/null", "w");
    for (size_t i = 0; i < sizeof(jobs) / sizeof(jobs[0]); i++) {
        if (only && strcmp(only, jobs[i].name) != 0)
            continue;
        checked(pvm_catchout(jobs[i].run == output ? sink : NULL));
        if (jobs[i].run == trace)
            trace_new_workers();
        start_workers(1);
        const int64_t begin_ns = now_ns();
        jobs[i].run(size * jobs[i].factor);
        print_ms(jobs[i].name, begin_ns, 1);
        end_workers();
    }
}

/* ---- many tasks ---- */

static void time_order(const char *name, int order, int count)
{
    const int64_t begin_ns = now_ns();
    have_done(order, count);
    print_ms(name, begin_ns, count);
}

static void time_in_workers(const char *name, int order, int count)
{
    double sum_us = 0;
    give_order(order, count);
    for (int i = 0, us; i < worker_count; i++, sum_us += us) {
        receive(TAG_DONE, 1);
        checked(pvm_upkint(&us, 1, 1));
    }
    printf("%s %.4f\n", name, sum_us / 1e3 / worker_count / count);
}

static void time_tasks(int size)
{
    int64_t begin_ns = now_ns();
    start_workers(size);
    print_ms("spawn", begin_ns, 1);
    begin_ns = now_ns();
    for (int i = 0; i < REPEATS; i++)
        have_done(ORDER_ANSWER, 0);
    print_ms("multicast", begin_ns, REPEATS);
    time_order("join", ORDER_JOIN, 1);
    time_order("first_barrier", ORDER_FIRST_BARRIER, 1);
    time_in_workers("barrier", ORDER_BARRIER, 2 * REPEATS);
    time_in_workers("reduce", ORDER_REDUCE, REPEATS);
    time_in_workers("later_reduce", ORDER_REDUCE, later_reductions());
    begin_ns = now_ns();
    end_workers();
    print_ms("notices", begin_ns, 1);
}

int main(int argc, char **argv)
{
    const int size = argc > 2 ? atoi(argv[2]) : 0;
    program = argv[0];
    checked(pvm_mytid());
    if (pvm_parent() > 0)
        work(pvm_parent());
    else if (size > 0 && strcmp(argv[1], "items") == 0)
        time_items(size, argv[3]);
    else if (size > 0 && size <= WORKERS_MAX && strcmp(argv[1], "tasks") == 0)
        time_tasks(size);
    else
        return fputs("usage: /path/to/growth items SIZE [NAME], or tasks SIZE\n", stderr), 2;
    return pvm_exit() < 0;
}
