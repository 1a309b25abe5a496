/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-77 GRP-7
 * needs: groups
 * Each member gets its part of the root's data.
 */
#include "conf_group.h"

static void run(void)
{
    int part[2] = {0, 0}, whole[8] = {1, 2, 30, 40, 500, 600, 7000, 8000};
    group_meet(3, "share");
    group_tell_all(3, "scatter", "share", 3);
    CODE(pvm_scatter(part, whole, 2, PVM_INT, GROUP_DATA, "share", 3));
    printf("%d %d\n", part[0], part[1]);
    group_hear_all(3, "scatter");
    group_end_all(3);
}

CONF_MAIN(run, {"worker", group_worker})
