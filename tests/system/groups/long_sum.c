/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A member of a group that sums a long vector four times, with items that round differently in each
 * order. It prints a digest of the bits, which every call must repeat, and its direct routes.
 *
 *   long_sum INSTANCE MEMBERS ordered|free
 */
#include <inttypes.h>
#include <pvmall.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COUNT = 40001, CALLS = 4 };

static double items[COUNT];

static uint64_t digest_of_sum(int instance)
{
    uint64_t digest = 0;
    for (int i = 0; i < COUNT; i++)
        items[i] = 1.0 / (1 + (i * 7 + instance * 131) % 997);
    if (pvm_allreduce(PvmSum, items, COUNT, PVM_DOUBLE, 1, "sum") < 0)
        exit(1);
    for (int i = 0; i < COUNT; i++) {
        uint64_t bits;
        memcpy(&bits, &items[i], sizeof(bits));
        digest = digest * 1000003 + bits;
    }
    return digest;
}

int main(int argc, char **argv)
{
    if (argc != 4)
        return 2;
    const int instance = (int)strtol(argv[1], NULL, 10), members = (int)strtol(argv[2], NULL, 10);
    pvm_setopt(PvmAutoErr, 0);
    while (instance > 0 && pvm_gsize("sum") < instance)
        usleep(10000);
    if (pvm_joingroup("sum") != instance || pvm_barrier("sum", members) < 0 ||
        (strcmp(argv[3], "ordered") == 0 && pvm_fixorder("sum") < 0))
        return 1;
    const uint64_t digest = digest_of_sum(instance);
    for (int call = 1; call < CALLS; call++) {
        if (digest_of_sum(instance) != digest)
            return 1;
    }
    printf("%" PRIx64 " %d\n", digest, pvm_getfds(NULL) - 1);
    return pvm_barrier("sum", members) < 0 || pvm_exit() < 0;
}
