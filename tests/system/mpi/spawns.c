/* SPDX-License-Identifier: BSD-3-Clause */
/* spawns CASE [ARGUMENT...]: dynamic processes. A spawned rank runs the same case, with a
 * parent. */
#include "expect.h"

#include <mpi.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

/* NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker) */
enum { LONG_COUNT = 300000, MOST = 8 };

static char **words;
static int rank, size;
static MPI_Comm parent;

static MPI_Comm spawn_from(MPI_Comm comm, int count, MPI_Info info)
{
    MPI_Comm children;
    MPI_Comm_spawn(words[0], words + 1, count, info, 0, comm, &children, MPI_ERRCODES_IGNORE);
    return children;
}

/* The intercommunicator between the first ranks and |count| spawned ones. */
static MPI_Comm family(int count)
{
    return parent != MPI_COMM_NULL ? parent : spawn_from(MPI_COMM_WORLD, count, MPI_INFO_NULL);
}

static int attribute(int key)
{
    int *value, flag;
    MPI_Comm_get_attr(MPI_COMM_WORLD, key, (void *)&value, &flag);
    EXPECT(flag);
    return *value;
}

/* ---- spawning ---- */

/* where COUNT [KEY VALUE]...: a line for each spawned rank, and then the error codes. */
static void where(void)
{
    char host[MPI_MAX_PROCESSOR_NAME], directory[4096];
    const int count = (int)strtol(words[2], NULL, 10);
    int codes[MOST], length;
    MPI_Comm children;
    MPI_Info info;
    if (parent != MPI_COMM_NULL) {
        MPI_Get_processor_name(host, &length);
        EXPECT(getcwd(directory, sizeof(directory)) == directory);
        printf("%d/%d on %s in %s, %d %d %s\n", rank, size, host, strrchr(directory, '/') + 1,
               attribute(MPI_UNIVERSE_SIZE), attribute(MPI_APPNUM),
               getenv("COLOUR") ? getenv("COLOUR") : "-");
        return;
    }
    MPI_Info_create(&info);
    for (char **key = words + 3; *key; key += 2)
        MPI_Info_set(info, key[0], key[1]);
    MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN);
    const int error = MPI_Comm_spawn(getenv("CHILD") ? getenv("CHILD") : words[0], words + 1, count,
                                     info, size - 1, MPI_COMM_WORLD, &children, codes);
    EXPECT(error ? error == MPI_ERR_SPAWN && children == MPI_COMM_NULL : children != MPI_COMM_NULL);
    for (int i = 0; rank == 0 && i < count; i++)
        printf("%s%s", codes[i] == MPI_SUCCESS ? "+" : "-", i == count - 1 ? "\n" : "");
}

static void multiple(void)
{
    MPI_Comm children = parent;
    char name[MPI_MAX_OBJECT_NAME];
    int length;
    if (parent != MPI_COMM_NULL) {
        EXPECT(size == 3 && attribute(MPI_APPNUM) == (rank > 0));
        EXPECT(strcmp(words[2], rank > 0 ? "two words" : "") == 0 && !words[3]);
        MPI_Comm_get_name(parent, name, &length);
        EXPECT(strcmp(name, "MPI_COMM_PARENT") == 0);
    } else if (rank == 1) {
        MPI_Comm_spawn_multiple(
            2, (char *[]){words[0], words[0]},
            (char **[]){(char *[]){words[1], "", NULL}, (char *[]){words[1], "two words", NULL}},
            (int[]){1, 2}, (MPI_Info[]){MPI_INFO_NULL, MPI_INFO_NULL}, 1, MPI_COMM_WORLD, &children,
            MPI_ERRCODES_IGNORE);
    } else {
        MPI_Comm_spawn_multiple(99, NULL, NULL, NULL, NULL, 1, MPI_COMM_WORLD, &children,
                                MPI_ERRCODES_IGNORE);
    }
    MPI_Comm_disconnect(&children);
    MPI_Comm_get_parent(&parent);
    EXPECT(parent == MPI_COMM_NULL);
}

/* Groups, files and shared memory, in a communicator whose first rank is a spawned one. */
static void merged(void)
{
    MPI_Comm link = family(2), all, again, near;
    MPI_File file;
    MPI_Win win;
    int own, total, other, *cell, numbers[MOST];
    MPI_Intercomm_merge(link, parent == MPI_COMM_NULL, &all);
    MPI_Intercomm_merge(link, 0, &again);
    MPI_Comm_rank(all, &own);
    MPI_Comm_size(all, &total);
    MPI_Comm_rank(again, &other);
    EXPECT(own == (parent == MPI_COMM_NULL ? 2 + rank : rank));
    EXPECT(other == (parent == MPI_COMM_NULL ? rank : total - 2 + rank));
    MPI_File_open(all, "numbers", MPI_MODE_CREATE | MPI_MODE_RDWR, MPI_INFO_NULL, &file);
    MPI_File_write_ordered(file, &own, 1, MPI_INT, MPI_STATUS_IGNORE);
    MPI_File_read_at_all(file, 0, numbers, total, MPI_INT, MPI_STATUS_IGNORE);
    EXPECT(numbers[own] == own && numbers[total - 1] == total - 1);
    MPI_File_close(&file);
    MPI_Comm_split_type(all, MPI_COMM_TYPE_SHARED, 0, MPI_INFO_NULL, &near);
    MPI_Win_allocate_shared(sizeof(int), 1, MPI_INFO_NULL, near, (void *)&cell, &win);
    MPI_Comm_rank(near, &other);
    *cell = other;
    MPI_Barrier(near);
    EXPECT(cell[-other] == 0 && (other == 0 || cell[-1] == other - 1));
    MPI_Win_free(&win);
    MPI_Comm_size(near, &other);
    if (own == 0)
        printf("%d near\n", other);
}

/* The child reads a window that is never freed, when its parent has had time to finalise. */
static void unfreed(void)
{
    static int cell = 7;
    int fetched = 0;
    MPI_Comm all;
    MPI_Win win;
    MPI_Intercomm_merge(family(1), parent != MPI_COMM_NULL, &all);
    MPI_Win_create(&cell, sizeof(cell), 1, MPI_INFO_NULL, all, &win);
    if (parent == MPI_COMM_NULL)
        return;
    usleep(200000);
    MPI_Win_lock(MPI_LOCK_SHARED, 0, 0, win);
    MPI_Get(&fetched, 1, MPI_INT, 0, 0, 1, MPI_INT, win);
    MPI_Win_unlock(0, win);
    EXPECT(fetched == 7);
}

/* The worlds end without a disconnect, while messages wait for their receives. */
static void parting(void)
{
    static int numbers[LONG_COUNT];
    MPI_Request request;
    for (int turn = 0; turn < 2 && parent == MPI_COMM_NULL; turn++) {
        MPI_Comm child = spawn_from(MPI_COMM_SELF, 1, MPI_INFO_NULL);
        MPI_Recv(numbers, LONG_COUNT, MPI_INT, 0, 1, child, MPI_STATUS_IGNORE);
        EXPECT(numbers[LONG_COUNT - 1] == 7);
        while (unlink("gone") < 0)
            usleep(1000);
        for (int i = 0; i < 100; i++) /* enough to return credit */
            MPI_Recv(numbers, 8000, MPI_INT, 0, 0, child, MPI_STATUS_IGNORE);
    }
    if (parent == MPI_COMM_NULL)
        return;
    numbers[LONG_COUNT - 1] = 7;
    for (int i = 0; i < 100; i++)
        MPI_Send(numbers, 8000, MPI_INT, 0, 0, parent);
    MPI_Isend(numbers, LONG_COUNT, MPI_INT, 0, 1, parent, &request);
    MPI_Request_free(&request);
    MPI_Finalize();
    exit(fopen("gone", "w") ? 0 : 1);
}

static void *spawn_and_ask(void *comm)
{
    int answer;
    MPI_Comm child = spawn_from(*(MPI_Comm *)comm, 1, MPI_INFO_NULL);
    MPI_Recv(&answer, 1, MPI_INT, 0, 0, child, MPI_STATUS_IGNORE);
    MPI_Comm_disconnect(&child);
    MPI_Send(&answer, 1, MPI_INT, 0, 0, MPI_COMM_SELF);
    return NULL;
}

static void threads(void)
{
    pthread_t ids[3];
    MPI_Comm comms[3];
    int answer = 42;
    if (parent != MPI_COMM_NULL) {
        MPI_Send(&answer, 1, MPI_INT, 0, 0, parent);
        MPI_Comm_disconnect(&parent);
        return;
    }
    for (int i = 0; i < 3; i++) {
        MPI_Comm_dup(MPI_COMM_SELF, &comms[i]);
        pthread_create(&ids[i], NULL, spawn_and_ask, (void *)&comms[i]);
    }
    for (int i = 0; i < 3; i++) {
        MPI_Recv(&answer, 1, MPI_INT, 0, 0, MPI_COMM_SELF, MPI_STATUS_IGNORE);
        EXPECT(answer == 42);
    }
    for (int i = 0; i < 3; i++)
        pthread_join(ids[i], NULL);
}

/* fail HOW: of spawned rank 1, while all others wait for it. */
static void fail(void)
{
    MPI_Comm link = family(2);
    const int is_culprit = parent != MPI_COMM_NULL && rank == 1;
    if (is_culprit && strcmp(words[2], "abort") == 0)
        MPI_Abort(MPI_COMM_WORLD, 5);
    if (is_culprit && strcmp(words[2], "exit") == 0)
        exit(3);
    if (parent != MPI_COMM_NULL && strcmp(words[2], "leave") == 0)
        return;
    MPI_Recv(NULL, 0, MPI_INT, parent == MPI_COMM_NULL, 4, link, MPI_STATUS_IGNORE);
}

/* The parent changes a file, and tells its child to read it. */
static void stale(void)
{
    MPI_Comm link = family(1);
    if (parent != MPI_COMM_NULL)
        MPI_Barrier(link);
    FILE *file = fopen("deck", parent == MPI_COMM_NULL ? "w" : "r");
    EXPECT(file && (parent == MPI_COMM_NULL ? fputc('n', file) : fgetc(file)) > 0 && !fclose(file));
    if (parent == MPI_COMM_NULL)
        MPI_Barrier(link);
}

/* The children read a file by their parent's absolute path. */
static void absolute(void)
{
    char path[4096] = "";
    MPI_Comm link = family(2);
    if (parent == MPI_COMM_NULL)
        EXPECT(realpath("deck", path) == path);
    MPI_Bcast(path, sizeof(path), MPI_CHAR, parent == MPI_COMM_NULL ? MPI_ROOT : 0, link);
    EXPECT(access(path, R_OK) == 0);
}

/* ---- ports ---- */

static void greet(MPI_Comm link, int own, int expected)
{
    int other;
    MPI_Allreduce(&own, &other, 1, MPI_INT, MPI_MAX, link);
    EXPECT(other == expected);
    MPI_Comm_disconnect(&link);
}

/* server CLIENTS: writes its port into a file, and publishes it. */
static void server(void)
{
    char port[MPI_MAX_PORT_NAME];
    MPI_Comm link;
    if (rank == 0) {
        MPI_Open_port(MPI_INFO_NULL, port);
        MPI_Publish_name("ocean", MPI_INFO_NULL, port);
        FILE *file = fopen("port.new", "w");
        EXPECT(file && fputs(port, file) >= 0 && fclose(file) == 0 && !rename("port.new", "port"));
    }
    for (long left = strtol(words[2], NULL, 10); left > 0; left--) {
        MPI_Comm_accept(rank == 0 ? port : NULL, MPI_INFO_NULL, 0, MPI_COMM_WORLD, &link);
        greet(link, 1, 2);
    }
}

/* client PORT [crash]: "-" stands for the published one. */
static void client(void)
{
    char port[MPI_MAX_PORT_NAME];
    MPI_Comm link;
    snprintf(port, sizeof(port), "%s", words[2]);
    if (strcmp(port, "-") == 0)
        MPI_Lookup_name("ocean", MPI_INFO_NULL, port);
    MPI_Comm_connect(port, MPI_INFO_NULL, size - 1, MPI_COMM_WORLD, &link);
    if (words[3])
        exit(9);
    greet(link, 2, 1);
}

/* Two spawned worlds find each other by a name, which their parent then sees too. */
static void cousins(void)
{
    char port[MPI_MAX_PORT_NAME], found[MPI_MAX_PORT_NAME];
    MPI_Comm link;
    int side;
    if (parent == MPI_COMM_NULL) {
        for (side = 0; side < 2; side++) {
            link = spawn_from(MPI_COMM_SELF, 1 + side, MPI_INFO_NULL);
            MPI_Bcast(&side, 1, MPI_INT, MPI_ROOT, link);
            MPI_Comm_disconnect(&link);
        }
        return;
    }
    MPI_Bcast(&side, 1, MPI_INT, 0, parent);
    if (side == 0) {
        MPI_Open_port(MPI_INFO_NULL, port);
        MPI_Publish_name("cousin", MPI_INFO_NULL, port);
    }
    MPI_Comm_disconnect(&parent);
    MPI_Lookup_name("cousin", MPI_INFO_NULL, found);
    if (side == 0)
        MPI_Comm_accept(port, MPI_INFO_NULL, 0, MPI_COMM_WORLD, &link);
    else
        MPI_Comm_connect(found, MPI_INFO_NULL, 1, MPI_COMM_WORLD, &link);
    greet(link, side, 1 - side);
}

/* Rank 0 closes its port, before or after rank 1 has begun to wait there. */
static void mistakes(void)
{
    char port[MPI_MAX_PORT_NAME];
    MPI_Comm link;
    MPI_Comm_set_errhandler(MPI_COMM_WORLD, MPI_ERRORS_RETURN);
    MPI_Comm_set_errhandler(MPI_COMM_SELF, MPI_ERRORS_RETURN);
    EXPECT(MPI_Comm_connect("nowhere", MPI_INFO_NULL, 1, MPI_COMM_WORLD, &link) == MPI_ERR_PORT);
    EXPECT(MPI_Lookup_name("nobody", MPI_INFO_NULL, port) == MPI_ERR_NAME);
    EXPECT(MPI_Unpublish_name("nobody", MPI_INFO_NULL, "") == MPI_ERR_SERVICE);
    EXPECT(MPI_Comm_join(-1, &link) == MPI_ERR_ARG);
    if (rank == 0) {
        MPI_Open_port(MPI_INFO_NULL, port);
        EXPECT(MPI_Publish_name("twice", MPI_INFO_NULL, port) == MPI_SUCCESS);
    }
    MPI_Bcast(port, sizeof(port), MPI_CHAR, 0, MPI_COMM_WORLD);
    EXPECT(MPI_Publish_name("twice", MPI_INFO_NULL, "other") == MPI_ERR_SERVICE);
    EXPECT(MPI_Comm_accept(port, MPI_INFO_NULL, 1, MPI_COMM_WORLD, &link) == MPI_ERR_PORT);
    EXPECT(MPI_Comm_connect(port, MPI_INFO_NULL, 1, MPI_COMM_WORLD, &link) == MPI_ERR_PORT);
    if (rank == 0) {
        usleep(50000);
        EXPECT(MPI_Close_port(port) == MPI_SUCCESS);
    } else {
        EXPECT(MPI_Comm_connect(port, MPI_INFO_NULL, 0, MPI_COMM_SELF, &link) == MPI_ERR_PORT);
    }
    EXPECT(MPI_Close_port(port) == MPI_ERR_PORT);
    MPI_Barrier(MPI_COMM_WORLD);
}

/* The server passes over the call that has given up. */
static void impatient(void)
{
    char port[MPI_MAX_PORT_NAME];
    MPI_Comm link;
    MPI_Info info;
    MPI_Comm_set_errhandler(MPI_COMM_SELF, MPI_ERRORS_RETURN);
    MPI_Info_create(&info);
    if (!getenv("MPIR_CVAR_CH4_COMM_CONNECT_TIMEOUT"))
        MPI_Info_set(info, "timeout", "1");
    MPI_Open_port(MPI_INFO_NULL, port);
    MPI_Bcast(port, sizeof(port), MPI_CHAR, 0, MPI_COMM_WORLD);
    if (rank == 1)
        EXPECT(MPI_Comm_connect(port, info, 0, MPI_COMM_SELF, &link) == MPI_ERR_PORT);
    unsetenv("MPIR_CVAR_CH4_COMM_CONNECT_TIMEOUT");
    MPI_Barrier(MPI_COMM_WORLD);
    (rank == 0 ? MPI_Comm_accept : MPI_Comm_connect)(port, MPI_INFO_NULL, 0, MPI_COMM_SELF, &link);
    greet(link, rank, 1 - rank);
}

/* join: standard input is the socket. */
static void join(void)
{
    MPI_Comm link;
    MPI_Comm_join(STDIN_FILENO, &link);
    greet(link, 1, 1);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"where", where},     {"multiple", multiple},   {"merged", merged},
                 {"parting", parting}, {"threads", threads},     {"fail", fail},
                 {"stale", stale},     {"server", server},       {"client", client},
                 {"cousins", cousins}, {"mistakes", mistakes},   {"absolute", absolute},
                 {"join", join},       {"impatient", impatient}, {"unfreed", unfreed}};
    const int has_threads = strcmp(argv[1], "threads") == 0;
    int provided;
    MPI_Init_thread(&argc, &argv, has_threads ? MPI_THREAD_MULTIPLE : MPI_THREAD_SINGLE, &provided);
    words = argv;
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    MPI_Comm_get_parent(&parent);
    size_t i = 0;
    while (strcmp(argv[1], cases[i].name) != 0)
        EXPECT(++i < sizeof(cases) / sizeof(*cases));
    cases[i].run();
    return MPI_Finalize();
}
/* NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker) */
