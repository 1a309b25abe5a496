/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4
 * Trace events of packing and unpacking: address, count and stride.
 */
#include "conf_trace.h"

static void traced(void)
{
    int tid = pvm_mytid(), ints[4] = {1, 2, 3, 4};
    char bytes[8] = "abc", text[20];
    short shorts[2] = {1, 2};
    long longs[2] = {1, 2};
    float floats[4] = {1, 2};
    double doubles[4] = {1, 2};
    trace_begin();
    pvm_pkint(ints, 1, 1);
    pvm_initsend(PvmDataDefault);
    pvm_pkbyte(bytes, 3, 1);
    pvm_pkint(ints, 2, 2);
    pvm_pkuint((unsigned *)ints, 1, 1);
    pvm_pkshort(shorts, 2, 1);
    pvm_pkushort((unsigned short *)shorts, 1, 1);
    pvm_pklong(longs, 2, 1);
    pvm_pkulong((unsigned long *)longs, 1, 1);
    pvm_pkfloat(floats, 2, 1);
    pvm_pkdouble(doubles, 2, 1);
    pvm_pkcplx(floats, 2, 1);
    pvm_pkdcplx(doubles, 2, 1);
    pvm_pkstr("words");
    pvm_packf("%d %s", 5, "more");
    pvm_pkint(ints, -1, 1);
    pvm_send(tid, 1);
    pvm_recv(-1, 1);
    pvm_upkbyte(bytes, 3, 1);
    pvm_upkint(ints, 2, 2);
    pvm_upkuint((unsigned *)ints, 1, 1);
    pvm_upkshort(shorts, 2, 1);
    pvm_upkushort((unsigned short *)shorts, 1, 1);
    pvm_upklong(longs, 2, 1);
    pvm_upkulong((unsigned long *)longs, 1, 1);
    pvm_upkfloat(floats, 2, 1);
    pvm_upkdouble(doubles, 2, 1);
    pvm_upkcplx(floats, 2, 1);
    pvm_upkdcplx(doubles, 2, 1);
    pvm_upkstr(text);
    pvm_unpackf("%d %s", ints, text);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
