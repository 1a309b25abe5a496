/* SPDX-License-Identifier: BSD-3-Clause
 *
 * covers: PLG-3 INT-9 CST-17
 * needs: own-vm
 * The requests that a resource manager receives, and the effect of its answers.
 */
#include "conf_service.h"

static void asker(void)
{
    struct pvmhostinfo *hosts;
    struct pvmtaskinfo *tasks;
    char *arguments[] = {"one", NULL}, *names[] = {"first", "second sp=2"};
    int count, formats, infos[3];
    pvm_mytid();
    const int configured = pvm_config(&count, &formats, &hosts);
    printf("config %d: %d hosts, %d formats, %s %s %d %x\n", configured, count, formats,
           hosts[1].hi_name, hosts[1].hi_arch, hosts[1].hi_speed, (unsigned)hosts[1].hi_tid);
    const int listed = pvm_tasks(0x40001, &count, &tasks);
    printf("tasks %d: %d, %x of %x on %x, flags %x, %s, %d\n", listed, count,
           (unsigned)tasks[0].ti_tid, (unsigned)tasks[0].ti_ptid, (unsigned)tasks[0].ti_host,
           (unsigned)tasks[0].ti_flag, tasks[0].ti_a_out, tasks[0].ti_pid);
    const int spawned = pvm_spawn("prog", arguments, PvmTaskArch, "CRAY:/tmp", 3, infos);
    printf("spawn %d: %x %x %s\n", spawned, (unsigned)infos[0], (unsigned)infos[1],
           conf_name(infos[2]));
    const int added = pvm_addhosts(names, 2, infos);
    printf("addhosts %d: %x %s\n", added, (unsigned)infos[0], conf_name(infos[1]));
    const int deleted = pvm_delhosts(names, 2, infos);
    printf("delhosts %d: %s %s\n", deleted, conf_name(infos[0]), conf_name(infos[1]));
}

static struct pvmminfo question(void)
{
    const struct pvmminfo asked = service_take();
    printf("%s, context %d, number %s\n", pvmnametag(asked.tag, NULL), asked.ctx,
           asked.wid ? "given" : "0");
    return asked;
}

static void hear_spawn(void)
{
    printf("  %s ", service_text());
    printf("%d ", service_int());
    printf("%s ", service_text());
    printf("%d\n", service_int());
    for (int i = service_int(); i > 0; i--)
        printf("  argument %s\n", service_text());
    printf("  sinks");
    for (int i = 0; i < 6; i++)
        printf(" %d", service_int());
    printf("\n");
    for (int i = service_int(); i > 0; i--)
        printf("  %s\n", service_text());
}

static void hear_texts(void)
{
    for (int i = service_int(); i > 0; i--)
        printf("  %s\n", service_text());
}

static void run(void)
{
    pvm_setopt(PvmResvTids, 1);
    CODE(pvm_reg_rm(NULL));
    const pid_t other = service_process("asker");
    struct pvmminfo asked = question();
    service_say(asked.src, asked.tag, asked.wid, "iiissiiissii", 2, 1, 0x40000, "a", "LINUX64",
                1000, 7, 0x80000, "b", "CRAY", 5, 7);
    asked = question();
    printf("  %x\n", (unsigned)service_int());
    service_say(asked.src, asked.tag, asked.wid, "iiiiisi", 0, 0x40001, 0x40002, 0x40000, 6, "prog",
                99);
    asked = question();
    hear_spawn();
    service_say(asked.src, asked.tag, asked.wid, "iiii", 3, 0x80011, 0x80012, PvmNoFile);
    asked = question();
    hear_texts();
    service_say(asked.src, asked.tag, asked.wid, "iiissiiissii", 2, 0, 0xc0000, "first", "LINUX64",
                1000, 7, PvmNoHost, "", "", 0, 0);
    asked = question();
    hear_texts();
    service_say(asked.src, asked.tag, asked.wid, "iii", 2, 0, PvmNoHost);
    service_process_end(other);
    box_halt();
}

CONF_MAIN(run, {"asker", asker})
