/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks the promises of pvm-mpi(7) about messages. Each argument names a case. Most involve ranks
 * 0 and 1 alone. */
#include "expect.h"

#include <mpi.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

/* The analyzer knows only a few of the calls that start or complete a request.
 * NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker) */
enum { KIB = 1024, MIB = 1024 * KIB, EAGER = 64 * KIB, AHEAD = 128 * MIB / EAGER, THREADS = 4 };
#define WORLD MPI_COMM_WORLD

static int rank, size, other;
static char bytes[MIB];

static long peak_mib(void)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_maxrss / KIB;
}

/* Both ranks send 128 MiB before they receive. */
static void buffering(void)
{
    for (int i = 0; i < AHEAD; i++)
        MPI_Send(bytes, EAGER, MPI_CHAR, other, i, WORLD);
    for (int i = AHEAD - 1; i >= 0; i--)
        MPI_Recv(bytes, EAGER, MPI_CHAR, other, i, WORLD, MPI_STATUS_IGNORE);
}

/* Rank 0 gets 1 GiB ahead. That takes no more memory, and holds up nothing else. */
static void held_back(void)
{
    enum { SENDS = 8 * AHEAD, LATE = SENDS };
    static MPI_Request requests[SENDS];
    int sum, is_done;
    for (int i = 0; rank == 0 && i < SENDS; i++)
        MPI_Isend(bytes + i, EAGER, MPI_CHAR, 1, i, WORLD, &requests[i]);
    MPI_Allreduce(&size, &sum, 1, MPI_INT, MPI_SUM, WORLD);
    MPI_Sendrecv_replace(&sum, 1, MPI_INT, other, LATE, other, LATE, WORLD, MPI_STATUS_IGNORE);
    if (rank == 0) {
        MPI_Test(&requests[SENDS - 1], &is_done, MPI_STATUS_IGNORE);
        EXPECT(!is_done);
    }
    MPI_Barrier(WORLD);
    if (rank == 0)
        MPI_Waitall(SENDS, requests, MPI_STATUSES_IGNORE);
    for (int i = 0; rank == 1 && i < SENDS; i++) {
        MPI_Status status;
        MPI_Recv(bytes, EAGER, MPI_CHAR, 0, MPI_ANY_TAG, WORLD, &status);
        EXPECT(status.MPI_TAG == i);
    }
    EXPECT(peak_mib() < 600);
}

/* A synchronous send is not done although its receiver has seen the message. */
static void synchronous(void)
{
    MPI_Request request;
    int is_done;
    MPI_Issend(bytes, 1, MPI_CHAR, other, 0, WORLD, &request);
    MPI_Probe(other, 0, WORLD, MPI_STATUS_IGNORE);
    MPI_Barrier(WORLD);
    MPI_Test(&request, &is_done, MPI_STATUS_IGNORE);
    EXPECT(!is_done);
    MPI_Barrier(WORLD);
    MPI_Recv(bytes + 1, 1, MPI_CHAR, other, 0, WORLD, MPI_STATUS_IGNORE);
    MPI_Wait(&request, MPI_STATUS_IGNORE);
}

/* Lengths on both sides of those up to which the bytes travel with the offer. They arrive before
 * and after their receive, which has a gap behind each byte or too little room. */
static void synchronous_lengths(void)
{
    static const int lengths[] = {0, 1, 17, 544, 545, 8 * KIB, (8 * KIB) + 1, EAGER, EAGER + 1};
    MPI_Datatype spaced;
    MPI_Comm comm;
    MPI_Comm_dup(WORLD, &comm);
    MPI_Comm_set_errhandler(comm, MPI_ERRORS_RETURN);
    MPI_Type_create_resized(MPI_CHAR, 0, 2, &spaced);
    MPI_Type_commit(&spaced);
    for (size_t turn = 0; turn < 8 * sizeof(lengths) / sizeof(*lengths); turn++) {
        const int length = lengths[turn / 8], is_early = turn & 1, stride = turn & 2 ? 2 : 1;
        const int room = turn & 4 ? length / 2 : length;
        MPI_Datatype type = stride == 2 ? spaced : MPI_CHAR;
        char *in = bytes + (MIB / 2);
        MPI_Request requests[2];
        for (int i = 0; i < 2 * length + 2; i++) {
            bytes[i] = (char)(i % 251);
            in[i] = -1;
        }
        if (is_early) {
            MPI_Issend(bytes, length, type, other, 0, comm, &requests[0]);
            MPI_Probe(other, 0, comm, MPI_STATUS_IGNORE);
        }
        MPI_Irecv(in, room, type, other, 0, comm, &requests[1]);
        MPI_Barrier(comm);
        if (!is_early)
            MPI_Issend(bytes, length, type, other, 0, comm, &requests[0]);
        EXPECT(MPI_Wait(&requests[0], MPI_STATUS_IGNORE) == MPI_SUCCESS);
        EXPECT(MPI_Wait(&requests[1], MPI_STATUS_IGNORE) ==
               (room < length ? MPI_ERR_TRUNCATE : MPI_SUCCESS));
        for (int i = 0; i < 2 * length + 2; i++)
            EXPECT(in[i] == (i < room * stride && i % stride == 0 ? bytes[i] : (char)-1));
    }
    MPI_Type_free(&spaced);
    MPI_Comm_free(&comm);
}

/* The sender of so long a message writes half of it, and needs only one call of the receiver. */
static void helped(void)
{
    enum { LENGTH = (3 * MIB) + 1 };
    static unsigned char items[LENGTH + 1];
    char flag[4096];
    MPI_Request request;
    MPI_Comm_set_errhandler(WORLD, MPI_ERRORS_RETURN);
    for (int room = LENGTH - 2; room <= LENGTH + 1; room++) {
        const int length = room < LENGTH ? room : LENGTH;
        for (int i = 0; i <= LENGTH; i++)
            items[i] = rank == 0 ? (unsigned char)((i + room) % 251) : 255;
        snprintf(flag, sizeof(flag), "%s.%d", getenv("FLAG") ? getenv("FLAG") : "", room);
        if (rank == 0) {
            MPI_Send(items, LENGTH, MPI_CHAR, 1, 0, WORLD);
            EXPECT(!getenv("FLAG") || symlink(".", flag) == 0);
            continue;
        }
        MPI_Probe(0, 0, WORLD, MPI_STATUS_IGNORE);
        MPI_Irecv(items, room, MPI_CHAR, 0, 0, WORLD, &request);
        while (getenv("FLAG") && access(flag, F_OK) != 0)
            poll(NULL, 0, 1);
        EXPECT(MPI_Wait(&request, MPI_STATUS_IGNORE) ==
               (room < LENGTH ? MPI_ERR_TRUNCATE : MPI_SUCCESS));
        for (int i = 0; i <= LENGTH; i++)
            EXPECT(items[i] == (i < length ? (i + room) % 251 : 255));
    }
}

static void truncated(void)
{
    MPI_Comm comm;
    MPI_Comm_dup(WORLD, &comm);
    MPI_Comm_set_errhandler(comm, MPI_ERRORS_RETURN);
    for (int length = 8; length <= MIB; length *= 8) {
        memset(bytes, 1 - rank, sizeof(bytes));
        if (rank == 0) {
            MPI_Send(bytes, length, MPI_CHAR, 1, 0, comm);
            continue;
        }
        EXPECT(MPI_Recv(bytes, length - 1, MPI_CHAR, 0, 0, comm, MPI_STATUS_IGNORE) ==
               MPI_ERR_TRUNCATE);
        EXPECT(bytes[length - 2] == 1 && bytes[length - 1] == 0);
    }
    EXPECT(MPI_Bcast(bytes, 8 - rank, MPI_CHAR, 0, comm) ==
           (rank ? MPI_ERR_TRUNCATE : MPI_SUCCESS));
    MPI_Comm_free(&comm);
}

/* With enough ranks on each host, the blocks of a host travel together. A receiver that expects
 * more than the root sends would then find its block in the wrong place. */
static void bundled(void)
{
    MPI_Comm comm;
    MPI_Datatype spaced;
    int all[KIB] = {0}, own[2] = {rank, -1};
    const int root = size - 2;
    MPI_Comm_dup(WORLD, &comm);
    MPI_Comm_set_errhandler(comm, MPI_ERRORS_RETURN);
    MPI_Type_create_resized(MPI_INT, 0, 2 * sizeof(int), &spaced);
    MPI_Type_commit(&spaced);
    EXPECT(MPI_Gather(own, 1, MPI_INT, all, 1, spaced, root, comm) == MPI_SUCCESS);
    EXPECT(MPI_Scatter(all, 1, spaced, own + 1, 1, MPI_INT, root, comm) == MPI_SUCCESS);
    EXPECT(own[1] == rank && all[2 * (size_t)rank] == (rank == root ? rank : 0));
    int failures = MPI_Scatter(all, 1, MPI_INT, own, 2, MPI_INT, root, comm) == MPI_ERR_TRUNCATE;
    MPI_Allreduce(MPI_IN_PLACE, &failures, 1, MPI_INT, MPI_SUM, comm);
    EXPECT(failures > 0);
    MPI_Type_free(&spaced);
    MPI_Comm_free(&comm);
}

static void cancelled(void)
{
    MPI_Request requests[2];
    MPI_Status statuses[2];
    int flag;
    MPI_Irecv(bytes, 1, MPI_CHAR, other, 1, WORLD, &requests[0]);
    MPI_Issend(bytes + 1, 1, MPI_CHAR, other, 2, WORLD, &requests[1]);
    MPI_Cancel(&requests[0]);
    MPI_Cancel(&requests[1]);
    MPI_Waitall(2, requests, statuses);
    for (int i = 0; i < 2; i++)
        EXPECT(MPI_Test_cancelled(&statuses[i], &flag) == MPI_SUCCESS && flag);
    MPI_Barrier(WORLD);
    MPI_Iprobe(other, 2, WORLD, &flag, MPI_STATUS_IGNORE);
    EXPECT(!flag);
}

/* One probe sees a message behind a hundred others that no call has taken in. A directory tells
 * that all are sent, but they may still be in transit, so the attempts get ever more time. */
static void probed(void)
{
    int flag = 0;
    for (int pause_ms = 1; !flag; pause_ms *= 4) {
        EXPECT(pause_ms < 10000);
        for (int tag = 0; rank == 0 && tag <= 100; tag++)
            MPI_Send(bytes, KIB, MPI_CHAR, 1, tag, WORLD);
        EXPECT(rank == 1 || mkdir("sent", S_IRWXU) == 0);
        while (rank == 1 && rmdir("sent") < 0)
            poll(NULL, 0, 1);
        poll(NULL, 0, pause_ms);
        MPI_Iprobe(MPI_ANY_SOURCE, 100, WORLD, &flag, MPI_STATUS_IGNORE);
        for (int tag = 0; rank == 1 && tag <= 100; tag++)
            MPI_Recv(bytes, KIB, MPI_CHAR, 0, tag, WORLD, MPI_STATUS_IGNORE);
        MPI_Bcast(&flag, 1, MPI_INT, 1, WORLD);
    }
}

static void buffered(void)
{
    static char room[MIB + MPI_BSEND_OVERHEAD];
    void *address;
    int length;
    MPI_Buffer_attach(room, sizeof(room));
    memset(bytes, rank, MIB);
    MPI_Bsend(bytes, MIB, MPI_CHAR, other, 0, WORLD);
    MPI_Recv(bytes, MIB, MPI_CHAR, other, 0, WORLD, MPI_STATUS_IGNORE);
    MPI_Buffer_detach(&address, &length);
    EXPECT(bytes[MIB - 1] == other && address == room && length == sizeof(room));
}

/* Each thread talks to its twin, and to the next thread of its own rank. */
static void *talk(void *argument)
{
    MPI_Comm own = *(MPI_Comm *)argument, fresh;
    int number, length, sum, got;
    char name[MPI_MAX_OBJECT_NAME];
    MPI_Comm_get_name(own, name, &length);
    number = name[0] - '0';
    for (int round = 0; round < 200; round++) {
        MPI_Comm_dup(own, &fresh);
        MPI_Allreduce(&number, &sum, 1, MPI_INT, MPI_SUM, fresh);
        MPI_Comm_free(&fresh);
        MPI_Sendrecv(&round, 1, MPI_INT, 0, (number + 1) % THREADS, &got, 1, MPI_INT, 0, number,
                     MPI_COMM_SELF, MPI_STATUS_IGNORE);
        EXPECT(sum == size * number && got == round);
    }
    return NULL;
}

static void threads(void)
{
    pthread_t ids[THREADS];
    MPI_Comm comms[THREADS];
    for (int i = 0; i < THREADS; i++) {
        MPI_Comm_dup(WORLD, &comms[i]);
        MPI_Comm_set_name(comms[i], (char[]){(char)('0' + i), 0});
        EXPECT(pthread_create(&ids[i], NULL, talk, &comms[i]) == 0);
    }
    for (int i = 0; i < THREADS; i++)
        pthread_join(ids[i], NULL);
}

/* The objects that the main thread frees while another one waits in a call with them. */
static struct {
    MPI_Datatype type;
    MPI_Op op;
    MPI_Comm comm;
    sem_t has_added;
} shared;

/* An item is the first and the last of three ints. */
static void create_shared(void)
{
    MPI_Type_vector(2, 1, 2, MPI_INT, &shared.type);
    MPI_Type_commit(&shared.type);
    MPI_Comm_dup(WORLD, &shared.comm);
    MPI_Comm_set_errhandler(shared.comm, MPI_ERRORS_RETURN);
}

static void *send_shared(void *unused)
{
    MPI_Ssend((int[]){1, 0, 2}, 1, shared.type, rank, 0, WORLD);
    return NULL;
}

/* The message is too long, so that the call also needs the communicator's error handler. */
static void *receive_shared(void *unused)
{
    int got[3] = {0};
    MPI_Status status;
    EXPECT(MPI_Sendrecv(NULL, 0, MPI_INT, rank, 0, got, 1, shared.type, MPI_ANY_SOURCE, 1,
                        shared.comm, &status) == MPI_ERR_TRUNCATE);
    EXPECT(got[0] == 1 && got[2] == 2 && status.MPI_SOURCE == (rank + size - 1) % size);
    return NULL;
}

static void freed_in_messages(void)
{
    pthread_t id;
    int got[2];
    create_shared();
    EXPECT(pthread_create(&id, NULL, send_shared, NULL) == 0);
    MPI_Probe(rank, 0, WORLD, MPI_STATUS_IGNORE);
    MPI_Type_free(&shared.type);
    MPI_Recv(got, 2, MPI_INT, rank, 0, WORLD, MPI_STATUS_IGNORE);
    pthread_join(id, NULL);
    EXPECT(got[0] == 1 && got[1] == 2);

    create_shared();
    EXPECT(pthread_create(&id, NULL, receive_shared, NULL) == 0);
    MPI_Recv(NULL, 0, MPI_INT, rank, 0, shared.comm, MPI_STATUS_IGNORE);
    MPI_Type_free(&shared.type);
    MPI_Barrier(WORLD);
    MPI_Send((int[]){1, 2, 3}, 3, MPI_INT, (rank + 1) % size, 1, shared.comm);
    MPI_Comm_free(&shared.comm);
    pthread_join(id, NULL);
}

static void add_items(void *in, void *inout, int *count, MPI_Datatype *type)
{
    ((int *)inout)[0] += ((int *)in)[0];
    ((int *)inout)[2] += ((int *)in)[2];
    sem_post(&shared.has_added);
}

static void *scan_shared(void *unused)
{
    int sums[3] = {1, 0, 2};
    MPI_Scan(MPI_IN_PLACE, sums, 1, shared.type, shared.op, shared.comm);
    EXPECT(sums[0] == rank + 1 && sums[2] == 2 * (rank + 1));
    return NULL;
}

/* Rank 2 of 3 has added the item of rank 1, and still waits for that of rank 0. */
static void freed_in_scan(void)
{
    pthread_t id;
    create_shared();
    sem_init(&shared.has_added, 0, 0);
    MPI_Op_create(add_items, 1, &shared.op);
    if (rank == 0)
        MPI_Recv(NULL, 0, MPI_INT, 2, 0, WORLD, MPI_STATUS_IGNORE);
    EXPECT(pthread_create(&id, NULL, scan_shared, NULL) == 0);
    if (rank == 2) {
        sem_wait(&shared.has_added);
        MPI_Op_free(&shared.op);
        MPI_Type_free(&shared.type);
        MPI_Send(NULL, 0, MPI_INT, 0, 0, WORLD);
    }
    pthread_join(id, NULL);
}

/* Rank 0 only sends in a scan. It piles up no copies, and rank 1 needs no later call of it. */
static void scanned(void)
{
    for (int i = 0; i < 150; i++)
        MPI_Scan(MPI_IN_PLACE, bytes, MIB, MPI_BYTE, MPI_BOR, WORLD);
    EXPECT(peak_mib() < 100);
    char *flag = getenv("FLAG");
    EXPECT(flag != NULL);
    if (rank == 1)
        EXPECT(symlink(".", flag) == 0);
    while (access(flag, F_OK) != 0)
        poll(NULL, 0, 10);
}

/* Ranks may start persistent collective calls in different orders, and free their objects early. */
static void persistent(void)
{
    int own[2] = {0}, sums[2], all[2];
    MPI_Request requests[3];
    MPI_Datatype type;
    MPI_Comm comm;
    MPI_Comm_dup(MPI_COMM_WORLD, &comm);
    MPI_Comm_set_errhandler(comm, MPI_ERRORS_RETURN);
    MPI_Type_dup(MPI_INT, &type);
    EXPECT(MPI_Bcast_init(own, 1, MPI_INT, 7, comm, MPI_INFO_NULL, requests) == MPI_ERR_ROOT);
    for (int i = 0; i < 2; i++) {
        MPI_Allreduce(&own[i], &sums[i], 1, MPI_INT, MPI_SUM, comm);
        MPI_Allreduce_init(&own[i], &sums[i], 1, MPI_INT, MPI_SUM, comm, MPI_INFO_NULL,
                           &requests[i]);
    }
    MPI_Allgather_init(own, 1, type, all, 1, type, comm, MPI_INFO_NULL, &requests[2]);
    MPI_Type_free(&type);
    for (int turn = 1; turn < 4; turn++) {
        own[0] = turn + rank;
        own[1] = 100 * turn;
        for (int i = 0; i < 3; i++)
            MPI_Start(&requests[rank == 0 ? i : 2 - i]);
        EXPECT(MPI_Start(requests) == MPI_ERR_REQUEST);
        if (turn == 1)
            MPI_Barrier(comm);
        if (turn == 2)
            MPI_Comm_free(&comm);
        MPI_Waitall(3, requests, MPI_STATUSES_IGNORE);
        EXPECT(sums[0] == 2 * turn + 1 && sums[1] == 200 * turn && all[1] == turn + 1);
    }
    for (int i = 0; i < 3; i++)
        MPI_Request_free(&requests[i]);
}

/* mpi4py.futures ends in this way, also when it has spawned nothing. */
static void disconnected(void)
{
    MPI_Comm comm;
    MPI_Request request;
    MPI_Intercomm_create(MPI_COMM_SELF, 0, WORLD, other, 0, &comm);
    memset(bytes, rank, MIB);
    if (rank == 0) {
        MPI_Isend(bytes, MIB, MPI_CHAR, 0, 0, comm, &request);
        MPI_Request_free(&request);
    } else {
        MPI_Recv(bytes, MIB, MPI_CHAR, 0, 0, comm, MPI_STATUS_IGNORE);
    }
    MPI_Comm_disconnect(&comm);
    EXPECT(comm == MPI_COMM_NULL && bytes[MIB - 1] == 0);
    memset(bytes, 1, MIB);
}

static void huge(void)
{
    const int count = 300 * 1000 * 1000;
    long *numbers = calloc((size_t)count, sizeof(*numbers));
    MPI_Status status;
    MPI_Count length;
    EXPECT(numbers != NULL);
    if (rank == 0) {
        numbers[count - 1] = 7;
        MPI_Send(numbers, count, MPI_LONG, 1, 0, WORLD);
    } else {
        MPI_Recv(numbers, count, MPI_LONG, 0, 0, WORLD, &status);
        MPI_Get_elements_x(&status, MPI_BYTE, &length);
        EXPECT(numbers[count - 1] == 7 && length == 8L * count);
    }
    free(numbers);
}

/* Prints the bits of sums whose order matters. The ranks arrive in an order of their own. */
static void bits(void)
{
    static double terms[5000], sums[5000];
    for (int i = 0; i < 5000; i++)
        terms[i] = 1.0 / (1 + i + 3 * rank) * (rank % 2 ? -1e8 : 1e8 + 0.1);
    MPI_Allreduce(terms, sums, 5000, MPI_DOUBLE, MPI_SUM, WORLD);
    MPI_Allreduce(MPI_IN_PLACE, terms, 3, MPI_DOUBLE, MPI_SUM, WORLD);
    printf("%a %a %a\n", terms[2], sums[17], sums[4999]);
}

static void deadlock(void)
{
    if (rank == 0)
        MPI_Ssend(bytes, 1, MPI_CHAR, 1, 5, WORLD);
    else if (rank == 1)
        MPI_Recv(bytes, 1, MPI_CHAR, 0, 6, WORLD, MPI_STATUS_IGNORE);
    while (access("go", F_OK) != 0)
        poll(NULL, 0, 10);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"buffering", buffering},
                 {"held_back", held_back},
                 {"synchronous", synchronous},
                 {"synchronous_lengths", synchronous_lengths},
                 {"helped", helped},
                 {"truncated", truncated},
                 {"bundled", bundled},
                 {"cancelled", cancelled},
                 {"probed", probed},
                 {"buffered", buffered},
                 {"threads", threads},
                 {"huge", huge},
                 {"bits", bits},
                 {"deadlock", deadlock},
                 {"scanned", scanned},
                 {"disconnected", disconnected},
                 {"persistent", persistent},
                 {"freed_in_messages", freed_in_messages},
                 {"freed_in_scan", freed_in_scan}};
    const int level = strcmp(argv[1], "threads") == 0 ? MPI_THREAD_MULTIPLE : MPI_THREAD_SINGLE;
    int provided, found = 0;
    MPI_Init_thread(&argc, &argv, level, &provided);
    MPI_Comm_rank(WORLD, &rank);
    MPI_Comm_size(WORLD, &size);
    other = 1 - rank;
    for (int i = 1; i < argc; i++) {
        for (size_t k = 0; k < sizeof(cases) / sizeof(*cases); k++) {
            if (strcmp(argv[i], cases[k].name) == 0) {
                cases[k].run();
                MPI_Barrier(WORLD);
                found++;
            }
        }
    }
    EXPECT(provided == level && found == argc - 1);
    return MPI_Finalize();
}
/* NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker) */
