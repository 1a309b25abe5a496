/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-73 GRP-4
 * needs: groups
 * A barrier that cannot fill after members died fails with PvmNoTask; the original hangs. After an
 * orderly leave it waits, because the member may return.
 */
#include "conf_group.h"

static void run(void)
{
    group_meet(3, "less");
    group_tell(0, "barrier", "less", 4);
    group_waits(0);
    group_do(1, "leave", "less", 0);
    group_waits(0);
    group_kill(2);
    group_hear(0, "barrier");
    CODE(pvm_barrier("less", 4));
    group_tell(0, "barrier", "less", -1);
    CODE(pvm_barrier("less", -1));
    group_hear(0, "barrier");
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker})
