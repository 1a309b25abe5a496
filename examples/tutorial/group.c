/* SPDX-License-Identifier: BSD-3-Clause */
/* Section 3 of docs/tutorial.md: equal tasks divide the pieces among themselves and add up. */
#include "primes.h"

#include <stdio.h>

int main(void)
{
    int *tids, total = 0;
    int size = pvm_siblings(&tids);
    int me = pvm_joingroup("primes");

    if (me < 0 || pvm_barrier("primes", size) < 0)
        return 1;
    for (int piece = me; piece < PIECES; piece += size)
        total += count_primes(piece);
    if (pvm_reduce(PvmSum, &total, 1, PVM_INT, TAG_COUNT, "primes", 0) < 0)
        return 1;
    if (me == 0)
        printf("%d primes below %d\n", total, PIECES * PIECE_SIZE);
    return pvm_exit();
}
