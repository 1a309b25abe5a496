/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4 API-62
 * Trace events of sends and receives.
 */
#include "conf_trace.h"

static void traced(void)
{
    int tid = pvm_mytid(), number = 7, bytes, tag, source;
    struct timeval none = {0, 0};
    trace_begin();
    pvm_initsend(PvmDataDefault);
    pvm_pkint(&number, 1, 1);
    pvm_send(tid, 5);
    pvm_recv(-1, 5);
    pvm_nrecv(tid, 6);
    pvm_trecv(-1, -1, &none);
    pvm_probe(-1, 5);
    pvm_send(-3, 5);
    pvm_psend(tid, 8, &number, 1, PVM_INT);
    pvm_precv(tid, 8, &number, 1, PVM_INT, &source, &tag, &bytes);
    pvm_mcast(&tid, 1, 9);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
