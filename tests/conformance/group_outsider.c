/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-71 API-72 API-73 API-74 API-75
 * needs: groups
 * The group calls that a non-member may make.
 */
#include "conf_group.h"

static void run(void)
{
    group_start(2);
    group_do(0, "join", "inside", 0);
    group_do(1, "join", "inside", 0);
    CODE(pvm_gsize("inside"));
    CODE(pvm_getinst("inside", pvm_mytid()));
    CODE(pvm_getinst("inside", group_workers[1]));
    YES(pvm_gettid("inside", 1) == group_workers[1]);
    CODE(pvm_lvgroup("inside"));
    CODE(pvm_barrier("inside", 1));
    CODE(pvm_freezegroup("inside", 1));
    const int number = 42;
    pvm_initsend(PvmDataDefault);
    pvm_pkint((int *)&number, 1, 1);
    CODE(pvm_bcast("inside", GROUP_DATA));
    group_do(0, "take", "", 0);
    group_do(1, "take", "", 0);
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker})
