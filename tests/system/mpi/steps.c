/* SPDX-License-Identifier: BSD-3-Clause */
/* An MPI program with commits: steps [MODE]. A value goes round the ring in each step, and rank 0
 * logs the sum. MODE names what the program does around its third commit. */
#include <mpi.h>
#include <pvmstate.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STEPS = 8, TAG = 7, LONG_BYTES = 1 << 20, MANY = 20000 };

static int rank, size, step, value;
static const char *mode = "";
static char bytes[LONG_BYTES];
static MPI_File file;

static void list_state(void *unused)
{
    pvm_keep("MPI_COMM_WORLD", &step, 1, PVM_INT);
    pvm_keep("MPI_COMM_WORLD", &value, 1, PVM_INT);
}

static int is(const char *name)
{
    return strcmp(mode, name) == 0;
}

/* Ranks 0 and 1 leave nothing unreceived, but much under way. Returns a request to cancel. */
static MPI_Request do_allowed_things(void)
{
    static char buffer[2 * LONG_BYTES];
    static MPI_Request idle, boundary, cancelled, unmatched;
    MPI_Send_init(bytes, 1, MPI_CHAR, 0, TAG, MPI_COMM_WORLD, &idle);
    MPI_Irecv(bytes, 1, MPI_CHAR, MPI_PROC_NULL, TAG, MPI_COMM_WORLD, &boundary);
    MPI_Irecv(bytes, 1, MPI_CHAR, MPI_ANY_SOURCE, TAG + 1, MPI_COMM_WORLD, &unmatched);
    MPI_Issend(bytes, 1, MPI_CHAR, 1, TAG + 2, MPI_COMM_WORLD, &cancelled);
    MPI_Cancel(&cancelled);
    MPI_Wait(&cancelled, MPI_STATUS_IGNORE);
    MPI_Buffer_attach(buffer, sizeof(buffer));
    for (int i = 0; i <= MANY && rank < 2; i++) {
        const int length = i < MANY ? i % 300 : LONG_BYTES;
        if (rank == 0)
            MPI_Bsend(bytes, length, MPI_CHAR, 1, TAG, MPI_COMM_WORLD);
        else
            MPI_Recv(bytes, length, MPI_CHAR, 0, TAG, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    }
    return unmatched;
}

static void make_mistake(void)
{
    static MPI_Request request;
    if (rank == 0 && (is("unreceived") || is("unwaited")))
        MPI_Send(bytes, 1, MPI_CHAR, 1, TAG, MPI_COMM_WORLD);
    if (rank == 0 && is("offered"))
        MPI_Isend(bytes, LONG_BYTES, MPI_CHAR, 1, TAG, MPI_COMM_WORLD, &request);
    if (rank == 1 && is("unwaited"))
        MPI_Irecv(bytes, 1, MPI_CHAR, 0, TAG, MPI_COMM_WORLD, &request);
    if (rank == 0 && is("bcast"))
        MPI_Bcast(bytes, 1, MPI_CHAR, 0, MPI_COMM_WORLD);
    if (is("ibarrier"))
        MPI_Ibarrier(MPI_COMM_WORLD, &request);
    if (is("iwrite"))
        MPI_File_iwrite_at(file, 0, bytes, 1, MPI_CHAR, &request);
    if (is("split"))
        MPI_File_write_at_all_begin(file, 0, bytes, 1, MPI_CHAR);
    if (is("recover"))
        pvm_recover("MPI_COMM_WORLD", size, NULL);
    if (is("name"))
        pvm_commit("world");
    if (rank == 1 && is("exit"))
        exit(3);
}

/* Kills the daemon of the last rank, in the first start. */
static void lose_host(void)
{
    const char *resumed = getenv("PVM_RESUMED");
    if (!is("lose") || rank != size - 1 || (resumed && strcmp(resumed, "1") == 0))
        return;
    kill(getppid(), SIGKILL);
    pause();
}

static void take_step(FILE *log)
{
    int sum;
    MPI_Sendrecv_replace(&value, 1, MPI_INT, (rank + 1) % size, 0, (rank + size - 1) % size, 0,
                         MPI_COMM_WORLD, MPI_STATUS_IGNORE);
    value = (value * 31 + rank + step) % 1000;
    MPI_Allreduce(&value, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
    MPI_File_write_at(file, (MPI_Offset)sizeof(int) * (step * size + rank), &value, 1, MPI_INT,
                      MPI_STATUS_IGNORE);
    if (log)
        fprintf(log, "%d %d\n", step, sum);
    step++;
}

int main(int argc, char **argv)
{
    MPI_Init(&argc, &argv);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    mode = argc > 1 ? argv[1] : "";
    value = rank;
    pvm_state("MPI_COMM_WORLD", list_state, NULL);
    MPI_File_open(MPI_COMM_WORLD, "values", MPI_MODE_CREATE | MPI_MODE_WRONLY, MPI_INFO_NULL,
                  &file);
    FILE *log = rank == 0 ? fopen("log", step > 0 ? "a" : "w") : NULL;
    if (rank == 0)
        printf("from step %d\n", step);
    while (step < STEPS) {
        MPI_Request unmatched = MPI_REQUEST_NULL;
        take_step(log);
        if (step == 3 && is("allowed"))
            unmatched = do_allowed_things();
        if (step == 3)
            make_mistake();
        if (step == 6)
            lose_host();
        while (step == 6 && is("hang")) {
            if (rank == 0)
                puts("waiting");
            MPI_Recv(bytes, 1, MPI_CHAR, MPI_ANY_SOURCE, TAG, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
        }
        if (is("forget"))
            value += (int)++*bytes;
        if (pvm_commit("MPI_COMM_WORLD") != step)
            MPI_Abort(MPI_COMM_WORLD, 9);
        if (unmatched != MPI_REQUEST_NULL)
            MPI_Cancel(&unmatched);
    }
    MPI_File_close(&file); /* NOLINT(*unix.Stream): like many programs, it leaves |log| open */
    return MPI_Finalize();
}
