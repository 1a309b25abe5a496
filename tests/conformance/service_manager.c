/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-81 API-83 CST-14
 * needs: own-vm
 * A resource manager learns its predecessor and the master's host.
 */
#include "conf_service.h"

static void run(void)
{
    struct pvmhostinfo *master = NULL, *hosts;
    struct pvmtaskinfo *tasks;
    struct pvmmboxinfo *classes;
    int count;
    pvm_config(&count, NULL, &hosts);
    const int first_tid = hosts[0].hi_tid;
    char name[256];
    snprintf(name, sizeof name, "%s", hosts[0].hi_name);
    CODE(pvm_reg_rm(&master));
    YES(master->hi_tid == first_tid);
    YES(strcmp(master->hi_name, name) == 0);
    NUM(master->hi_speed);
    pvm_tasks(pvm_mytid(), &count, &tasks);
    printf("flags %x\n", (unsigned)tasks[0].ti_flag);
    pvm_getmboxinfo("###_PVM_RM", &count, &classes);
    printf("%s: %d, flags %d\n", classes[0].mi_name, classes[0].mi_nentries,
           classes[0].mi_flags[0]);
    YES(pvm_reg_rm(NULL) == pvm_mytid());
    box_halt();
}

CONF_MAIN(run)
