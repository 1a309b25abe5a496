/* SPDX-License-Identifier: BSD-3-Clause */
/* Times a long pvm_reduce() in the frozen group of world_pvm.c. Rank 0 prints "us VALUE".
 *
 *   long_sum RANKS ROUNDS */
#include "timing.h"
#include "world.h"

#include <pvm3.h>

enum { ITEMS = 32 * 1024, TAG = 1, DECIMAL = 10 };

static void sum(int rank, int ranks)
{
    static double items[ITEMS];
    for (int i = 0; i < ITEMS; i++)
        items[i] = 1;
    if (pvm_reduce(PvmSum, items, ITEMS, PVM_DOUBLE, TAG, "bench", 0) < 0 ||
        (rank == 0 && items[ITEMS - 1] != ranks)) {
        fprintf(stderr, "rank %d: the sum has failed or is wrong\n", rank);
        exit(1);
    }
    world_barrier();
}

int main(int argc, char **argv)
{
    if (argc != 3)
        return fputs("usage: long_sum RANKS ROUNDS\n", stderr), 2;
    const int ranks = (int)strtol(argv[1], NULL, DECIMAL);
    const int rounds = (int)strtol(argv[2], NULL, DECIMAL);
    const int rank = world_open(argc, argv, ranks, "psend", 0);
    world_form_group(ranks);
    sum(rank, ranks); /* these two open the routes */
    sum(rank, ranks);
    const int64_t begin_ns = now_ns();
    for (int i = 0; i < rounds; i++)
        sum(rank, ranks);
    if (rank == 0)
        printf("us %.1f\n", (double)(now_ns() - begin_ns) / 1e3 / rounds);
    world_close();
    return 0;
}
