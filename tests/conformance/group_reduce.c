/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-76 GRP-6
 * needs: groups
 * Any root gets the sum of all contributions.
 */
#include "conf_group.h"

static void run(void)
{
    int data[2];
    group_meet(3, "sum");
    group_tell_all(3, "reduce", "sum", 3);
    group_data("sum", data);
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, GROUP_DATA, "sum", 3));
    printf("sum: %d %d\n", data[0], data[1]);
    group_hear_all(3, "reduce");
    group_tell_all(3, "reduce", "sum", 1);
    group_data("sum", data);
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, GROUP_DATA, "sum", 1));
    group_hear_all(3, "reduce");
    group_end_all(3);
}

CONF_MAIN(run, {"worker", group_worker})
