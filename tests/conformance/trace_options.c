/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-61 PLG-4
 * Buffered events are sent before the buffer or options change. Invalid settings change nothing.
 */
#include "conf_trace.h"

static void traced(void)
{
    trace_begin();
    pvm_setopt(PvmAutoErr, 0);
    pvm_setopt(PvmSelfTraceBuffer, 500);
    pvm_getsbuf();
    pvm_getsbuf();
    pvm_setopt(PvmSelfTraceBuffer, 0);
    pvm_getsbuf();
    pvm_setopt(PvmSelfTraceOptions, 9);
    pvm_setopt(PvmSelfTraceOptions, PvmTraceTime);
    pvm_setopt(PvmSelfTraceOptions, PvmTraceFull);
    pvm_getsbuf();
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
