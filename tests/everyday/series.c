/* SPDX-License-Identifier: BSD-3-Clause */
/* The stories' simulation. `series NAME FILE EVERY` appends a line to FILE each EVERY steps.
 * With the variable HOLD, the members of a first attempt tell their pids half way, and wait. */
#include <pvmteam.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { COMMIT_STEPS = 10, HOLD_STEP = 15, STEPS = 30 };

int main(int argc, char **argv)
{
    int *tids = NULL;
    int step = 0;
    const int me = pvm_recover("series", pvm_siblings(&tids), NULL);
    if (argc != 4 || me < 0 || pvm_keep("series", &step, 1, PVM_INT) < 0)
        return 1;
    const bool holds = getenv("HOLD") != NULL && step == 0;
    const long every = strtol(argv[3], NULL, 10);
    FILE *file = fopen(me == 0 ? argv[2] : "/dev/null", "a");
    if (file == NULL)
        return 1;
    while (step < STEPS) {
        step++;
        if (step % every == 0)
            fprintf(file, "%s %d\n", argv[1], step);
        fflush(file);
        if (holds && step == HOLD_STEP) {
            fprintf(stderr, "held %d\n", (int)getpid());
            pvm_recv(-1, 1);
        }
        if (step % COMMIT_STEPS == 0 && pvm_commit("series") < 0)
            exit(1);
    }
    fclose(file);
    return pvm_exit();
}
