/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-57 API-73 CONV-9
 * needs: groups
 * A task at a barrier queues messages and runs its handlers.
 */
#include "conf_group.h"

static int heard;

static int hear(int mid)
{
    (void)mid;
    pvm_upkint(&heard, 1, 1);
    return 0;
}

static void caller(void)
{
    pvm_joingroup("busy");
    conf_send_int(pvm_parent(), 20, 1);
    conf_send_int(pvm_parent(), 21, 2);
    pvm_barrier("busy", 2);
}

static void run(void)
{
    CODE(pvm_joingroup("busy"));
    pvm_addmhf(-1, 20, -1, hear);
    conf_spawn("caller");
    CODE(pvm_barrier("busy", 2));
    NUM(heard);
    NUM(conf_take_int(-1, 21));
}

CONF_MAIN(run, {"caller", caller})
