/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: PLG-5
 * Buffered events are sent when a tracer changes the options, and when the task ends without
 * pvm_exit. The original loses them.
 */
#include "conf_trace.h"

#include <pvmproto.h>

static void traced(void)
{
    static const int events[] = {TEV_GETSBUF};
    const int tid = pvm_mytid();
    int options = PvmTraceTime;
    trace_begin_with(events, 1);
    pvm_setopt(PvmResvTids, 1);
    pvm_getsbuf();
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&options, 1, 1);
    const int context = pvm_setcontext(0x7ffff); /* of messages between libraries */
    pvm_send(tid, TC_SETTRCOPT);
    pvm_setcontext(context);
    while (pvm_getopt(PvmSelfTraceOptions) != PvmTraceTime)
        pvm_probe(-1, 9);
    pvm_getsbuf();
    exit(0);
}

static void run(void)
{
    trace_watch("traced", 4000, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
