/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4 API-70
 * needs: groups
 * Trace events of the group calls; their internal calls have none.
 */
#include "conf_trace.h"

static void traced(void)
{
    static const int events[] = {TEV_JOINGROUP, TEV_LVGROUP, TEV_BARRIER, TEV_GSIZE,  TEV_GETTID,
                                 TEV_GETINST,   TEV_BCAST,   TEV_REDUCE,  TEV_GATHER, TEV_SCATTER};
    const int tid = pvm_mytid();
    int number = 1, back;
    pvm_setopt(PvmAutoErr, 0);
    trace_begin_with(events, 10);
    pvm_joingroup("traced");
    pvm_getinst("traced", tid);
    pvm_gettid("traced", 0);
    pvm_gsize("traced");
    pvm_barrier("traced", 1);
    pvm_initsend(PvmDataDefault);
    pvm_bcast("traced", 5);
    pvm_joingroup("alone");
    pvm_reduce(PvmSum, &number, 1, PVM_INT, 6, "alone", 0);
    pvm_gather(&back, &number, 1, PVM_INT, 7, "alone", 0);
    pvm_scatter(&back, &number, 1, PVM_INT, 8, "alone", 0);
    pvm_barrier("no such group", 1);
    pvm_lvgroup("traced");
    pvm_exit();
}

static void run(void)
{
    pvm_joingroup("traced");
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
