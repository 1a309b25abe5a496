/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-73 API-75 QRK-7
 * needs: groups
 * An invalid count is refused and has no effect; in the original all later barriers fail.
 */
#include "conf_group.h"

static void run(void)
{
    CODE(pvm_joingroup("none"));
    CODE(pvm_barrier("none", 0));
    CODE(pvm_barrier("none", -2));
    CODE(pvm_freezegroup("none", 0));
    CODE(pvm_barrier("none", 1));
    CODE(pvm_freezegroup("none", 1));
}

CONF_MAIN(run, {NULL, NULL})
