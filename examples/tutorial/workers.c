/* SPDX-License-Identifier: BSD-3-Clause */
/* Section 2 of docs/tutorial.md: each worker gets the next piece when it has finished one. */
#include "primes.h"

#include <stdio.h>

int main(int argc, char **argv)
{
    int workers[WORKERS], next = 0, total = 0, count, from;

    (void)argc;
    if (pvm_parent() > 0)
        return work();
    if (pvm_spawn(argv[0], NULL, PvmTaskDefault, "", WORKERS, workers) != WORKERS)
        return 1;
    for (int i = 0; i < WORKERS; i++)
        send_piece(workers[i], next++);
    for (int done = 0; done < PIECES; done++) {
        if (pvm_precv(-1, TAG_COUNT, &count, 1, PVM_INT, &from, NULL, NULL) < 0)
            return 1;
        total += count;
        send_piece(from, next < PIECES ? next++ : STOP);
    }
    printf("%d primes below %d\n", total, PIECES * PIECE_SIZE);
    return pvm_exit();
}
