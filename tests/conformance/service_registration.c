/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: API-80 API-82 API-83 CST-11 CST-14
 * needs: own-vm
 * A second call undoes the registration of a hoster, tasker or tracer. Each is unique, has a
 * mailbox entry and is flagged in the task list.
 */
#include "conf_service.h"

#include <pvmtev.h>

static void boxes(void)
{
    struct pvmmboxinfo *classes;
    int count, bytes;
    pvm_getmboxinfo("###", &count, &classes);
    for (int i = 0; i < count; i++) {
        const int mid = pvm_recvinfo(classes[i].mi_name, classes[i].mi_indices[0], 0);
        pvm_bufinfo(mid, &bytes, NULL, NULL);
        printf("  %s: %d entries, index %d, flags %d, mine %d, %d bytes:", classes[i].mi_name,
               classes[i].mi_nentries, classes[i].mi_indices[0], classes[i].mi_flags[0],
               classes[i].mi_owners[0] == pvm_mytid(), bytes);
        printf(" %s", service_int() == classes[i].mi_owners[0] ? "its tid" : "no tid");
        for (int k = 4; k < bytes && k < 20; k += 4)
            printf(" %d", service_int());
        if (bytes > 20) {
            printf(" %s", service_text());
            printf(" %d", service_int());
            printf(" %d", service_int());
        }
        printf("\n");
    }
}

static void flags(void)
{
    struct pvmtaskinfo *tasks;
    int count;
    pvm_tasks(pvm_mytid(), &count, &tasks);
    printf("  flags %x\n", (unsigned)tasks[0].ti_flag);
    boxes();
}

static void other(void)
{
    Pvmtmask mask;
    TEV_MASK_INIT(mask);
    pvm_setopt(PvmAutoErr, 0);
    CODE(pvm_reg_hoster());
    CODE(pvm_reg_tasker());
    CODE(pvm_reg_tracer(1, 2, 3, 4, mask, 5, 1));
}

static void run(void)
{
    Pvmtmask mask;
    TEV_MASK_INIT(mask);
    TEV_MASK_SET(mask, 3);
    CODE(pvm_reg_hoster());
    flags();
    CODE(pvm_reg_tasker());
    flags();
    CODE(pvm_reg_tracer(1, 2, 3, 4, mask, 5, 1));
    flags();
    service_process_end(service_process("other"));
    CODE(pvm_reg_tracer(9, 2, 3, 4, mask, 5, 1));
    flags();
    CODE(pvm_reg_tracer(9, 2, 3, 4, mask, 5, 1));
    flags();
    CODE(pvm_reg_hoster());
    CODE(pvm_reg_tasker());
    CODE(pvm_reg_tracer(9, 2, 3, 4, mask, 5, 1));
    flags();
    box_halt();
}

CONF_MAIN(run, {"other", other})
