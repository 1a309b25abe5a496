/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-77
 * needs: groups
 * Errors of pvm_scatter for invalid arguments.
 */
#include "conf_group.h"

static void run(void)
{
    int data[2] = {1, 2}, part[2] = {0, 0};
    CODE(pvm_joingroup("one"));
    CODE(pvm_scatter(NULL, data, 2, PVM_INT, 1, "one", 0));
    CODE(pvm_scatter(part, NULL, 2, PVM_INT, 1, "one", 0));
    CODE(pvm_scatter(part, data, 0, PVM_INT, 1, "one", 0));
    CODE(pvm_scatter(part, data, 2, PVM_UINT, 1, "one", 0));
    CODE(pvm_scatter(part, data, 2, PVM_INT, 1, "one", 1));
    CODE(pvm_scatter(part, data, 2, PVM_INT, 1, "none", 0));
    CODE(pvm_scatter(part, data, 2, PVM_INT, 1, "one", 0));
    printf("%d %d\n", part[0], part[1]);
}

CONF_MAIN(run, {NULL, NULL})
