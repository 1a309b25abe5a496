/* SPDX-License-Identifier: BSD-3-Clause */
/* The recruiter: one spawn of workers, and its report. */
#include "run/gateway/recruit.h"

#include "base/facts.h"
#include "base/mem.h"
#include "libpvm/private.h"
#include "os/starter_ssh.h"
#include "run/protocol/live_run.h"
#include "run/protocol/machine.h"
#include "wire/caller.h"
#include "wire/demand.h"

#include <inttypes.h>
#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

const char *pvmhosterror(int index); /* of libpvm3 */

enum { LISTING_TRIES = 100, LISTING_PAUSE_MS = 20, DEMAND_PAUSE_MS = 500, LEAVE_S = 2 };
enum { NODES_ON_DEMAND = -1 };

/* 1 for an ordinary host. A multiprocessor has 0 nodes while it asks its scheduler for the list. */
static int workers_of_host(int host)
{
    int count = 0;
    for (int tries = 0; count == 0 && tries < LISTING_TRIES; tries++) {
        char *report;
        poll(NULL, 0, tries ? LISTING_PAUSE_MS : 0);
        if (pvm_inquire("host", host, 0, &report) < 0 || !*report)
            break;
        FACTS_EACH(facts, report) {
            const bool is_cluster = str_equal(facts_text(&facts, "policy", ""), "parts");
            count = is_cluster ? NODES_ON_DEMAND : (int)facts_number(&facts, "nodes", 1);
        }
    }
    return count ? count : 1;
}

static void export_variable(char *name, const char *value)
{
    need_memory(setenv(name, value, 1) == 0);
    pvm_export(name);
}

static int spawn_workers(const struct options *options, int gateway, struct spawn_place place,
                         unsigned demand, int count, int *tids)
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
    else if (!options->launch)
        export_variable("PVM_BIND", "none"); /* a worker uses all processors of its node */
    return pvmi_spawn_with(WORKER_PROGRAM, argv,
                           place.flags | (options->copies ? PvmNoSpawnParent : 0),
                           (char *)place.where, count, tids, NULL,
                           demand ? &(struct wire_caller){.demand = demand} : NULL);
}

static int spawn_and_report(const struct options *options, int gateway, int host,
                            struct spawn_place place, unsigned demand, int missing)
{
    char reason[RECRUIT_REASON_BYTES] = "";
    const int wanted = MAX_OF(missing, 0);
    int *tids = allocate((size_t)wanted + 1, sizeof(*tids));
    const int status = wanted ? spawn_workers(options, gateway, place, demand, wanted, tids) : 0;
    const int started = MAX_OF(status, 0);
    str_copy(reason, sizeof(reason), *pvm_reason() ? pvm_reason() : pvm_strerror());
    if (tids[started] == PvmNoFile)
        str_copy(reason, sizeof(reason), "the daemon finds no " WORKER_PROGRAM " beside its pvmd; "
                                         "install this version of PVM there, and start it again");
    pvm_initsend(PvmDataDefault);
    pvm_pkint((int[]){host, wanted, started}, 3, 1);
    pvm_pkint(tids, started, 1);
    pvm_pkbyte(reason, sizeof(reason), 1);
    mem_free(tids);
    return pvm_send(gateway, TAG_SPAWNED);
}

/* All gateways of a detached run have one key, so that its place in the queue outlives each. */
static unsigned demand_key(const struct options *options, int gateway)
{
    return options->locator ? (unsigned)options->locator->id | 1u << 31 : (unsigned)gateway;
}

void recruit_leave(const struct options *options, int host)
{
    char topic[32], *report;
    str_format(topic, sizeof(topic), DEMAND_TOPIC "%u", demand_key(options, pvm_mytid()));
    pvm_inquire(topic, host, LEAVE_S, &report);
}

static int serve_cluster(const struct options *options, int gateway, int host,
                         struct spawn_place place)
{
    char topic[256], answer[RECRUIT_REASON_BYTES] = "", *report;
    struct strbuf words = {0};
    int tag, missing;
    const unsigned key = demand_key(options, gateway);
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &gateway);
    for (bool is_first = true;; is_first = false, poll(NULL, 0, DEMAND_PAUSE_MS)) {
        batch_pack(answer, strlen(answer));
        pvm_pkint(&host, 1, 1);
        pvm_send(gateway, TAG_DEMAND);
        if (pvm_bufinfo(pvm_recv(-1, -1), NULL, &tag, NULL) < 0 || tag != TAG_DEMAND)
            return 0;
        batch_unpack(&words);
        if (is_first) /* only now does the controller read ahead */
            continue;
        str_format(topic, sizeof(topic), DEMAND_TOPIC "%u %s", key, strbuf_text(&words));
        if (pvm_inquire(topic, host, 0, &report) < 0)
            return -1;
        if (words.length == 0)
            return 0;
        str_copy(answer, sizeof(answer), report);
        FACTS_EACH(facts, answer)
            if ((missing = (int)facts_number(&facts, "free", 0)))
                spawn_and_report(options, gateway, host, place, key, missing);
    }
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
    if (pid != 0)
        return pid;
    int count = 1;
    if (options->launch)
        place.flags |= PvmMppFront;
    else
        count = options->copies ? (int)options->copies : workers_of_host(host);
    const int status = count == NODES_ON_DEMAND && !options->is_nonall
                           ? serve_cluster(options, gateway, host, place)
                           : spawn_and_report(options, gateway, host, place, 0,
                                              abs(count) - present);
    _exit(status < 0 || pvm_exit() < 0);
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
