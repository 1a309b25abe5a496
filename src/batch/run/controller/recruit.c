/* SPDX-License-Identifier: BSD-3-Clause */
/* The recruiter: one spawn of workers, and its report. */
#include "run/controller/recruit.h"

#include "base/report.h"
#include "libpvm/private.h"
#include "os/starter_ssh.h"
#include "run/protocol/live_run.h"
#include "run/protocol/machine.h"

#include <inttypes.h>
#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

const char *pvmhosterror(int index); /* of libpvm3 */

enum { LISTING_TRIES = 100, LISTING_PAUSE_MS = 20 };

/* 1 for an ordinary host; 0 while a multiprocessor still asks its scheduler for the list. */
static int node_count(int host)
{
    struct report_line line;
    char *report;
    if (pvm_inquire("host", host, 0, &report) < 0)
        return 1;
    for (const char *at = report; report_next(&at, &line);)
        if (str_equal(line.name, "nodes"))
            return (int)strtol(line.value, NULL, 10);
    return 1;
}

static int workers_of_host(int host)
{
    int count;
    for (int tries = 0; (count = node_count(host)) == 0 && tries < LISTING_TRIES; tries++)
        poll(NULL, 0, LISTING_PAUSE_MS);
    return MAX_OF(count, 1);
}

static void export_variable(char *name, const char *value)
{
    need_memory(setenv(name, value, 1) == 0);
    pvm_export(name);
}

static int spawn_workers(const struct options *options, int gateway, struct spawn_place place,
                         int count, int *tids)
{
    char address[16];
    char id[ID_BYTES];
    char *plain[] = {options->copies ? "--worker-of-copy" : "--worker", address, NULL};
    char *of_run[] = {ROLE_WORKER, options->locator ? (char *)options->locator->name : "", id,
                      address,
                      NULL};
    char **argv = options->locator ? of_run : plain;
    str_format(id, sizeof(id), "%" PRIx64, options->locator ? options->locator->id : 0);
    str_format(address, sizeof(address), "%d", gateway);
    if (options->copies)
        export_variable("PVM_TID", "");
    else
        export_variable("PVM_BIND", "none"); /* a worker uses all processors of its node */
    return pvm_spawn(WORKER_PROGRAM, argv, place.flags | (options->copies ? PvmNoSpawnParent : 0),
                     (char *)place.where, count, tids);
}

static int spawn_and_report(const struct options *options, int gateway, int host,
                            struct spawn_place place, int present)
{
    char reason[RECRUIT_REASON_BYTES] = "";
    const int missing = options->copies ? (int)options->copies : workers_of_host(host) - present;
    const int wanted = MAX_OF(missing, 0);
    int *tids = allocate((size_t)wanted + 1, sizeof(*tids));
    const int status = wanted ? spawn_workers(options, gateway, place, wanted, tids) : 0;
    const int started = MAX_OF(status, 0);
    str_copy(reason, sizeof(reason), *pvm_reason() ? pvm_reason() : pvm_strerror());
    if (tids[started] == PvmNoFile)
        str_copy(reason, sizeof(reason), "the daemon finds no " WORKER_PROGRAM " beside its pvmd; "
                                         "install this version of PVM there, and start it again");
    pvm_initsend(PvmDataDefault);
    pvm_pkint((int[]){host, wanted, started}, 3, 1);
    pvm_pkint(tids, started, 1);
    pvm_pkbyte(reason, sizeof(reason), 1);
    return pvm_send(gateway, TAG_SPAWNED) < 0 || pvm_exit() < 0;
}

static pid_t fork_recruiter(int private_fd)
{
    const pid_t pid = fork();
    if (pid != 0)
        return pid;
    close(private_fd);
    sigaction(SIGTERM, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    pvmsettaskname(WORKER_PROGRAM);
    machine_decline();
    return 0;
}

pid_t recruit(const struct options *options, int host, struct spawn_place place, int present,
              int private_fd)
{
    const int gateway = pvm_mytid();
    const pid_t pid = fork_recruiter(private_fd);
    if (pid == 0)
        _exit(spawn_and_report(options, gateway, host, place, present));
    return pid;
}

pid_t recruit_hosts(const struct strbuf *specs, int private_fd)
{
    const int gateway = pvm_mytid(), count = (int)words_count(specs);
    const pid_t pid = fork_recruiter(private_fd);
    if (pid != 0)
        return pid;
    char **array = words_array(specs);
    pvm_addhosts(array, count, NULL);
    for (int i = 0; i < count; i++)
        if (starter_is_refusal(pvmhosterror(i))) {
            batch_pack(array[i], strlen(array[i]));
            pvm_send(gateway, TAG_REFUSED);
        }
    _exit(pvm_exit() < 0);
}
