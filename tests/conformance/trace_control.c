/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: PLG-5 CST-12
 * A tracer changes a task's mask, buffer and options by messages.
 */
#include "conf_trace.h"

#include <pvmproto.h>

/* The library has read message |i|. */
static int is_told(int i)
{
    Pvmtmask mask;
    if (i > 0)
        return i == 1 ? pvm_getopt(PvmSelfTraceBuffer) == 100
                      : pvm_getopt(PvmSelfTraceOptions) == PvmTraceCount;
    pvm_gettmask(PvmTaskSelf, mask);
    return TEV_MASK_CHECK(mask, TEV_GETSBUF) != 0;
}

static void traced(void)
{
    static const int tags[] = {TC_SETTMASK, TC_SETTRCBUF, TC_SETTRCOPT};
    const int tid = pvm_mytid();
    Pvmtmask mask;
    trace_begin_with(NULL, 0);
    pvm_setopt(PvmResvTids, 1);
    for (int i = 0; i < 3; i++) {
        int number = i == 1 ? 100 : PvmTraceCount;
        TEV_MASK_INIT(mask);
        TEV_MASK_SET(mask, TEV_GETSBUF);
        TEV_MASK_SET(mask, TEV_EXIT);
        pvm_initsend(PvmDataDefault);
        if (i == 0)
            pvm_pkstr(mask);
        else
            pvm_pkint(&number, 1, 1);
        const int context = pvm_setcontext(0x7ffff); /* of messages between libraries */
        pvm_send(tid, tags[i]);
        pvm_setcontext(context);
        while (!is_told(i))
            pvm_probe(-1, 9);
        if (i != 1) /* the original forgets what it has gathered when the options change */
            pvm_getsbuf();
    }
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
