/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4 API-57
 * A message handler and its calls are traced.
 */
#include "conf_trace.h"

static int handled;

static int handle(int mid)
{
    (void)mid;
    pvm_getsbuf();
    handled = 1;
    return 0;
}

static void traced(void)
{
    static const int events[] = {TEV_MHF_INVOKE, TEV_GETSBUF, TEV_ADDMHF, TEV_DELMHF};
    const int tid = pvm_mytid();
    trace_begin_with(events, 4);
    const int handler = pvm_addmhf(tid, 8, -1, handle);
    pvm_initsend(PvmDataDefault);
    pvm_send(tid, 8);
    while (!handled)
        pvm_probe(-1, 9);
    pvm_delmhf(handler);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
