/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4
 * Trace events of the buffer calls.
 */
#include "conf_trace.h"

static void traced(void)
{
    int bytes, tag, source;
    struct pvmminfo info;
    trace_begin();
    const int mid = pvm_mkbuf(PvmDataRaw);
    pvm_setsbuf(mid);
    pvm_getsbuf();
    pvm_getrbuf();
    pvm_bufinfo(mid, &bytes, &tag, &source);
    pvm_bufinfo(9999, &bytes, &tag, &source);
    pvm_getminfo(mid, &info);
    pvm_setminfo(mid, &info);
    pvm_setrbuf(0);
    pvm_freebuf(mid);
    pvm_freebuf(9999);
    pvm_mkbuf(17);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
