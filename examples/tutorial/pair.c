/* SPDX-License-Identifier: BSD-3-Clause */
/* Section 1 of docs/tutorial.md: one worker counts the primes of one piece. */
#include "primes.h"

#include <stdio.h>

int main(int argc, char **argv)
{
    int worker, piece = 0, count = -1;

    (void)argc;
    if (pvm_parent() > 0)
        return work();
    if (pvm_spawn(argv[0], NULL, PvmTaskDefault, "", 1, &worker) != 1)
        return 1;
    pvm_psend(worker, TAG_PIECE, &piece, 1, PVM_INT);
    pvm_precv(worker, TAG_COUNT, &count, 1, PVM_INT, NULL, NULL, NULL);
    if (count < 0) /* the receive has failed, and has printed why */
        return 1;
    printf("%d primes below %d\n", count, PIECE_SIZE);
    send_piece(worker, STOP);
    return pvm_exit();
}
