/* SPDX-License-Identifier: BSD-3-Clause */
/* The programs of nodes.py. They print "name value" lines.
 *
 *   nodes farm FILE     task 0 deals out items to the others, and creates FILE after half of them
 *   nodes crowd COUNT   spawns so many tasks, which meet at barriers and reduce
 *
 * With -DWITH_MPI it is the same farm for MPI. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { ITEMS = 120, ITEM_US = 100000, ROUNDS = 3, TAG_ITEM = 1, TAG_LOST };

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (double)now.tv_sec + (double)now.tv_nsec * 1e-9;
}

#ifdef WITH_MPI
#include <mpi.h>

static int master;

/* Returns true for the master. */
static int join(int *size)
{
    int rank;
    MPI_Init(NULL, NULL);
    MPI_Comm_size(MPI_COMM_WORLD, size);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    return rank == master;
}

static void put(int to, int value)
{
    MPI_Send(&value, 1, MPI_INT, to, TAG_ITEM, MPI_COMM_WORLD);
}

/* Returns the sender. */
static int get(int *value)
{
    MPI_Status status;
    MPI_Recv(value, 1, MPI_INT, MPI_ANY_SOURCE, TAG_ITEM, MPI_COMM_WORLD, &status);
    return status.MPI_SOURCE;
}

#define leave MPI_Finalize

#else
#include <pvm3.h>

static int master;

static int join(int *size)
{
    int *tids;
    *size = pvm_siblings(&tids);
    master = tids[0];
    return pvm_mytid() == master && pvm_notify(PvmTaskExit, TAG_LOST, *size, tids) == 0;
}

static void put(int to, int value)
{
    pvm_psend(to, TAG_ITEM, &value, 1, PVM_INT);
}

/* Returns -1 if a worker was lost. */
static int get(int *value)
{
    int from, tag;
    if (pvm_precv(-1, -1, value, 1, PVM_INT, &from, &tag, NULL) < 0)
        exit(1);
    return tag == TAG_LOST ? -1 : from;
}

#define leave pvm_exit

static int crowd(char **argv)
{
    char group[] = "crowd";
    const int count = atoi(argv[2]), is_first = pvm_parent() < 0;
    const int root = pvm_joingroup(group) == 0;
    const double begin_s = now_s();
    if (is_first && pvm_spawn(argv[0], argv + 1, 0, NULL, count, NULL) != count)
        return 1;
    const double spawned_s = now_s();
    int failed = pvm_barrier(group, count + 1);
    const double met_s = now_s();
    for (int i = 0; i < ROUNDS; i++)
        failed |= pvm_barrier(group, count + 1);
    const double passed_s = now_s();
    for (int i = 0; i < ROUNDS; i++) {
        int sum = 1;
        failed |= pvm_reduce(PvmSum, &sum, 1, PVM_INT, TAG_ITEM, group, 0) ||
                  (root && sum != count + 1);
    }
    if (!is_first)
        pause(); /* until the halt */
    printf("spawn %f\njoin %f\nbarrier %f\nreduce %f\n", spawned_s - begin_s, met_s - spawned_s,
           (passed_s - met_s) / ROUNDS, (now_s() - passed_s) / ROUNDS);
    return failed || pvm_exit();
}
#endif

/* A worker reports 0 at first, then 1 for each item. The item of a lost worker is dealt again. */
static void deal(int workers, const char *half_file)
{
    int idle[64], idle_count = 0, left = ITEMS, done = 0, value;
    while (done < ITEMS || idle_count < workers) {
        const int from = get(&value);
        if (left == ITEMS)
            printf("first %f\n", now_s());
        if (from < 0) {
            workers--;
            left++;
        } else {
            done += value;
            idle[idle_count++] = from;
        }
        if (done == ITEMS / 2)
            fclose(fopen(half_file, "w"));
        for (; left > 0 && idle_count > 0; left--)
            put(idle[--idle_count], 1);
    }
    printf("done %f\n", now_s());
    fflush(stdout);
    while (idle_count > 0)
        put(idle[--idle_count], 0);
}

int main(int argc, char **argv)
{
    int size, value = 0;
    if (argc != 3)
        return 2;
#ifndef WITH_MPI
    if (strcmp(argv[1], "crowd") == 0)
        return crowd(argv);
#endif
    if (join(&size))
        deal(size - 1, argv[2]);
    else
        for (put(master, 0); get(&value) >= 0 && value; put(master, 1))
            usleep(ITEM_US);
    return leave();
}
