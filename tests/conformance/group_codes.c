/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-70 API-71 API-72 API-73 API-74 API-75
 * needs: groups
 * Errors of the group calls for invalid names and numbers.
 */
#include "conf_group.h"

static void all(char *name)
{
    CODE(pvm_joingroup(name));
    CODE(pvm_lvgroup(name));
    CODE(pvm_gsize(name));
    CODE(pvm_getinst(name, pvm_mytid()));
    CODE(pvm_gettid(name, 0));
    CODE(pvm_barrier(name, 1));
    CODE(pvm_freezegroup(name, 1));
    pvm_initsend(PvmDataDefault);
    CODE(pvm_bcast(name, 1));
}

static void run(void)
{
    all(NULL);
    all("");
    CODE(pvm_lvgroup("nobody"));
    CODE(pvm_gsize("nobody"));
    CODE(pvm_getinst("nobody", pvm_mytid()));
    CODE(pvm_gettid("nobody", 0));
    CODE(pvm_barrier("nobody", 1));
    CODE(pvm_freezegroup("nobody", 1));
    pvm_initsend(PvmDataDefault);
    CODE(pvm_bcast("nobody", 1));
    CODE(pvm_joingroup("codes"));
    CODE(pvm_joingroup("codes"));
    CODE(pvm_getinst("codes", 1));
    CODE(pvm_gettid("codes", 1));
    CODE(pvm_gettid("codes", -1));
    YES(pvm_gettid("codes", 0) == pvm_mytid());
    CODE(pvm_lvgroup("codes"));
    CODE(pvm_lvgroup("codes"));
}

CONF_MAIN(run, {NULL, NULL})
