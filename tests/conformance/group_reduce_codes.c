/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-76
 * needs: groups
 * Errors of pvm_reduce for invalid arguments.
 */
#include "conf_group.h"

static void run(void)
{
    int data[2] = {1, 2};
    CODE(pvm_joingroup("one"));
    CODE(pvm_reduce(PvmSum, NULL, 2, PVM_INT, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, 0, PVM_INT, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, -1, PVM_INT, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_UINT, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_USHORT, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_ULONG, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, 2, 99, 1, "one", 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, 1, "one", 1));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, 1, "one", -1));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, 1, "none", 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, 1, "", 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, 1, NULL, 0));
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, 1, "one", 0));
    printf("%d %d\n", data[0], data[1]);
}

CONF_MAIN(run, {NULL, NULL})
