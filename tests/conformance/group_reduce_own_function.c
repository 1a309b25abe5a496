/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-76
 * needs: groups
 * A user's function gets type and count, and its error becomes the result.
 */
#include "conf_group.h"

static void keep_longer(int *type, void *x, void *y, int *count, int *info)
{
    int *mine = x;
    const int *other = y;
    for (int i = 0; i < *count; i++)
        mine[i] = other[i] % 7 > mine[i] % 7 ? other[i] : mine[i];
    *info = *type == PVM_INT ? PvmOk : PvmBadParam;
}

static void run(void)
{
    int data[2];
    group_meet(2, "own");
    group_tell_all(2, "reduce", "own", 2);
    group_data("own", data);
    CODE(pvm_reduce(keep_longer, data, 2, PVM_INT, GROUP_DATA, "own", 2));
    printf("kept: %d %d\n", data[0], data[1]);
    group_hear_all(2, "reduce");
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker})
