/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-61 PLG-4
 * With PvmTraceCount a task sends one record, at its end.
 */
#include "conf_trace.h"

static void traced(void)
{
    int number = 1;
    trace_begin();
    for (int i = 0; i < 5; i++) {
        pvm_initsend(PvmDataDefault);
        pvm_pkint(&number, 1, 1);
    }
    pvm_probe(-1, 5);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceCount);
}

CONF_MAIN(run, {"traced", traced})
