/* SPDX-License-Identifier: BSD-3-Clause */
/* The promises of windows that drawn_windows.c does not test. Each argument names a case. */
#undef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier) */
#include "expect.h"

#include <dirent.h>
#include <mpi.h>
#include <pthread.h>
#include <sched.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define WORLD MPI_COMM_WORLD
enum { ROUNDS = 40, THREADS = 3 };

static int rank, ranks;
static MPI_Win win;
static long *cells;
static const long one = 1;

/* Opens a window of zeros. */
static void open_window(int is_allocated, size_t count)
{
    const MPI_Aint bytes = (MPI_Aint)(count * sizeof(long));
    if (is_allocated)
        MPI_Win_allocate(bytes, sizeof(long), MPI_INFO_NULL, WORLD, &cells, &win);
    else
        MPI_Win_create(cells = malloc(bytes), bytes, sizeof(long), MPI_INFO_NULL, WORLD, &win);
    memset(cells, 0, bytes);
    MPI_Barrier(WORLD);
}

static int thread_count(void)
{
    int count = 0;
    DIR *directory = opendir("/proc/self/task");
    for (const struct dirent *entry; (entry = readdir(directory));)
        count += entry->d_name[0] != '.';
    closedir(directory);
    return count;
}

/* Only the lock keeps the additions to cell 0 apart, and readers never see half of a change. */
static void contend(void)
{
    for (int is_allocated = 0; is_allocated < 2; is_allocated++) {
        long pair[2], ticket, sum = 0;
        open_window(is_allocated, 3);
        for (int round = 0; round < ROUNDS; round++) {
            MPI_Win_lock(MPI_LOCK_EXCLUSIVE, 0, 0, win);
            MPI_Get(pair, 1, MPI_LONG, 0, 0, 1, MPI_LONG, win);
            MPI_Win_flush_local(0, win);
            pair[0]++;
            MPI_Put(pair, 1, MPI_LONG, 0, 0, 1, MPI_LONG, win);
            MPI_Win_flush(0, win);
            sched_yield();
            MPI_Put(pair, 1, MPI_LONG, 0, 1, 1, MPI_LONG, win);
            MPI_Win_unlock(0, win);
            MPI_Win_lock_all(0, win);
            MPI_Get(pair, 2, MPI_LONG, 0, 0, 2, MPI_LONG, win);
            MPI_Fetch_and_op(&one, &ticket, MPI_LONG, 0, 2, MPI_SUM, win);
            MPI_Win_unlock_all(win);
            EXPECT(pair[0] == pair[1]);
            sum += ticket;
        }
        const long total = (long)ranks * ROUNDS;
        MPI_Allreduce(MPI_IN_PLACE, &sum, 1, MPI_LONG, MPI_SUM, WORLD);
        EXPECT(sum == total * (total - 1) / 2 && (rank > 0 || cells[0] == total));
        MPI_Win_free(&win);
    }
}

/* Rank 0 makes no call until all others have had answers from it. */
static void passive(void)
{
    for (int is_allocated = 0; is_allocated < 2; is_allocated++) {
        open_window(is_allocated, 1);
        for (int round = 0; rank > 0 && round < ROUNDS; round++) {
            MPI_Win_lock(MPI_LOCK_EXCLUSIVE, 0, 0, win);
            MPI_Accumulate(&one, 1, MPI_LONG, 0, 0, 1, MPI_LONG, MPI_SUM, win);
            MPI_Win_unlock(0, win);
        }
        while (rank == 0 && *(volatile long *)cells < (long)(ranks - 1) * ROUNDS)
            sched_yield();
        MPI_Win_free(&win);
    }
}

/* A flush completes the accesses before it, also when their number changes. */
static void flushed(void)
{
    const int next = (rank + 1) % ranks;
    for (int is_allocated = 0; is_allocated < 2; is_allocated++) {
        long sum = 0, same = 1;
        open_window(is_allocated, 1);
        MPI_Win_lock_all(0, win);
        for (int round = 0; round < ROUNDS; round++) {
            for (int left = round % 5 < 3 ? 1 : round % 3; left > 0; left--, sum++)
                MPI_Accumulate(&one, 1, MPI_LONG, next, 0, 1, MPI_LONG, MPI_SUM, win);
            MPI_Win_flush(next, win);
            MPI_Barrier(WORLD);
            EXPECT(*(volatile long *)cells == sum);
            MPI_Barrier(WORLD);
        }
        MPI_Fetch_and_op(&same, &same, MPI_LONG, next, 0, MPI_SUM, win);
        MPI_Win_unlock_all(win);
        MPI_Barrier(WORLD);
        EXPECT(same == sum && cells[0] == sum + 1);
        MPI_Win_free(&win);
    }
}

/* The holder of a lock waits for a message that needs the rank that waits for the lock. */
static void moving(void)
{
    static char bytes[1 << 20];
    MPI_Request request = MPI_REQUEST_NULL;
    open_window(1, 1);
    if (rank == 0)
        MPI_Win_lock(MPI_LOCK_EXCLUSIVE, 0, 0, win);
    MPI_Barrier(WORLD);
    if (rank == 0)
        MPI_Ssend(bytes, sizeof(bytes), MPI_CHAR, 1, 0, WORLD);
    if (rank == 1) {
        MPI_Irecv(bytes, sizeof(bytes), MPI_CHAR, 0, 0, WORLD, &request);
        MPI_Win_lock(MPI_LOCK_SHARED, 0, 0, win);
    }
    if (rank < 2)
        MPI_Win_unlock(0, win);
    /* NOLINTNEXTLINE(clang-analyzer-optin.mpi.MPI-Checker): the request may be null */
    MPI_Wait(&request, MPI_STATUS_IGNORE);
    MPI_Win_free(&win);
}

/* More than an origin may be ahead, in pairs whose padding must stay as it is. */
static void pairs(void)
{
    enum { COUNT = 800000 };
    static struct pair {
        double value;
        int index, padding;
    } own[COUNT], *all;
    open_window(0, 2 * (size_t)COUNT);
    all = (void *)cells;
    for (int i = 0; i < COUNT; i++)
        own[i] = (struct pair){i % ranks == rank ? 2 : 1, rank, -1};
    MPI_Win_fence(0, win);
    MPI_Accumulate(own, COUNT, MPI_DOUBLE_INT, 0, 0, COUNT, MPI_DOUBLE_INT, MPI_MAXLOC, win);
    MPI_Win_fence(0, win);
    for (int i = 0; rank == 0 && i < COUNT; i++)
        EXPECT(all[i].value == 2 && all[i].index == i % ranks && all[i].padding == 0);
    MPI_Win_free(&win);
}

static void shared(void)
{
    MPI_Comm host;
    MPI_Aint size;
    int place, count, unit;
    char *own, *first;
    MPI_Comm_split_type(WORLD, MPI_COMM_TYPE_SHARED, 0, MPI_INFO_NULL, &host);
    MPI_Comm_rank(host, &place);
    MPI_Comm_size(host, &count);
    MPI_Win_allocate_shared(place > 0 ? 3 : 0, 1, MPI_INFO_NULL, host, &own, &win);
    memset(own, place, place > 0 ? 3 : 0);
    MPI_Win_fence(0, win);
    MPI_Win_shared_query(win, MPI_PROC_NULL, &size, &unit, &first);
    for (int i = 0; i < 3 * (count - 1); i++)
        EXPECT(size == 3 && first[i] == 1 + i / 3);
    MPI_Win_free(&win);
    MPI_Info loose;
    MPI_Info_create(&loose);
    MPI_Info_set(loose, "alloc_shared_noncontig", "true");
    MPI_Win_allocate_shared(place > 0 ? 3 : 0, 1, loose, host, &own, &win);
    MPI_Win_shared_query(win, 0, &size, &unit, &first);
    EXPECT(size == 0 && !first);
    MPI_Win_free(&win);
    MPI_Comm_set_errhandler(WORLD, MPI_ERRORS_RETURN);
    if (count < ranks)
        EXPECT(MPI_Win_allocate_shared(1, 1, MPI_INFO_NULL, WORLD, &own, &win) ==
               MPI_ERR_RMA_SHARED);
    EXPECT(MPI_Win_allocate(rank > 0 ? 8 : -8, 1, MPI_INFO_NULL, WORLD, &own, &win) ==
           MPI_ERR_SIZE);
    EXPECT(MPI_Win_allocate(1L << 46, 1, MPI_INFO_NULL, WORLD, &own, &win) == MPI_ERR_NO_MEM);
    MPI_Comm_set_errhandler(WORLD, MPI_ERRORS_ARE_FATAL);
}

/* On one host. The kernel lists a thread for a moment after it was joined. */
static void unpaid(void)
{
    open_window(1, 1);
    EXPECT(thread_count() == 1);
    MPI_Win_free(&win);
    open_window(0, 1);
    EXPECT(thread_count() == 2);
    MPI_Win_free(&win);
    while (thread_count() > 1)
        sched_yield();
}

/* Counts the times that the other threads have gone to sleep. */
static long other_sleeps(void)
{
    struct rusage all, own;
    getrusage(RUSAGE_THREAD, &own);
    getrusage(RUSAGE_SELF, &all);
    return all.ru_nvcsw - own.ru_nvcsw;
}

static void sum_ranks(void)
{
    int sum;
    MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, WORLD);
}

static void add_to_next(void)
{
    MPI_Accumulate(&one, 1, MPI_LONG, (rank + 1) % ranks, 0, 1, MPI_LONG, MPI_SUM, win);
    MPI_Win_flush((rank + 1) % ranks, win);
}

/* The thread rightly takes over from a rank that others keep off its processor. So this repeats
 * until one series of steps has been calm in all ranks. */
static long await_calm(void (*step)(void))
{
    enum { STEPS = 20 };
    long steps = 0;
    for (int is_calm = 0; !is_calm; steps += STEPS) {
        const long before = other_sleeps();
        for (int i = 0; i < STEPS; i++)
            step();
        is_calm = other_sleeps() - before < STEPS / 4;
        MPI_Allreduce(MPI_IN_PLACE, &is_calm, 1, MPI_INT, MPI_MIN, WORLD);
    }
    return steps;
}

static void await_rest(void)
{
    for (long before = -1; other_sleeps() != before; usleep(20000))
        before = other_sleeps();
}

/* Neither messages nor requests wake the thread of a rank that waits, and nothing wakes that of a
 * rank that computes. */
static void undisturbed(void)
{
    open_window(0, 1);
    await_calm(sum_ranks);
    MPI_Win_lock_all(0, win);
    const long additions = await_calm(add_to_next);
    MPI_Win_unlock_all(win);
    EXPECT(cells[0] == additions);
    await_rest();
    MPI_Win_free(&win);
}

static void *add_ones(void *unused)
{
    for (int round = 0; round < ROUNDS; round++) {
        long former = -1;
        MPI_Fetch_and_op(&one, &former, MPI_LONG, round % ranks, 0, MPI_SUM, win);
        MPI_Win_flush(round % ranks, win);
        EXPECT(former >= 0);
    }
    return NULL;
}

static void threads(void)
{
    pthread_t all[THREADS];
    long sum;
    open_window(0, 1);
    MPI_Win_lock_all(MPI_MODE_NOCHECK, win);
    for (int i = 0; i < THREADS; i++)
        pthread_create(&all[i], NULL, add_ones, NULL);
    for (int i = 0; i < THREADS; i++)
        pthread_join(all[i], NULL);
    MPI_Win_unlock_all(win);
    MPI_Barrier(WORLD);
    MPI_Allreduce(cells, &sum, 1, MPI_LONG, MPI_SUM, WORLD);
    EXPECT(sum == (long)ranks * THREADS * ROUNDS);
    MPI_Win_free(&win);
}

static void errors(void)
{
    const int next = (rank + 1) % ranks;
    long values[3] = {0};
    open_window(0, 2);
    MPI_Win_set_errhandler(win, MPI_ERRORS_RETURN);
    EXPECT(MPI_Put(values, 1, MPI_LONG, next, 0, 1, MPI_LONG, win) == MPI_ERR_RMA_SYNC);
    EXPECT(MPI_Win_unlock(next, win) == MPI_ERR_RMA_SYNC);
    EXPECT(MPI_Win_complete(win) == MPI_ERR_RMA_SYNC && MPI_Win_wait(win) == MPI_ERR_RMA_SYNC);
    EXPECT(MPI_Win_attach(win, values, 8) == MPI_ERR_RMA_FLAVOR);
    MPI_Win_fence(0, win);
    MPI_Win_lock(MPI_LOCK_SHARED, next, 0, win);
    MPI_Win_unlock(next, win);
    EXPECT(MPI_Put(values, 1, MPI_LONG, next, 0, 1, MPI_LONG, win) == MPI_ERR_RMA_SYNC);
    MPI_Win_lock_all(0, win);
    EXPECT(MPI_Accumulate(values, 0, MPI_LONG, 0, 0, 0, MPI_DOUBLE, MPI_SUM, win) == MPI_SUCCESS);
    EXPECT(MPI_Put(values, 2, MPI_LONG, next, 1, 2, MPI_LONG, win) == MPI_ERR_RMA_RANGE);
    EXPECT(MPI_Get(values, 1, MPI_LONG, next, 1L << 61, 1, MPI_LONG, win) == MPI_ERR_RMA_RANGE);
    EXPECT(MPI_Get(values, 1, MPI_LONG, next, 0, 2, MPI_LONG, win) == MPI_ERR_TRUNCATE);
    EXPECT(MPI_Get(values, 1, MPI_LONG, ranks, 0, 1, MPI_LONG, win) == MPI_ERR_RANK);
    EXPECT(MPI_Accumulate(values, 1, MPI_LONG, 0, 0, 1, MPI_DOUBLE, MPI_SUM, win) == MPI_ERR_TYPE);
    EXPECT(MPI_Accumulate(values, 1, MPI_FLOAT, 0, 0, 1, MPI_FLOAT, MPI_BOR, win) == MPI_ERR_OP);
#ifdef MPICH
    EXPECT(MPI_Compare_and_swap(&one, &one, values, MPI_DOUBLE, 0, 0, win) == MPI_ERR_TYPE);
#endif
    EXPECT(MPI_Put(values, 3, MPI_LONG, MPI_PROC_NULL, 0, 3, MPI_LONG, win) == MPI_SUCCESS);
    EXPECT(MPI_Win_fence(0, win) == MPI_ERR_RMA_SYNC && MPI_Win_free(&win) == MPI_ERR_RMA_SYNC);
    MPI_Win_unlock_all(win);
    MPI_Win_free(&win);
}

/* Of three cells, the first two are attached one by one. */
static void dynamic(void)
{
    const int next = (rank + 1) % ranks;
    long own[3] = {0}, values[3] = {7, 8, 9};
    MPI_Aint address, all[16];
    MPI_Win_create_dynamic(MPI_INFO_NULL, WORLD, &win);
    MPI_Win_set_errhandler(win, MPI_ERRORS_RETURN);
    EXPECT(!MPI_Win_attach(win, own + 1, sizeof(long)) && !MPI_Win_attach(win, own, sizeof(long)));
    EXPECT(MPI_Win_attach(win, own + 1, 2 * sizeof(long)) == MPI_ERR_RMA_ATTACH);
    MPI_Get_address(own, &address);
    MPI_Allgather(&address, 1, MPI_AINT, all, 1, MPI_AINT, WORLD);
    MPI_Win_fence(0, win);
    MPI_Put(values, 3, MPI_LONG, next, all[next], 3, MPI_LONG, win);
    EXPECT(MPI_Win_fence(0, win) == MPI_ERR_RMA_RANGE && own[2] == 0);
    MPI_Put(values, 2, MPI_LONG, next, all[next], 2, MPI_LONG, win);
    EXPECT(MPI_Win_fence(0, win) == MPI_SUCCESS && own[1] == 8);
    EXPECT(!MPI_Win_detach(win, own) && MPI_Win_detach(win, own) == MPI_ERR_BASE);
    MPI_Win_fence(0, win);
    MPI_Get(values + 2, 1, MPI_LONG, next, all[next], 1, MPI_LONG, win);
    EXPECT(MPI_Win_fence(0, win) == MPI_ERR_RMA_RANGE && values[2] == 9);
    MPI_Win_free(&win);
}

static int noted;

static int note_deletion(MPI_Win owner, int key, void *value, void *state)
{
    noted = owner == win && value == &noted;
    return MPI_SUCCESS;
}

static void note_error(MPI_Win *owner, int *code, ...)
{
    noted = *owner == win ? *code : -1;
}

static void books(void)
{
    char name[MPI_MAX_OBJECT_NAME];
    MPI_Errhandler handler;
    MPI_Aint *size;
    void *base;
    int *flavor, flag, key;
    open_window(1, 2);
    MPI_Win_get_attr(win, MPI_WIN_BASE, &base, &flag);
    MPI_Win_get_attr(win, MPI_WIN_SIZE, &size, &flag);
    MPI_Win_get_attr(win, MPI_WIN_CREATE_FLAVOR, &flavor, &flag);
    EXPECT(base == cells && *size == 2 * sizeof(long) && *flavor == MPI_WIN_FLAVOR_ALLOCATE);
    MPI_Win_set_name(win, "grid");
    MPI_Win_get_name(MPI_Win_f2c(MPI_Win_c2f(win)), name, &flag);
    EXPECT(strcmp(name, "grid") == 0 && flag == 4);
    MPI_Win_create_errhandler(note_error, &handler);
    MPI_Win_set_errhandler(win, handler);
    MPI_Errhandler_free(&handler);
    EXPECT(MPI_Win_lock(0, 0, 0, win) == MPI_ERR_LOCKTYPE && noted == MPI_ERR_LOCKTYPE);
    MPI_Win_create_keyval(MPI_WIN_DUP_FN, note_deletion, &key, NULL);
    MPI_Win_set_attr(win, key, &noted);
    MPI_Win_free(&win);
    EXPECT(noted == 1 && win == MPI_WIN_NULL);
}

static int has_hint(const char *key, const char *expected)
{
    char value[32] = "";
    int flag;
    MPI_Info info;
    MPI_Win_get_info(win, &info);
    MPI_Info_get(info, key, sizeof(value) - 1, value, &flag);
    MPI_Info_free(&info);
    return strcmp(value, expected) == 0;
}

static void hints(void)
{
    MPI_Info info;
    MPI_Info_create(&info);
    MPI_Info_set(info, "no_locks", "true");
    MPI_Info_set(info, "colour", "red");
    MPI_Win_create_dynamic(info, WORLD, &win);
    EXPECT(has_hint("no_locks", "true") && has_hint("colour", ""));
    EXPECT(has_hint("accumulate_ops", "same_op_no_op"));
    MPI_Info_delete(info, "no_locks");
    MPI_Info_set(info, "accumulate_ops", "same_op");
    MPI_Win_set_info(win, info);
    MPI_Info_free(&info);
    EXPECT(has_hint("no_locks", "true") && has_hint("accumulate_ops", "same_op"));
    MPI_Win_free(&win);
}

/* Rank 1 makes another collective call. */
static void astray(void)
{
    int64_t numbers[4] = {0, 0, 5, 5};
    if (rank == 1)
        MPI_Allreduce(MPI_IN_PLACE, numbers, 4, MPI_INT64_T, MPI_MAX, WORLD);
    else
        open_window(0, 1);
}

/* All ranks start before they post. */
static void tested(void)
{
    MPI_Group all;
    open_window(0, 1);
    MPI_Win_get_group(win, &all);
    MPI_Win_start(all, 0, win);
    MPI_Win_post(all, 0, win);
    MPI_Put(&one, 1, MPI_LONG, (rank + 1) % ranks, 0, 1, MPI_LONG, win);
    MPI_Win_complete(win);
    for (int is_over = 0; !is_over;)
        MPI_Win_test(win, &is_over);
    EXPECT(*cells == 1);
    MPI_Win_free(&win);
}

/* Rank 1 works until the file "go" exists, and rank 0 waits for it. */
static void working(void)
{
    open_window(0, 1);
    while (rank == 1 && access("go", F_OK) < 0)
        usleep(10000);
    MPI_Recv(NULL, 0, MPI_INT, rank == 0 ? 1 : MPI_PROC_NULL, 5, WORLD, MPI_STATUS_IGNORE);
    MPI_Send(NULL, 0, MPI_INT, rank == 1 ? 0 : MPI_PROC_NULL, 5, WORLD);
    MPI_Win_free(&win);
}

static void fatal(void)
{
    MPI_Comm_set_errhandler(WORLD, MPI_ERRORS_RETURN);
    open_window(1, 1);
    MPI_Win_fence(0, win);
    MPI_Accumulate(&one, 1, MPI_LONG, 0, 1, 1, MPI_LONG, MPI_SUM, win);
}

/* Rank 0 tells rank 2 that it has written a file, only through rank 1's window. */
static void announced(void)
{
    long flag = 0;
    open_window(0, 1);
    MPI_Win_lock_all(MPI_MODE_NOCHECK, win);
    if (rank == 0) {
        EXPECT(system("echo new >deck") == 0);
        MPI_Accumulate(&one, 1, MPI_LONG, 1, 0, 1, MPI_LONG, MPI_SUM, win);
    }
    while (rank == 2 && !flag) {
        MPI_Fetch_and_op(NULL, &flag, MPI_LONG, 1, 0, MPI_NO_OP, win);
        MPI_Win_flush(1, win);
    }
    if (rank == 2) {
        EXPECT(system("cat deck") == 0);
        MPI_Put(&one, 1, MPI_LONG, 0, 0, 1, MPI_LONG, win);
    }
    while (rank == 0 && !*(volatile long *)cells)
        sched_yield();
    MPI_Win_unlock_all(win);
    MPI_Win_free(&win);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"contend", contend},     {"passive", passive},         {"moving", moving},
                 {"pairs", pairs},         {"shared", shared},           {"unpaid", unpaid},
                 {"threads", threads},     {"errors", errors},           {"dynamic", dynamic},
                 {"books", books},         {"tested", tested},           {"fatal", fatal},
                 {"announced", announced}, {"working", working},         {"hints", hints},
                 {"astray", astray},       {"undisturbed", undisturbed}, {"flushed", flushed}};
    const int has_threads = strcmp(argv[1], "threads") == 0;
    int provided, done = 0;
    MPI_Init_thread(&argc, &argv, has_threads ? MPI_THREAD_MULTIPLE : MPI_THREAD_SINGLE, &provided);
    MPI_Comm_rank(WORLD, &rank);
    MPI_Comm_size(WORLD, &ranks);
    for (int i = 1; i < argc; i++)
        for (size_t j = 0; j < sizeof(cases) / sizeof(*cases); j++)
            if (strcmp(argv[i], cases[j].name) == 0) {
                cases[j].run();
                done++;
            }
    EXPECT(done == argc - 1);
    return MPI_Finalize();
}
