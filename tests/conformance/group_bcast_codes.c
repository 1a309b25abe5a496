/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-74
 * needs: groups
 * Errors of a broadcast: no other member, no buffer, an invalid tag.
 */
#include "conf_group.h"

static void run(void)
{
    group_start(1);
    CODE(pvm_joingroup("few"));
    pvm_initsend(PvmDataDefault);
    CODE(pvm_bcast("few", 1));
    group_do(0, "join", "few", 0);
    CODE(pvm_bcast("few", -1));
    pvm_freebuf(pvm_setsbuf(0));
    CODE(pvm_bcast("few", 1));
    group_end_all(1);
}

CONF_MAIN(run, {"worker", group_worker})
