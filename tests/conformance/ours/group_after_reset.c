/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: GRP-8 API-69
 * needs: groups
 * A reset ends the other members, and the caller stays in the group. The original also ends the
 * group server, so the next group call hangs.
 */
#include "conf_group.h"

int pvmreset(int tid, int kill_tasks, char *class, int index);

static void run(void)
{
    group_meet(2, "stay");
    group_show("stay", 3);
    CODE(pvmreset(pvm_mytid(), 1, NULL, -1));
    conf_wait_gone(group_workers[0]);
    conf_wait_gone(group_workers[1]);
    group_show("stay", 3);
    CODE(pvm_barrier("stay", 1));
    CODE(pvm_joingroup("new"));
    CODE(pvm_lvgroup("new"));
}

CONF_MAIN(run, {"worker", group_worker})
