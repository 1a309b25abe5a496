/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * C as it was written before its standard: starts workers, gives each a number, prints the sum of
 * their answers. The makefile's macros say which headers there are.
 */
#include <stdio.h>
#ifdef HASSTDLIB
#include <stdlib.h>
#endif
#ifdef SYSVSTR
#include <string.h>
#else
#include <strings.h>
#endif
#include "pvm3.h"

#define NWORK 3

int
main(argc, argv)
    int argc;
    char **argv;
{
    int tids[NWORK], numt, i, answer, sum = 0;
    char word[32];

    numt = pvm_spawn("worker", (char **)0, PvmTaskDefault, "", NWORK, tids);
    for (i = 0; i < numt; i++) {
        pvm_initsend(PvmDataDefault);
        pvm_pkint(&i, 1, 1);
        pvm_send(tids[i], 1);
    }
    for (i = 0; i < numt; i++) {
        pvm_recv(-1, 2);
        pvm_upkint(&answer, 1, 1);
        pvm_upkstr(word);
        sum += answer;
    }
    printf("%d workers, sum %d, %s\n", numt, sum, word);
    pvm_exit();
    exit(0);
}
