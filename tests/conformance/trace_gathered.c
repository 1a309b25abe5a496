/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-61 PLG-4
 * With PvmTraceBuffer a task sends events when the buffer is full, and at its end.
 */
#include "conf_trace.h"

static void traced(void)
{
    trace_begin();
    for (int i = 0; i < 20; i++)
        pvm_getsbuf();
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 300, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
