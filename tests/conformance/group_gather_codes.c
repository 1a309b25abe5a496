/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-77
 * needs: groups
 * Errors of pvm_gather for invalid arguments.
 */
#include "conf_group.h"

static void run(void)
{
    int data[2] = {1, 2}, whole[2] = {0, 0};
    CODE(pvm_joingroup("one"));
    CODE(pvm_gather(NULL, data, 2, PVM_INT, 1, "one", 0));
    CODE(pvm_gather(whole, NULL, 2, PVM_INT, 1, "one", 0));
    CODE(pvm_gather(whole, data, 0, PVM_INT, 1, "one", 0));
    CODE(pvm_gather(whole, data, 2, PVM_UINT, 1, "one", 0));
    CODE(pvm_gather(whole, data, 2, PVM_INT, 1, "one", 1));
    CODE(pvm_gather(whole, data, 2, PVM_INT, 1, "none", 0));
    CODE(pvm_gather(whole, data, 2, PVM_INT, 1, "", 0));
    CODE(pvm_gather(whole, data, 2, PVM_INT, 1, "one", 0));
    printf("%d %d\n", whole[0], whole[1]);
}

CONF_MAIN(run, {NULL, NULL})
