/* SPDX-License-Identifier: BSD-3-Clause */
/* Copies of one program meet in a group and add up their instances. */
#include <stdio.h>
#include "pvm3.h"

#define MEMBERS 3

int main()
{
    int me, sum, info;

    if (pvm_parent() < 0)
        pvm_spawn("group", (char **)0, PvmTaskDefault, "", MEMBERS - 1, (int *)0);
    me = sum = pvm_joingroup("classic");
    pvm_barrier("classic", MEMBERS);
    info = pvm_reduce(PvmSum, &sum, 1, PVM_INT, 5, "classic", 0);
    if (me == 0) {
        FILE *file = fopen("group.sum", "w");
        fprintf(file, "sum %d, info %d\n", sum, info);
        fclose(file);
    }
    pvm_barrier("classic", MEMBERS);
    pvm_exit();
    return 0;
}
