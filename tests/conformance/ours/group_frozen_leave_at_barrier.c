/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-73 API-75 GRP-5
 * needs: groups
 * A barrier of a frozen group fails with PvmNoGroup when a member leaves; the original hangs.
 */
#include "conf_group.h"

static void run(void)
{
    group_meet(2, "melt");
    group_tell_all(2, "freeze", "melt", 3);
    CODE(pvm_freezegroup("melt", 3));
    group_hear_all(2, "freeze");
    group_tell(0, "barrier", "melt", 3);
    group_waits(0);
    group_do(1, "leave", "melt", 0);
    group_hear(0, "barrier");
    CODE(pvm_freezegroup("melt", 2));
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker})
