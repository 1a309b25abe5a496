/* SPDX-License-Identifier: BSD-3-Clause */
/* Times the collective operations of world.h, and checks the data that they deliver. */
#include "collectives.h"

#include "timing.h"
#include "world.h"

#include <string.h>

/* A barrier follows each block of operations, so that no rank runs far ahead of the others. */
enum { BLOCK = 10, RUNS = 5, PART_MAX_BYTES = 1 << 20 };

static int rank, ranks;
static size_t part_bytes;
static unsigned char *part, *whole;
static unsigned char stamp; /* changes with each operation; the last byte of a part carries it */

static void expect(int is_right, const char *operation)
{
    if (is_right)
        return;
    fprintf(stderr, "rank %d: a %s delivered wrong data\n", rank, operation);
    exit(1);
}

static void sum(void)
{
    double value = 1;
    world_sum(&value);
    expect(rank != 0 || value == ranks, "reduction");
}

static void gather(void)
{
    part[part_bytes - 1] = ++stamp;
    world_gather(whole, part, part_bytes);
    for (size_t i = 1; rank == 0 && i <= (size_t)ranks; i++)
        expect(whole[i * part_bytes - 1] == stamp, "gather");
}

static void scatter(void)
{
    stamp++;
    for (size_t i = 1; rank == 0 && i <= (size_t)ranks; i++)
        whole[i * part_bytes - 1] = stamp;
    world_scatter(part, whole, part_bytes);
    expect(part[part_bytes - 1] == stamp, "scatter");
}

static void broadcast(void)
{
    stamp++;
    if (rank == 0)
        part[part_bytes - 1] = stamp;
    world_broadcast(part, part_bytes);
    expect(part[part_bytes - 1] == stamp, "broadcast");
}

static int64_t time_blocks(void (*operation)(void), int64_t blocks)
{
    world_barrier();
    const int64_t begin_ns = now_ns();
    for (int64_t block = 0; block < blocks; block++) {
        for (int i = 0; i < BLOCK; i++)
            operation();
        if (operation != world_barrier)
            world_barrier();
    }
    return now_ns() - begin_ns;
}

/* Warms up while it finds how many blocks fill a run, then returns the median of RUNS runs. */
static double us_each(void (*operation)(void), int64_t ns)
{
    float us[RUNS];
    int64_t blocks = 1;
    for (int long_runs = 0; long_runs < 2;) { /* one may only have been interrupted */
        int64_t took_ns = time_blocks(operation, blocks);
        world_broadcast(&took_ns, sizeof(took_ns));
        const int is_long = took_ns > ns / RUNS / 2;
        long_runs = is_long ? long_runs + 1 : 0;
        blocks *= is_long ? 1 : 2;
    }
    for (int i = 0; i < RUNS; i++)
        us[i] = (float)time_blocks(operation, blocks) / 1000 / (float)blocks / BLOCK;
    qsort(us, RUNS, sizeof(us[0]), float_order);
    return (double)us[RUNS / 2];
}

static void print_time(const char *name, void (*operation)(void), int64_t ns)
{
    const double us = us_each(operation, ns);
    if (rank == 0)
        printf("%s %.4f\n", name, us);
}

static void time_data(int64_t ns)
{
    static const size_t sizes[] = {8, 1 << 16, PART_MAX_BYTES};
    static const struct {
        const char *name;
        void (*run)(void);
    } operations[] = {{"gather", gather}, {"scatter", scatter}, {"broadcast", broadcast}};
    part = touched_memory(PART_MAX_BYTES);
    whole = rank == 0 ? touched_memory((size_t)ranks * PART_MAX_BYTES) : NULL;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        part_bytes = sizes[i];
        for (size_t k = 0; k < sizeof(operations) / sizeof(operations[0]); k++) {
            char name[32];
            snprintf(name, sizeof(name), "%s%zu", operations[k].name, part_bytes);
            print_time(name, operations[k].run, ns);
        }
    }
}

void collectives_time(enum collective kind, int own_rank, int size, int64_t ns)
{
    rank = own_rank;
    ranks = size;
    world_form_group(size);
    if (kind == COLLECTIVE_DATA) {
        time_data(ns);
    } else if (kind == COLLECTIVE_BOTH) {
        print_time("meet", world_barrier, ns);
        print_time("sum", sum, ns);
    } else {
        print_time("us", kind == COLLECTIVE_SUM ? sum : world_barrier, ns);
    }
    world_barrier();
}
