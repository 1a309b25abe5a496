/* SPDX-License-Identifier: BSD-3-Clause */
/* Times the collective operations of world.h, and checks the data that they deliver. */
#include "collectives.h"

#include "timing.h"
#include "world.h"

#include <string.h>

/* A barrier follows each block of operations, so that no rank runs far ahead of the others. */
enum { BLOCK = 10, WARM_BLOCKS = 2, PART_MAX_BYTES = 1 << 20 };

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

/* Runs ever more blocks, until one run lasts half of |ns|. The earlier runs warm up. */
static double us_each(void (*operation)(void), int64_t ns)
{
    time_blocks(operation, WARM_BLOCKS);
    for (int64_t blocks = 1;;) {
        int64_t took_ns = time_blocks(operation, blocks);
        world_broadcast(&took_ns, sizeof(took_ns));
        if (took_ns >= ns / 2)
            return (double)took_ns / 1e3 / (double)blocks / BLOCK;
        blocks = took_ns < ns / 16 ? blocks * 8 : blocks * ns / took_ns;
    }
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
            const double us = us_each(operations[k].run, ns);
            if (rank == 0)
                printf("%s%zu %.4f\n", operations[k].name, part_bytes, us);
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
    } else {
        const double us = us_each(kind == COLLECTIVE_SUM ? sum : world_barrier, ns);
        if (rank == 0)
            printf("us %.4f\n", us);
    }
    world_barrier();
}
