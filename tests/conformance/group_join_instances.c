/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-70 API-71 API-72 GRP-3
 * needs: groups
 * A join takes the lowest free instance, and a leave frees it.
 */
#include "conf_group.h"

static void run(void)
{
    group_start(3);
    CODE(pvm_joingroup("inst"));
    for (int i = 0; i < 3; i++)
        group_do(i, "join", "inst", 0);
    group_show("inst", 5);
    group_do(0, "leave", "inst", 0);
    group_show("inst", 5);
    group_do(2, "leave", "inst", 0);
    group_do(2, "join", "inst", 0);
    group_do(0, "join", "inst", 0);
    group_show("inst", 5);
    CODE(pvm_lvgroup("inst"));
    group_show("inst", 5);
    group_end_all(3);
}

CONF_MAIN(run, {"worker", group_worker})
