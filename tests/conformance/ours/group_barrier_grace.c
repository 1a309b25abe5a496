/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-73 GRP-4
 * needs: groups
 * With PVM_GRACE a barrier waits for others to take the places of members that were lost. The
 * original does not notice who is lost.
 */
#include "conf_group.h"

static void run(void)
{
    setenv("PVM_GRACE", "600", 1);
    pvm_export("PVM_GRACE");
    group_meet(3, "patient");
    group_tell(0, "barrier", "patient", 4);
    group_waits(0);
    group_kill(1);
    group_tell(2, "barrier", "patient", 4);
    group_waits(2);
    group_workers[1] = conf_spawn("worker");
    group_do(1, "join", "patient", 0);
    group_tell(1, "barrier", "patient", 4);
    CODE(pvm_barrier("patient", 4));
    group_hear_all(3, "barrier");
    group_end_all(3);
}

CONF_MAIN(run, {"worker", group_worker})
