/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-48
 * A multicast to nobody but the sender sets the context of the buffer, and leaves its tag.
 */
#include "conf.h"

static void run(void)
{
    int me = pvm_mytid();
    const int mid = pvm_initsend(PvmDataDefault);
    pvm_setcontext(7);
    for (int count = 0; count < 2; count++) {
        struct pvmminfo info;
        CODE(pvm_mcast(&me, count, 3));
        pvm_getminfo(mid, &info);
        printf("ctx %d tag %d dst %d\n", info.ctx, info.tag, info.dst);
    }
}

CONF_MAIN(run)
