/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: PLG-2 API-31 CST-17
 * needs: own-vm
 * nodes: a tasker starts the processes of its own machine
 * The start requests that a tasker receives. A task ends when the tasker reports it.
 */
#include "conf_service.h"

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Their order is no promise, but for the first. */
static void show_variables(void)
{
    static char texts[64][256];
    int count = 0;
    for (int i = 0, left = service_int(); i < left; i++) {
        const char *text = service_text();
        if (i == 0)
            printf("  %.8s\n", text);
        else if (strncmp(text, "PVMSOCK=", 8) != 0 && count < 64)
            snprintf(texts[count++], sizeof texts[0], "%s", text);
    }
    qsort(texts, (size_t)count, sizeof texts[0], compare);
    for (int i = 0; i < count; i++)
        printf("  %s\n", texts[i]);
}

static int started(void)
{
    const struct pvmminfo asked = service_take_tag(SM_STTASK);
    const int tid = service_int();
    printf("context %d, flags %d, ", asked.ctx, service_int());
    const char *path = service_text();
    printf("%s %s, arguments:", *path == '/' ? "/.." : "no path", service_last_part(path));
    for (int i = service_int(); i > 0; i--)
        printf(" %s", service_last_part(service_text()));
    printf("\n");
    show_variables();
    printf("  instance %d, ", service_int());
    printf("%d here, ", service_int());
    printf("%d in all\n", service_int());
    return tid;
}

static void run(void)
{
    char *arguments[] = {"one", "two words", NULL};
    char *host = ".";
    int tids[2];
    pvm_setopt(PvmResvTids, 1);
    setenv("CONF_COLOUR", "blue", 1);
    pvm_export("CONF_COLOUR");
    CODE(pvm_reg_tasker());
    pvm_setcontext(7);
    NUM(pvm_spawn(conf_program, arguments, PvmTaskHost, host, 2, tids));
    pvm_setcontext(0);
    YES(started() == tids[0]);
    YES(started() == tids[1]);
    CODE(pvm_pstat(tids[0]));
    pvm_notify(PvmTaskExit, 5, 1, &tids[0]);
    service_say((int)0x80000000, SM_TASKX, 0, "iiiiii", tids[0], 3, 0, 0, 0, 0);
    YES(conf_take_int(-1, 5) == tids[0]);
    CODE(pvm_pstat(tids[0]));
    CODE(pvm_pstat(tids[1]));
    NUM(pvm_spawn("no-such-program", NULL, PvmTaskHost, host, 1, tids));
    printf("%s\n", conf_name(tids[0]));
    box_halt();
}

CONF_MAIN(run)
