/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-61
 * A child inherits codes and any size of the trace buffer, even without a sink. Setting its own
 * code then answers 0 and changes nothing.
 */
#include "conf.h"

static const int own[] = {PvmSelfTraceBuffer, PvmSelfTraceCode, PvmSelfOutputCode};

static void child(void)
{
    const int parent = pvm_parent();
    for (int i = 0; i < 3; i++) {
        conf_send_int(parent, 1, pvm_setopt(own[i], 9));
        conf_send_int(parent, 1, pvm_getopt(own[i]));
    }
}

static void run(void)
{
    pvm_mytid();
    pvm_setopt(PvmTraceBuffer, -1);
    pvm_setopt(PvmTraceCode, 5);
    pvm_setopt(PvmOutputCode, 6);
    const int tid = conf_spawn("child");
    for (int i = 0; i < 6; i++)
        NUM(conf_take_int(tid, 1));
}

CONF_MAIN(run, {"child", child})
