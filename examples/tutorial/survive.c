/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Section 5 of docs/tutorial.md: the piece of a lost worker goes to another one.
 *
 *     survive [HOST]     removes this host after ten pieces, to have a loss
 */
#include "primes.h"

#include <stdio.h>

enum { IDLE = -1, LOST = -2 };

static int workers[WORKERS];
static int piece_of[WORKERS]; /* or IDLE or LOST */
static int todo[PIECES], waiting;

static int index_of(int tid)
{
    int i = 0;

    while (i < WORKERS - 1 && workers[i] != tid)
        i++;
    return i;
}

static void feed_idle_workers(void)
{
    for (int i = 0; i < WORKERS && waiting > 0; i++) {
        if (piece_of[i] == IDLE) {
            piece_of[i] = todo[--waiting];
            send_piece(workers[i], piece_of[i]);
        }
    }
}

static void take_piece_back(int tid)
{
    int i = index_of(tid);

    if (piece_of[i] >= 0)
        todo[waiting++] = piece_of[i];
    piece_of[i] = LOST;
}

int main(int argc, char **argv)
{
    int done = 0, lost = 0, total = 0, tag, from, value;

    if (pvm_parent() > 0)
        return work();
    if (pvm_spawn(argv[0], NULL, PvmTaskDefault, "", WORKERS, workers) != WORKERS)
        return 1;
    for (int i = 0; i < WORKERS; i++)
        piece_of[i] = IDLE;
    for (waiting = 0; waiting < PIECES; waiting++)
        todo[waiting] = waiting;

    pvm_notify(PvmTaskExit, TAG_LOST, WORKERS, workers);
    while (done < PIECES && lost < WORKERS) {
        feed_idle_workers();
        if (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, &from) < 0)
            return 1;
        pvm_upkint(&value, 1, 1);
        if (tag == TAG_LOST) {
            take_piece_back(value); /* the notice holds the worker's tid */
            lost++;
            continue;
        }
        total += value;
        piece_of[index_of(from)] = IDLE;
        if (++done == 10 && argc > 1 && pvm_delhosts(&argv[1], 1, NULL) != 1)
            fprintf(stderr, "%s cannot be removed; `pvm conf` lists the hosts\n", argv[1]);
    }

    printf("%d of %d workers were lost\n", lost, WORKERS);
    if (done < PIECES)
        return 1;
    printf("%d primes below %d\n", total, PIECES * PIECE_SIZE);
    for (int i = 0; i < WORKERS; i++)
        send_piece(workers[i], STOP);
    return pvm_exit();
}
