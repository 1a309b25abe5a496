/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The floors of spawner.c and growth.c: the same jobs with bare system calls, and without a daemon.
 * It prints the same lines "name milliseconds".
 *
 *   floor_tasks answer COUNT    copies of itself connect, answer and exit
 *   floor_tasks tasks COUNT     they stay, work as a group and exit
 *
 * Workers get their orders by a UNIX socket in the working directory, and meet in shared memory.
 */
#include "timing.h"

#include <spawn.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ORDER_ANSWER, ORDER_ASK, ORDER_FIRST_BARRIER, ORDER_BARRIER, ORDER_REDUCE, ORDER_EXIT };
enum { WORKERS_MAX = 4000, REPEATS = 10, GROUP_FD = STDIN_FILENO };

struct order {
    int kind;
    int count;
};

struct group {
    int size;
    atomic_int arrivals;
    atomic_int sum;
};

static const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "floor.sock"};
static int workers[WORKERS_MAX], worker_count;

static void require(int is_done, const char *call)
{
    if (is_done)
        return;
    perror(call);
    exit(1);
}

static void put(int fd, int kind, int count)
{
    const struct order order = {kind, count};
    require(write(fd, &order, sizeof(order)) == sizeof(order), "write");
}

static struct order get(int fd)
{
    struct order order;
    require(read(fd, &order, sizeof(order)) == sizeof(order), "read");
    return order;
}

static struct group *group_map(void)
{
    static struct group *group;
    if (!group)
        group = mmap(NULL, sizeof(*group), PROT_READ | PROT_WRITE, MAP_SHARED, GROUP_FD, 0);
    require(group != MAP_FAILED, "mmap");
    return group;
}

/* ---- workers ---- */

/* With more members than processors this is faster than pthread_barrier_wait(). */
static void barrier(struct group *group)
{
    const int goal = (group->arrivals++ / group->size + 1) * group->size;
    while (group->arrivals < goal)
        sched_yield();
}

/* The first worker that ever adds is the root, and waits for the result. */
static void reduce(struct group *group)
{
    static int is_root;
    const int before = group->sum++;
    is_root |= before == 0;
    while (is_root && group->sum < (before / group->size + 1) * group->size)
        sched_yield();
}

static void step(int kind, int parent)
{
    if (kind == ORDER_ASK) {
        put(parent, ORDER_ASK, 0);
        get(parent);
        return;
    }
    if (kind == ORDER_REDUCE)
        reduce(group_map());
    barrier(group_map());
}

/* As in growth.c. */
static int carry_out(struct order order, int parent)
{
    const int is_fenced = order.kind == ORDER_BARRIER || order.kind == ORDER_REDUCE;
    if (is_fenced)
        barrier(group_map());
    const int64_t begin_ns = now_ns();
    for (int i = 0; i < order.count; i++)
        step(order.kind, parent);
    const int us = (int)((now_ns() - begin_ns) / 1000);
    if (is_fenced)
        barrier(group_map());
    return us;
}

static void work(int does_stay)
{
    const int parent = socket(AF_UNIX, SOCK_STREAM, 0);
    require(connect(parent, (const struct sockaddr *)&address, sizeof(address)) == 0, "connect");
    put(parent, ORDER_ANSWER, 0);
    for (struct order order; does_stay && (order = get(parent)).kind != ORDER_EXIT;)
        put(parent, ORDER_ANSWER, carry_out(order, parent));
}

/* ---- the parent ---- */

/* Returns the workers' mean time in microseconds. */
static double have_done(int kind, int count)
{
    double sum_us = 0;
    for (int i = 0; i < worker_count; i++)
        put(workers[i], kind, count);
    for (int i = 0; i < worker_count && kind == ORDER_ASK; i++)
        put(workers[i], get(workers[i]).kind, 0);
    for (int i = 0; i < worker_count; i++) {
        if (kind == ORDER_EXIT)
            wait(NULL);
        else
            sum_us += get(workers[i]).count;
    }
    return sum_us / worker_count;
}

/* It accepts after the last start, so that no start copies a long table of descriptors. */
static void start_workers(char *program, char *mode)
{
    char *const words[] = {program, mode, "worker", NULL};
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    unlink(address.sun_path);
    require(bind(listener, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
                listen(listener, WORKERS_MAX) == 0, address.sun_path);
    for (int i = 0; i < worker_count; i++)
        require(posix_spawn(NULL, program, NULL, NULL, words, environ) == 0, program);
    for (int i = 0; i < worker_count; i++) {
        require((workers[i] = accept(listener, NULL, NULL)) >= 0, "accept");
        get(workers[i]);
    }
    unlink(address.sun_path);
}

static void time_order(const char *name, int kind, int count)
{
    const int64_t begin_ns = now_ns();
    have_done(kind, count);
    print_ms(name, begin_ns, count);
}

static void time_in_workers(const char *name, int kind, int count)
{
    printf("%s %.4f\n", name, have_done(kind, count) / 1e3 / count);
}

static void time_group(void)
{
    const int64_t begin_ns = now_ns();
    for (int i = 0; i < REPEATS; i++)
        have_done(ORDER_ANSWER, 0);
    print_ms("multicast", begin_ns, REPEATS);
    time_order("join", ORDER_ASK, 1);
    time_order("first_barrier", ORDER_FIRST_BARRIER, 1);
    time_in_workers("barrier", ORDER_BARRIER, 2 * REPEATS);
    time_in_workers("reduce", ORDER_REDUCE, REPEATS);
    time_in_workers("later_reduce", ORDER_REDUCE, later_reductions());
    time_order("notices", ORDER_EXIT, 1);
}

static void prepare(void)
{
    struct rlimit files;
    require(getrlimit(RLIMIT_NOFILE, &files) == 0, "getrlimit");
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    require(dup2(memfd_create("group", MFD_CLOEXEC), GROUP_FD) == GROUP_FD &&
                ftruncate(GROUP_FD, sizeof(struct group)) == 0, "memfd_create");
    group_map()->size = worker_count;
}

int main(int argc, char **argv)
{
    const int does_stay = argc == 3 && strcmp(argv[1], "tasks") == 0;
    if (argc == 3 && strcmp(argv[2], "worker") == 0)
        return work(does_stay), 0;
    worker_count = argc == 3 ? atoi(argv[2]) : 0;
    if (worker_count < 1 || worker_count > WORKERS_MAX)
        return fputs("usage: /path/to/floor_tasks answer|tasks COUNT\n", stderr), 2;
    prepare();
    const int64_t begin_ns = now_ns();
    start_workers(argv[0], argv[1]);
    print_ms(does_stay ? "spawn" : "ms", begin_ns, 1);
    if (does_stay)
        time_group();
    while (wait(NULL) > 0)
        continue;
    return 0;
}
