/* SPDX-License-Identifier: BSD-3-Clause */
/* Times MPI's messages, collective calls, files and windows, with any MPI library.
 *
 *     mpi_calls MS [CALL:BYTES]...
 *
 * Each call runs for about MS milliseconds, and rank 0 prints its name and the microseconds of one
 * step in the median batch. Without a call the program only starts and ends. */
#include <fcntl.h>
#include <mpi.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { BATCHES = 9, WARM_STEPS = 40, GRID_COLUMNS = 34, BURST = 64, PIECE_DOUBLES = 8 };
enum { LONG_BYTES = 1 << 20 };
enum need { NOTHING, LONG_RECEIVE, WHOLE_FILE, INTERLEAVED_FILE, WINDOW, LOCKED_WINDOW };

struct work {
    int count; /* doubles in a message */
    double *in, *out;
    MPI_Datatype column;
    MPI_Request long_receive;
    MPI_File file;
    MPI_Win window;
};

static int rank, size;

static void ping(const struct work *work, long step)
{
    if (rank == step % 2)
        MPI_Send(work->in, work->count, MPI_DOUBLE, 1 - rank, 0, MPI_COMM_WORLD);
    else if (rank < 2)
        MPI_Recv(work->in, work->count, MPI_DOUBLE, 1 - rank, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
}

static void barrier(const struct work *work, long step)
{
    (void)work;
    (void)step;
    MPI_Barrier(MPI_COMM_WORLD);
}

/* The root changes, so that successive broadcasts do not overlap. */
static void broadcast(const struct work *work, long step)
{
    MPI_Bcast(work->in, work->count, MPI_DOUBLE, (int)(step % size), MPI_COMM_WORLD);
}

static void allreduce(const struct work *work, long step)
{
    (void)step;
    MPI_Allreduce(work->in, work->out, work->count, MPI_DOUBLE, MPI_SUM, MPI_COMM_WORLD);
}

static void alltoall(const struct work *work, long step)
{
    (void)step;
    MPI_Alltoall(work->in, work->count, MPI_DOUBLE, work->out, work->count, MPI_DOUBLE,
                 MPI_COMM_WORLD);
}

/* The ranks form a ring, and each has a strip of a grid whose outer columns are the halo. */
static void halo(const struct work *work, long step)
{
    const int left = (rank + size - 1) % size, right = (rank + 1) % size;
    double *grid = work->in;
    MPI_Request requests[4];
    (void)step;
    MPI_Irecv(grid, 1, work->column, left, 0, MPI_COMM_WORLD, &requests[0]);
    MPI_Irecv(grid + GRID_COLUMNS - 1, 1, work->column, right, 1, MPI_COMM_WORLD, &requests[1]);
    MPI_Isend(grid + GRID_COLUMNS - 2, 1, work->column, right, 0, MPI_COMM_WORLD, &requests[2]);
    MPI_Isend(grid + 1, 1, work->column, left, 1, MPI_COMM_WORLD, &requests[3]);
    MPI_Status statuses[4];
    MPI_Waitall(4, requests, statuses);
}

static void synchronous(const struct work *work, long step)
{
    if (rank == step % 2)
        MPI_Ssend(work->in, work->count, MPI_DOUBLE, 1 - rank, 0, MPI_COMM_WORLD);
    else
        ping(work, step);
}

static void burst(const struct work *work, long step)
{
    MPI_Request requests[BURST];
    MPI_Status statuses[BURST];
    const int peer = rank ^ 1;
    for (int i = 0; i < BURST; i++) {
        if (rank % 2 == step % 2)
            MPI_Isend(work->in, work->count, MPI_DOUBLE, peer, 0, MPI_COMM_WORLD, &requests[i]);
        else
            MPI_Irecv(work->out + (size_t)i * (size_t)work->count, work->count, MPI_DOUBLE, peer, 0,
                      MPI_COMM_WORLD, &requests[i]);
    }
    MPI_Waitall(BURST, requests, statuses);
}

static void reduce_local(const struct work *work, long step)
{
    (void)step;
    MPI_Reduce_local(work->in, work->out, work->count, MPI_DOUBLE, MPI_SUM);
}

static void maxloc(const struct work *work, long step)
{
    (void)step;
    MPI_Allreduce(work->in, work->out, work->count / 2, MPI_DOUBLE_INT, MPI_MAXLOC, MPI_COMM_WORLD);
}

static void reduce_scatter(const struct work *work, long step)
{
    (void)step;
    MPI_Reduce_scatter_block(work->in, work->out, work->count, MPI_DOUBLE, MPI_SUM, MPI_COMM_WORLD);
}

static void allgather(const struct work *work, long step)
{
    (void)step;
    MPI_Allgather(work->in, work->count, MPI_DOUBLE, work->out, work->count, MPI_DOUBLE,
                  MPI_COMM_WORLD);
}

static void open_and_close(const struct work *work, long step)
{
    (void)work;
    (void)step;
    close(open("/etc/passwd", O_RDONLY));
}

static void stat_missing(const struct work *work, long step)
{
    struct stat status;
    (void)work;
    (void)step;
    stat("mpi_calls.missing", &status);
}

static void write_together(const struct work *work, long step)
{
    (void)step;
    MPI_File_write_at_all(work->file, 0, work->in, work->count, MPI_DOUBLE, MPI_STATUS_IGNORE);
}

static void read_together(const struct work *work, long step)
{
    (void)step;
    MPI_File_read_at_all(work->file, 0, work->out, work->count, MPI_DOUBLE, MPI_STATUS_IGNORE);
}

static void read_alone(const struct work *work, long step)
{
    (void)step;
    MPI_File_read_at(work->file, 0, work->out, work->count, MPI_DOUBLE, MPI_STATUS_IGNORE);
}

static int next_rank(void)
{
    return (rank + 1) % size;
}

static void put(const struct work *work, long step)
{
    (void)step;
    MPI_Put(work->in, work->count, MPI_DOUBLE, next_rank(), 0, work->count, MPI_DOUBLE,
            work->window);
    MPI_Win_flush(next_rank(), work->window);
}

static void get(const struct work *work, long step)
{
    (void)step;
    MPI_Get(work->out, work->count, MPI_DOUBLE, next_rank(), 0, work->count, MPI_DOUBLE,
            work->window);
    MPI_Win_flush(next_rank(), work->window);
}

static void accumulate(const struct work *work, long step)
{
    (void)step;
    MPI_Accumulate(work->in, work->count, MPI_DOUBLE, next_rank(), 0, work->count, MPI_DOUBLE,
                   MPI_SUM, work->window);
    MPI_Win_flush(next_rank(), work->window);
}

static void fetch_and_add(const struct work *work, long step)
{
    MPI_Fetch_and_op(&step, work->out, MPI_LONG, next_rank(), 0, MPI_SUM, work->window);
    MPI_Win_flush(next_rank(), work->window);
}

static void compare_and_swap(const struct work *work, long step)
{
    const long next = step + 1;
    MPI_Compare_and_swap(&next, &step, work->out, MPI_LONG, next_rank(), 0, work->window);
    MPI_Win_flush(next_rank(), work->window);
}

static void lock(const struct work *work, long step)
{
    MPI_Win_lock(MPI_LOCK_EXCLUSIVE, next_rank(), 0, work->window);
    MPI_Put(&step, 1, MPI_LONG, next_rank(), 0, 1, MPI_LONG, work->window);
    MPI_Win_unlock(next_rank(), work->window);
}

static void fence(const struct work *work, long step)
{
    MPI_Win_fence(0, work->window);
    MPI_Put(&step, 1, MPI_LONG, next_rank(), 0, 1, MPI_LONG, work->window);
    MPI_Win_fence(0, work->window);
}

static const struct call {
    const char *name;
    void (*run)(const struct work *work, long step);
    enum need need;
} calls[] = {{"ping", ping, NOTHING},
             {"beside", ping, LONG_RECEIVE},
             {"barrier", barrier, NOTHING},
             {"broadcast", broadcast, NOTHING},
             {"allreduce", allreduce, NOTHING},
             {"alltoall", alltoall, NOTHING},
             {"halo", halo, NOTHING},
             {"ssend", synchronous, NOTHING},
             {"burst", burst, NOTHING},
             {"reduce_local", reduce_local, NOTHING},
             {"maxloc", maxloc, NOTHING},
             {"reduce_scatter", reduce_scatter, NOTHING},
             {"allgather", allgather, NOTHING},
             {"open", open_and_close, NOTHING},
             {"stat", stat_missing, NOTHING},
             {"write", write_together, WHOLE_FILE},
             {"read", read_alone, WHOLE_FILE},
             {"write_pieces", write_together, INTERLEAVED_FILE},
             {"read_pieces", read_together, INTERLEAVED_FILE},
             {"put", put, LOCKED_WINDOW},
             {"get", get, LOCKED_WINDOW},
             {"accumulate", accumulate, LOCKED_WINDOW},
             {"fetch_and_add", fetch_and_add, LOCKED_WINDOW},
             {"compare_and_swap", compare_and_swap, LOCKED_WINDOW},
             {"lock", lock, WINDOW},
             {"fence", fence, WINDOW}};

/* Returns the seconds of the slowest rank. */
static double time_batch(const struct call *call, const struct work *work, long steps)
{
    MPI_Barrier(MPI_COMM_WORLD);
    const double begin = MPI_Wtime();
    for (long step = 0; step < steps; step++)
        call->run(work, step);
    double seconds = MPI_Wtime() - begin;
    MPI_Allreduce(MPI_IN_PLACE, &seconds, 1, MPI_DOUBLE, MPI_MAX, MPI_COMM_WORLD);
    return seconds;
}

static int compare_doubles(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static double step_us(const struct call *call, const struct work *work, double ms)
{
    const double warm_seconds = time_batch(call, work, WARM_STEPS);
    long steps = warm_seconds * 1e3 > ms / BATCHES ? 2 : WARM_STEPS;
    while (time_batch(call, work, steps) * 1e3 < ms / BATCHES / 2)
        steps *= 2;
    double seconds[BATCHES];
    for (int batch = 0; batch < BATCHES; batch++)
        seconds[batch] = time_batch(call, work, steps);
    qsort(seconds, BATCHES, sizeof(*seconds), compare_doubles);
    return seconds[BATCHES / 2] * 1e6 / (double)steps;
}

static double *new_doubles(size_t count)
{
    double *doubles = malloc(count * sizeof(*doubles));
    if (!doubles)
        abort();
    for (size_t i = 0; i < count; i++)
        doubles[i] = (double)i;
    return doubles;
}

/* Each rank has a block of the file, or every |size|th piece of it. */
static void open_file(struct work *work, bool is_interleaved)
{
    const int doubles = is_interleaved ? PIECE_DOUBLES : work->count;
    const MPI_Aint bytes = doubles * (MPI_Aint)sizeof(double);
    MPI_Datatype piece, spaced;
    MPI_File_set_errhandler(MPI_FILE_NULL, MPI_ERRORS_ARE_FATAL);
    MPI_File_open(MPI_COMM_WORLD, "mpi_calls.data",
                  MPI_MODE_CREATE | MPI_MODE_RDWR | MPI_MODE_DELETE_ON_CLOSE, MPI_INFO_NULL,
                  &work->file);
    MPI_Type_contiguous(doubles, MPI_DOUBLE, &piece);
    MPI_Type_create_resized(piece, 0, bytes * size, &spaced);
    MPI_Type_commit(&spaced);
    MPI_File_set_view(work->file, bytes * rank, MPI_DOUBLE, is_interleaved ? spaced : MPI_DOUBLE,
                      "native", MPI_INFO_NULL);
    MPI_Type_free(&piece);
    MPI_Type_free(&spaced);
    write_together(work, 0);
}

/* The analyzer does not follow a request from one of these functions to another.
 * NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker) */
static void provide(struct work *work, enum need need)
{
    static char room[LONG_BYTES];
    double *memory;
    if (need == LONG_RECEIVE)
        MPI_Irecv(room, LONG_BYTES, MPI_CHAR, next_rank(), 1, MPI_COMM_WORLD, &work->long_receive);
    if (need == WHOLE_FILE || need == INTERLEAVED_FILE)
        open_file(work, need == INTERLEAVED_FILE);
    if (need < WINDOW)
        return;
    MPI_Win_allocate(work->count * (MPI_Aint)sizeof(double), sizeof(double), MPI_INFO_NULL,
                     MPI_COMM_WORLD, &memory, &work->window);
    memset(memory, 0, (size_t)work->count * sizeof(double));
    MPI_Barrier(MPI_COMM_WORLD);
    if (need == LOCKED_WINDOW)
        MPI_Win_lock_all(0, work->window);
}

static void give_up(struct work *work, enum need need)
{
    if (need == LOCKED_WINDOW)
        MPI_Win_unlock_all(work->window);
    if (need >= WINDOW)
        MPI_Win_free(&work->window);
    if (need == WHOLE_FILE || need == INTERLEAVED_FILE)
        MPI_File_close(&work->file);
    if (need == LONG_RECEIVE) {
        MPI_Cancel(&work->long_receive);
        MPI_Wait(&work->long_receive, MPI_STATUS_IGNORE);
    }
}

static void measure(const struct call *call, const char *word, double ms)
{
    struct work work = {.count = (int)(strtol(strchr(word, ':') + 1, NULL, 10) / 8)};
    const size_t doubles = (size_t)work.count * (size_t)(call->run == halo ? GRID_COLUMNS : size);
    work.in = new_doubles(doubles + 1);
    work.out = new_doubles((call->run == burst ? BURST * doubles : doubles) + 1);
    MPI_Type_vector(work.count, 1, GRID_COLUMNS, MPI_DOUBLE, &work.column);
    MPI_Type_commit(&work.column);
    provide(&work, call->need);
    const double us = step_us(call, &work, ms);
    give_up(&work, call->need);
    if (rank == 0)
        printf("%s %.4f\n", word, us);
    MPI_Type_free(&work.column);
    free(work.in);
    free(work.out);
}
/* NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker) */

static const struct call *find_call(const char *word)
{
    for (size_t i = 0; i < sizeof(calls) / sizeof(*calls); i++) {
        const size_t length = strlen(calls[i].name);
        if (strncmp(word, calls[i].name, length) == 0 && word[length] == ':')
            return &calls[i];
    }
    fprintf(stderr, "mpi_calls: %s is not CALL:BYTES\n", word);
    exit(2);
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    for (int i = 2; i < argc; i++)
        measure(find_call(argv[i]), argv[i], strtod(argv[1], NULL));
    return MPI_Finalize();
}
