/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: CST-20 PLG-4
 * hosts: it tells how many there are
 * Trace events of the calls for hosts, tasks and options.
 */
#include "conf_trace.h"

static void traced(void)
{
    int hosts, archs, tasks, tid = pvm_mytid(), tids[2], *siblings, *fds;
    struct pvmhostinfo *host;
    struct pvmtaskinfo *task;
    trace_begin();
    pvm_config(&hosts, &archs, &host);
    pvm_tasks(tid, &tasks, &task);
    pvm_mstat("host.invalid");
    pvm_pstat(tid);
    pvm_archcode("NOSUCH");
    pvm_siblings(&siblings);
    pvm_spawn("no such program", NULL, PvmTaskDefault, "", 2, tids);
    pvm_notify(PvmTaskExit, 5, 1, &tid);
    pvm_getopt(PvmRoute);
    pvm_setopt(PvmRoute, PvmDontRoute);
    pvm_parent();
    pvm_tidtohost(tid);
    pvm_version();
    pvm_getfds(&fds);
    pvm_exit();
}

static void run(void)
{
    trace_watch("traced", 0, PvmTraceFull);
}

CONF_MAIN(run, {"traced", traced})
