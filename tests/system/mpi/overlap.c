/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks that long operations between hosts advance while a rank makes no call. The first argument
 * is the thread level, and each further one names a case. A case hangs if nothing advances. */
#define _GNU_SOURCE
#include "expect.h"

#include <dlfcn.h>
#include <fenv.h>
#include <float.h>
#include <glob.h>
#include <mpi.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker) */
enum { COUNT = 40000, WINDOW_COUNT = 1200000, EAGER_COUNT = 8192, THREADS = 3 };
#define WORLD MPI_COMM_WORLD

static int rank, size, other, turn;
static double out[WINDOW_COUNT], in[WINDOW_COUNT], expected[COUNT];
static pthread_t main_thread;
static atomic_int calls_elsewhere, calls_here;

static double item(int sender, int index)
{
    return 1 + sender + (3 * turn) + (1024.0 * index);
}

static void prepare(int count)
{
    turn++;
    for (int i = 0; i < count; i++) {
        out[i] = item(rank, i);
        in[i] = 0;
    }
}

static void expect_items(const double *items, int sender, int count)
{
    for (int i = 0; i < count; i++)
        EXPECT(items[i] == item(sender, i));
}

static void await_item(int index)
{
    while (((volatile double *)in)[index] == 0)
        poll(NULL, 0, 1);
}

/* The rank |idle| makes no call until all others have come here. */
static void meet_outside(int idle)
{
    char name[4096];
    for (int busy = 0; busy < size; busy++) {
        snprintf(name, sizeof(name), "%s/%d.%d", getenv("FLAGS"), turn, busy);
        if (rank == busy && busy != idle)
            EXPECT(mkdir(name, 0700) == 0);
        while (rank == idle && busy != idle && access(name, F_OK) != 0)
            poll(NULL, 0, 1);
    }
}

static void finish(MPI_Request *request)
{
    MPI_Wait(request, MPI_STATUS_IGNORE);
    if (*request != MPI_REQUEST_NULL)
        MPI_Request_free(request);
}

/* ---- messages ---- */

static void start_send(int way, int count, MPI_Request *request)
{
    static char attached[sizeof(out) + MPI_BSEND_OVERHEAD];
    *request = MPI_REQUEST_NULL;
    if (way == 0) {
        MPI_Isend(out, count, MPI_DOUBLE, 1, 0, WORLD, request);
    } else if (way == 1) {
        MPI_Issend(out, count, MPI_DOUBLE, 1, 0, WORLD, request);
        MPI_Request_free(request);
    } else if (way == 2) {
        MPI_Send_init(out, count, MPI_DOUBLE, 1, 0, WORLD, request);
        MPI_Start(request);
    } else if (way == 3) {
        MPI_Isendrecv(out, count, MPI_DOUBLE, 1, 0, in, 1, MPI_DOUBLE, MPI_PROC_NULL, 0, WORLD,
                      request);
    } else {
        MPI_Buffer_attach(attached, sizeof(attached));
        MPI_Bsend(out, count, MPI_DOUBLE, 1, 0, WORLD);
    }
}

static void sends(void)
{
    for (int way = 0; way < 5; way++) {
        const int count = way == 0 ? EAGER_COUNT + 1 : COUNT;
        MPI_Request request = MPI_REQUEST_NULL;
        prepare(count);
        if (rank == 0) {
            start_send(way, count, &request);
        } else {
            MPI_Recv(in, count, MPI_DOUBLE, 0, 0, WORLD, MPI_STATUS_IGNORE);
            expect_items(in, 0, count);
        }
        meet_outside(0);
        finish(&request);
    }
}

static void start_receive(int way, MPI_Request *request)
{
    MPI_Message message;
    if (way < 2) {
        MPI_Irecv(in, COUNT, MPI_DOUBLE, way == 0 ? 0 : MPI_ANY_SOURCE, 0, WORLD, request);
    } else if (way == 2) {
        MPI_Recv_init(in, COUNT, MPI_DOUBLE, 0, 0, WORLD, request);
        MPI_Start(request);
    } else {
        MPI_Mprobe(0, 0, WORLD, &message, MPI_STATUS_IGNORE);
        MPI_Imrecv(in, COUNT, MPI_DOUBLE, &message, request);
    }
}

static void receives(void)
{
    for (int way = 0; way < 4; way++) {
        MPI_Request request;
        prepare(COUNT);
        if (rank == 0) {
            MPI_Send(out, COUNT, MPI_DOUBLE, 1, 0, WORLD);
            continue;
        }
        start_receive(way, &request);
        await_item(COUNT - 1);
        finish(&request);
        expect_items(in, 0, COUNT);
    }
}

/* More than a receiver grants at a time. */
static void exchange(void)
{
    MPI_Request requests[2];
    prepare(WINDOW_COUNT);
    MPI_Irecv(in, WINDOW_COUNT, MPI_DOUBLE, other, 0, WORLD, &requests[0]);
    MPI_Isend(out, WINDOW_COUNT, MPI_DOUBLE, other, 0, WORLD, &requests[1]);
    await_item(WINDOW_COUNT - 1);
    MPI_Waitall(2, requests, MPI_STATUSES_IGNORE);
    expect_items(in, other, WINDOW_COUNT);
}

/* The program takes its turn back at all stages of a transfer. */
static void *interrupt_transfers(void *number)
{
    const int tag = *(int *)number;
    unsigned seed = (unsigned)(tag + (THREADS * rank));
    double *mine = in + ((size_t)tag * COUNT);
    for (int round = 0; round < 40; round++) {
        MPI_Request requests[2];
        int is_done = 0, word;
        memset(mine, 0, COUNT * sizeof(*mine));
        MPI_Irecv(mine, COUNT, MPI_DOUBLE, other, tag, WORLD, &requests[0]);
        MPI_Isend(out, COUNT, MPI_DOUBLE, other, tag, WORLD, &requests[1]);
        for (int pause = 0; pause < 4 && !is_done; pause++) {
            usleep((unsigned)rand_r(&seed) % 600);
            if (rand_r(&seed) % 2)
                MPI_Comm_rank(WORLD, &word);
            else
                MPI_Testall(2, requests, &is_done, MPI_STATUSES_IGNORE);
        }
        MPI_Sendrecv(&round, 1, MPI_INT, other, THREADS + tag, &word, 1, MPI_INT, other,
                     THREADS + tag, WORLD, MPI_STATUS_IGNORE);
        MPI_Waitall(2, requests, MPI_STATUSES_IGNORE);
        EXPECT(word == round);
        expect_items(mine, other, COUNT);
    }
    return NULL;
}

static void interrupted(void)
{
    static int numbers[THREADS] = {0, 1, 2};
    pthread_t threads[THREADS];
    int level;
    MPI_Query_thread(&level);
    const int count = level == MPI_THREAD_MULTIPLE ? THREADS : 1;
    prepare(COUNT);
    for (int i = 1; i < count; i++)
        EXPECT(pthread_create(&threads[i], NULL, interrupt_transfers, &numbers[i]) == 0);
    interrupt_transfers(&numbers[0]);
    for (int i = 1; i < count; i++)
        pthread_join(threads[i], NULL);
}

/* ---- collective calls ---- */

static void start_collective(int way, double *result, MPI_Request *request)
{
    if (way == 0) {
        MPI_Iallreduce(out, result, COUNT, MPI_DOUBLE, MPI_SUM, WORLD, request);
    } else if (way == 1) {
        MPI_Ialltoall(out, COUNT / size, MPI_DOUBLE, result, COUNT / size, MPI_DOUBLE, WORLD,
                      request);
    } else {
        memcpy(result, out, COUNT * sizeof(*out));
        MPI_Bcast_init(result, COUNT, MPI_DOUBLE, 1, WORLD, MPI_INFO_NULL, request);
        MPI_Start(request);
    }
}

/* The last turn also shows that the background rounds as the program does by then. */
static void collectives(void)
{
    for (int idle = 0; idle < size; idle++) {
        fesetround(idle == size - 1 ? FE_UPWARD : FE_TONEAREST);
        for (int way = 0; way < 3; way++) {
            MPI_Request request;
            prepare(COUNT);
            for (int i = 0; i < COUNT; i++)
                out[i] /= 7;
            start_collective(way, way == 0 ? in : expected, &request);
            if (rank == idle)
                meet_outside(idle);
            finish(&request);
            if (rank != idle)
                meet_outside(idle);
            if (way == 0)
                MPI_Allreduce(out, expected, COUNT, MPI_DOUBLE, MPI_SUM, WORLD);
            for (int i = 0; i < COUNT; i++) {
                const int share = COUNT / size;
                const double moved[] = {in[i], item(i / share, (rank * share) + (i % share)) / 7,
                                        item(1, i) / 7};
                EXPECT(expected[i] == moved[way]);
            }
        }
    }
    fesetround(FE_TONEAREST);
}

static void note_call(void)
{
    if (pthread_equal(pthread_self(), main_thread))
        calls_here++;
    else
        calls_elsewhere++;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): MPI prescribes the type */
static void add(void *from, void *to, int *count, MPI_Datatype *type)
{
    note_call();
    for (int i = 0; i < *count; i++)
        ((double *)to)[i] += ((double *)from)[i];
}

/* The operands are granted first, so they have arrived when the message has. */
static void own_reduction(void)
{
    MPI_Op op;
    MPI_Op_create(add, 1, &op);
    for (int polls = 0; polls < 2; polls++) {
        MPI_Request requests[3];
        prepare(COUNT);
        calls_here = 0;
        MPI_Iallreduce(out, expected, COUNT, MPI_DOUBLE, op, WORLD, &requests[0]);
        MPI_Irecv(in, COUNT, MPI_DOUBLE, other, 0, WORLD, &requests[1]);
        MPI_Isend(out, COUNT, MPI_DOUBLE, other, 0, WORLD, &requests[2]);
        await_item(COUNT - 1);
        for (int is_done = 0; polls && !is_done;)
            MPI_Test(&requests[0], &is_done, MPI_STATUS_IGNORE);
        MPI_Waitall(3, requests, MPI_STATUSES_IGNORE);
        EXPECT(calls_here > 0 && calls_elsewhere == 0);
        for (int i = 0; i < COUNT; i++)
            EXPECT(expected[i] == item(0, i) + item(1, i));
    }
    MPI_Op_free(&op);
}

/* ---- the thread ---- */

/* How often the threads other than the main one have left a processor; -1 if there are none. */
static long count_switches(void)
{
    glob_t found;
    char line[256];
    long sum = -1;
    EXPECT(glob("/proc/self/task/*/status", 0, NULL, &found) == 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        if (strtol(found.gl_pathv[i] + strlen("/proc/self/task/"), NULL, 10) == getpid())
            continue;
        FILE *status = fopen(found.gl_pathv[i], "re");
        sum += sum < 0 ? 1 : 0;
        while (status && fgets(line, sizeof(line), status))
            sum += strstr(line, "ctxt_switches:") ? strtol(strchr(line, ':') + 1, NULL, 10) : 0;
        if (status)
            fclose(status);
    }
    globfree(&found);
    return sum;
}

static void await_rest(int makes_calls)
{
    for (long before = -1, now = count_switches(); now != before; now = count_switches()) {
        before = now;
        for (int i = 0, word; i < 50; i++) {
            poll(NULL, 0, 1);
            if (makes_calls)
                MPI_Comm_rank(WORLD, &word);
        }
    }
}

/* The thread sleeps without a timer after its work, and while it waits for a message. */
static void idle(void)
{
    MPI_Request request;
    EXPECT(count_switches() >= 0);
    await_rest(1);
    MPI_Irecv(in, COUNT, MPI_DOUBLE, other, 0, WORLD, &request);
    await_rest(0);
    MPI_Cancel(&request);
    finish(&request);
}

static void exchange_with(int peer, int count)
{
    MPI_Request requests[2];
    MPI_Irecv(in, count, MPI_DOUBLE, peer, 0, WORLD, &requests[0]);
    MPI_Isend(out, count, MPI_DOUBLE, peer, 0, WORLD, &requests[1]);
    MPI_Waitall(2, requests, MPI_STATUSES_IGNORE);
}

/* Ranks 0 and 2 share a host. */
static void no_thread(void)
{
    MPI_Request request;
    exchange_with(rank ^ 1, EAGER_COUNT);
    exchange_with(rank ^ 2, COUNT);
    MPI_Allreduce(out, in, COUNT, MPI_DOUBLE, MPI_SUM, WORLD);
    MPI_Iallreduce(out, in, 100, MPI_DOUBLE, MPI_SUM, WORLD, &request);
    finish(&request);
    EXPECT(count_switches() < 0);
}

static int take_pvm_message(int buffer)
{
    note_call();
    return 0;
}

static void pvm_handler(void)
{
    enum { TAG = 77 };
    int (*add_handler)(int, int, int, int (*)(int)) = dlsym(RTLD_DEFAULT, "pvm_addmhf");
    int (*remove_handler)(int) = dlsym(RTLD_DEFAULT, "pvm_delmhf");
    int (*send)(int, int, void *, int, int) = dlsym(RTLD_DEFAULT, "pvm_psend");
    int (*own_tid)(void) = dlsym(RTLD_DEFAULT, "pvm_mytid");
    MPI_Request request;
    calls_here = 0;
    const int handler = add_handler(own_tid(), TAG, -1, take_pvm_message);
    MPI_Irecv(in, COUNT, MPI_DOUBLE, other, 0, WORLD, &request);
    EXPECT(handler >= 0 && send(own_tid(), TAG, "", 0, 1) == 0);
    await_rest(0);
    MPI_Send(out, COUNT, MPI_DOUBLE, other, 0, WORLD);
    finish(&request);
    EXPECT(calls_here == 1 && calls_elsewhere == 0 && remove_handler(handler) == 0);
}

/* The rest of the outer call must not meet the thread. */
static int receive_in_callback(MPI_Comm comm, int key, void *value, void *request)
{
    MPI_Irecv(in, COUNT, MPI_DOUBLE, other, 0, WORLD, request);
    EXPECT(count_switches() < 0);
    return MPI_SUCCESS;
}

static void callback(void)
{
    MPI_Request request;
    int key;
    MPI_Comm_create_keyval(MPI_COMM_NULL_COPY_FN, receive_in_callback, &key, &request);
    MPI_Comm_set_attr(WORLD, key, NULL);
    prepare(COUNT);
    MPI_Comm_delete_attr(WORLD, key);
    MPI_Send(out, COUNT, MPI_DOUBLE, other, 0, WORLD);
    finish(&request);
    expect_items(in, other, COUNT);
}

static void leave_at_trap(int number)
{
    _exit(number);
}

static void trap(void)
{
    MPI_Request request;
    signal(SIGFPE, leave_at_trap);
    feenableexcept(FE_OVERFLOW);
    for (int i = 0; i < COUNT; i++)
        out[i] = DBL_MAX;
    MPI_Iallreduce(out, in, COUNT, MPI_DOUBLE, MPI_SUM, WORLD, &request);
    for (;;)
        pause();
}

static void deadlock(void)
{
    MPI_Request request;
    MPI_Irecv(in, COUNT, MPI_DOUBLE, other, 0, WORLD, &request);
    finish(&request);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"sends", sends},
                 {"receives", receives},
                 {"exchange", exchange},
                 {"interrupted", interrupted},
                 {"collectives", collectives},
                 {"own_reduction", own_reduction},
                 {"idle", idle},
                 {"no_thread", no_thread},
                 {"pvm_handler", pvm_handler},
                 {"callback", callback},
                 {"trap", trap},
                 {"deadlock", deadlock}};
    const int level = strcmp(argv[1], "multiple") == 0 ? MPI_THREAD_MULTIPLE : MPI_THREAD_SINGLE;
    int provided, found = 0;
    main_thread = pthread_self();
    MPI_Init_thread(&argc, &argv, level, &provided);
    MPI_Comm_rank(WORLD, &rank);
    MPI_Comm_size(WORLD, &size);
    other = 1 - rank;
    for (int i = 2; i < argc; i++) {
        for (size_t k = 0; k < sizeof(cases) / sizeof(*cases); k++) {
            if (strcmp(argv[i], cases[k].name) == 0) {
                cases[k].run();
                MPI_Barrier(WORLD);
                found++;
            }
        }
    }
    EXPECT(found == argc - 2);
    return MPI_Finalize();
}
/* NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker) */
