/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4
 * Trace events of the calls for mailboxes and contexts.
 */
#include "conf_trace.h"

static void traced(void)
{
    int number, classes;
    struct pvmmboxinfo *boxes;
    trace_begin();
    pvm_initsend(PvmDataDefault);
    pvm_putinfo("traced", pvm_getsbuf(), PvmMboxDefault);
    pvm_recvinfo("traced", 0, PvmMboxDefault);
    pvm_recvinfo("nothing there", 0, PvmMboxDefault);
    pvm_getmboxinfo("traced", &classes, &boxes);
    pvm_delinfo("traced", 0, PvmMboxDefault);
    pvm_insert("traced number", -1, 5);
    pvm_lookup("traced number", 0, &number);
    pvm_delete("traced number", 0);
    pvm_setcontext(3);
    pvm_getcontext();
    pvm_setcontext(0);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
