/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: PLG-3
 * needs: own-vm
 * A resource manager starts tasks through a daemon, and learns of new and ended tasks.
 */
#include "conf_service.h"

/* A child of the manager's choice, whoever runs it. */
static void worker(void)
{
    int fields[2] = {pvm_mytid(), pvm_getcontext()};
    const char *colour = getenv("COLOUR");
    pvm_initsend(PvmDataDefault);
    pvm_pkint(fields, 2, 1);
    pvm_pkstr(colour ? (char *)colour : "none");
    pvm_setcontext(0);
    pvm_send(pvm_parent(), 4);
}

static void guest(void)
{
    pvm_mytid();
}

static void run(void)
{
    struct pvmhostinfo *master;
    pvm_setopt(PvmResvTids, 1);
    CODE(pvm_reg_rm(&master));
    const int daemon = (int)(0x80000000u | (unsigned)master->hi_tid);
    service_say(daemon, SM_EXEC, 77, "isiiisiiiiiiissii", pvm_mytid(), conf_program, 0, 2, 1,
                "worker", 0, 0, 0, 0, 0, 0, 2, "COLOUR=blue", "PVMCTX=0x5", 0, 2);
    struct pvmminfo answer = service_take_tag(SM_EXECACK);
    printf("answer %d: %d tasks\n", answer.wid, service_int());
    const int first = service_int(), second = service_int();
    YES(second > first);
    for (int i = 0; i < 2; i++) {
        conf_take(i ? second : first, 4);
        const int tid = service_int();
        printf("%s, context %d, ", tid == (i ? second : first) ? "itself" : "another",
               service_int());
        printf("%s\n", service_text());
    }
    int ended[2] = {0, 0};
    for (int i = 0; i < 2; i++) {
        answer = service_take_tag(SM_TASKX);
        ended[i] = service_int();
        printf("number %d, status %d\n", answer.wid, service_int());
    }
    YES(ended[0] + ended[1] == first + second);
    service_say(daemon, SM_EXEC, 78, "isiiiiiiiiiiii", pvm_mytid(), "no-such-program", 0, 1, 0, 0,
                0, 0, 0, 0, 0, 0, 0, 1);
    answer = service_take_tag(SM_EXECACK);
    printf("answer %d: %d, ", answer.wid, service_int());
    printf("%s\n", conf_name(service_int()));
    service_process_end(service_process("guest"));
    answer = service_take_tag(SM_EXECACK);
    printf("a guest, number %d: %d\n", answer.wid, service_int());
    const int tid = service_int();
    service_take_tag(SM_TASKX);
    YES(service_int() == tid);
    box_halt();
}

CONF_MAIN(run, {"worker", worker}, {"guest", guest})
