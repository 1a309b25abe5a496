/* SPDX-License-Identifier: BSD-3-Clause */
/* Stands in for the pvm-run of a release whose records have revision 1: it joins, and waits. */
#include <pvm3.h>
#include <stdlib.h>

enum { TAG_JOIN = 2, REVISION = 1 };

int main(int argc, char **argv)
{
    int join[] = {pvm_mytid(), REVISION};
    pvm_initsend(PvmDataDefault);
    pvm_pkint(join, 2, 1);
    return argc != 3 || pvm_send((int)strtol(argv[2], NULL, 10), TAG_JOIN) < 0 ||
           pvm_recv(-1, -1) < 0;
}
