/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-76 API-77
 * needs: groups
 * A collective operation of an open or frozen group fails with PvmNoTask if a member dies before it
 * contributes; the original hangs. No contribution is left for the next operation.
 */
#include "conf_group.h"

/* Dies when told, instead of giving anything. */
static void mortal(void)
{
    pvm_joingroup("weak");
    conf_signal(pvm_parent(), GROUP_HEAR);
    pvm_recv(pvm_parent(), GROUP_TELL);
    if (pvm_freezegroup("weak", 4) == 4)
        raise(SIGKILL);
}

static void run(void)
{
    int data[2], whole[8];
    group_start(2);
    group_do(0, "join", "weak", 0);
    group_do(1, "join", "weak", 0);
    const int tid = conf_spawn("mortal");
    conf_take(tid, GROUP_HEAR);
    CODE(pvm_joingroup("weak"));
    conf_signal(tid, GROUP_TELL);
    group_tell_all(2, "freeze", "weak", 4);
    CODE(pvm_freezegroup("weak", 4));
    group_hear_all(2, "freeze");
    pvm_setopt(PvmAutoErr, 0);
    group_tell_all(2, "reduce", "weak", 3);
    group_data("weak", data);
    CODE(pvm_reduce(PvmSum, data, 2, PVM_INT, GROUP_DATA, "weak", 3));
    group_hear_all(2, "reduce");
    group_tell_all(2, "gather", "weak", 3);
    CODE(pvm_gather(whole, data, 2, PVM_INT, GROUP_DATA, "weak", 3));
    group_hear_all(2, "gather");
    pvm_setcontext(0x7fffc);
    MID(pvm_nrecv(-1, -1));
    pvm_setcontext(0);
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker}, {"mortal", mortal})
