/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-72
 * needs: groups
 * pvm_getinst() of the tid -1 gives the lowest free instance.
 */
#include "conf_group.h"

static void run(void)
{
    group_start(2);
    CODE(pvm_getinst("free", -1));
    CODE(pvm_joingroup("free"));
    NUM(pvm_getinst("free", -1));
    group_do(0, "join", "free", 0);
    group_do(1, "join", "free", 0);
    NUM(pvm_getinst("free", -1));
    group_do(0, "leave", "free", 0);
    NUM(pvm_getinst("free", -1));
    CODE(pvm_getinst("free", -2));
    CODE(pvm_getinst("free", 0));
    CODE(pvm_joingroup("free.frozen"));
    NUM(pvm_freezegroup("free.frozen", -1));
    NUM(pvm_getinst("free.frozen", -1));
    group_end_all(2);
}

CONF_MAIN(run, {"worker", group_worker})
