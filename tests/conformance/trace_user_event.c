/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-46 CST-22 API-47
 * A user-defined event carries the packed items with their types.
 */
#include "conf_trace.h"

static void traced(void)
{
    int ints[3] = {7, 8, 9};
    short number = 5;
    double doubles[2] = {1.5, 2.5};
    trace_begin();
    pvm_initsend(PvmDataTrace);
    pvm_pkint(ints, 3, 1);
    pvm_pkint(ints, 1, 1);
    pvm_pkshort(&number, 1, 1);
    pvm_pkdouble(doubles, 2, 1);
    pvm_pkdouble(doubles, 1, 1);
    pvm_pkbyte("abcd", 4, 1);
    pvm_pkstr("four");
    pvm_send(PVM_TRACE_TID, 5);
    pvm_send(PVM_TRACE_TID, PVM_TRACE_CODE);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
