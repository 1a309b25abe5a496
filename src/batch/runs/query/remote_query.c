/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Brings query tasks to the hosts of a run.
 *
 *     verb --socket-- visitor --PVM messages-- query task --socket-- query server
 *
 * Visitor and query task only relay. A process can be a task of one virtual machine at a time, and
 * the query task belongs to the visitor's. So it forks the query server, which can join the run's.
 */
#include "runs/query/remote_query.h"

#include "base/each.h"
#include "base/facts.h"
#include "libpvm/private.h"
#include "os/signals.h"
#include "os/starter_ssh.h"
#include "publish/host_table.h"
#include "run/protocol/machine.h"
#include "runs/journal/registry.h"
#include "runs/journal/request.h"
#include "runs/journal/spec.h"
#include "runs/query/query_server.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_elsewhere(const struct locator *locator, const char *host)
{
    return *host && locator_burden(locator, host) == 0;
}

static void mark_origin(const struct locator *locator, struct host_list *list)
{
    ARRAY_EACH(host, list->hosts, list->count)
        host->is_origin = str_equal(strbuf_text(&host->name), locator->origin);
}

void remote_query_hosts(const struct locator *locator, bool wants_all, struct options *options)
{
    struct strbuf logins = {0};
    registry_load_logins(locator, &logins);
    spec_read_hosts(&logins, false, options);
    strbuf_fini(&logins);
    spec_read_hosts(&locator->hosts, wants_all, options);
    for (size_t i = 0; i < ARRAY_LEN(locator->holders); i++) {
        if (is_elsewhere(locator, locator->holders[i])) {
            host_list_add_list(&options->host_list, locator->holders[i]);
            words_add(&options->hosts, locator->holders[i]);
        }
    }
    mark_origin(locator, &options->host_list);
}

static void choose_hosts(const struct remote_visit *visit, struct options *options)
{
    struct options all = {0};
    struct strbuf chosen = {0};
    remote_query_hosts(visit->locator, false, &all);
    ARRAY_EACH(host, all.host_list.hosts, all.host_list.count)
        if (!visit->refused || !words_have(visit->refused, strbuf_text(&host->name)))
            spec_put_hosts(&chosen, &(struct host_list){.hosts = host, .count = 1});
    spec_read_hosts(&chosen, false, options);
    mark_origin(visit->locator, &options->host_list);
    strbuf_fini(&chosen);
    options_fini(&all);
}

static void send_refusals(struct channel *channel)
{
    char *report;
    if (pvm_inquire("added", 0, 0, &report) < 0)
        return;
    FACTS_EACH(facts, report) {
        const char *host = facts_text(&facts, "host", "");
        if (starter_is_refusal(facts_text(&facts, "error", "")))
            request_put(&channel->out, ANSWER_REFUSED, 0, host, strlen(host));
    }
}

/* A machine that runs here spares the logins. */
static bool has_useful_machine(const struct locator *locator)
{
    struct locator live;
    bool has_holders = true, has_any = false;
    if (!query_server_join_quietly(true))
        return false;
    if (live_run_get(locator->name, locator->id, &live)) {
        locator_fini(&live);
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(locator->holders); i++) {
        if (is_elsewhere(locator, locator->holders[i])) {
            has_any = true;
            has_holders &= pvm_mstat((char *)locator->holders[i]) == PvmOk;
        }
    }
    return has_any && has_holders;
}

/* To each host on another computer; with |wants_local| also to the other hosts on this one. */
static void send_query_tasks(const struct locator *locator, bool wants_local,
                             struct channel *channel)
{
    struct locator own = {0};
    struct strbuf names = {0};
    live_run_own_host(own.origin);
    HOST_TABLE_EACH(host)
        if (locator_burden(&own, host->hi_name) < (wants_local ? 2 : 1))
            words_add(&names, host->hi_name);
    WORDS_EACH(name, &names) {
        int tid = live_run_spawn(locator, ROLE_QUERY_TASK, name, locator->machine);
        if (tid > 0 && pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid) == 0)
            record_put(&channel->out, RECORD_WORKER_NEW, (uint64_t)tid, name, strlen(name));
        else
            channel_say(channel, RECORD_NOTE, "pvm-run does not start on %s; see `pvm check %s`",
                        name, name);
    }
    record_put(&channel->out, RECORD_SETTLED, 1, NULL, 0);
    strbuf_fini(&names);
}

void remote_query(struct channel *channel, void *context)
{
    const struct remote_visit *visit = context;
    const struct locator *locator = visit->locator;
    struct options options = {0};
    struct machine machine = {.options = visit->options ? visit->options : &options,
                              .channel = channel,
                              .is_private = true};
    char name[32];
    signal_ignore(SIGTERM);
    machine_prepare();
    pvmsettaskname(WORKER_PROGRAM);
    const bool is_guest = !visit->options && has_useful_machine(locator);
    if (!is_guest) {
        pvm_exit();
        str_format(name, sizeof(name), "%s%ld", visit->machine, (long)getpid());
        unsetenv("PVMSOCK");
        need_memory(setenv("PVM_VMID", name, 1) == 0);
        choose_hosts(visit, &options);
    }
    if (is_guest || machine_join(&machine, MACHINE_FIRST) == 0) {
        if (!is_guest)
            send_refusals(channel);
        send_query_tasks(locator, !visit->options, channel);
        child_channel_relay(channel);
    }
    if (is_guest)
        pvm_exit();
    else if (machine.hold >= 0)
        machine_leave(&machine);
    options_fini(&options);
}

uint64_t remote_query_reach(struct child_channel *child, const struct locator *locator,
                            const char *computer)
{
    struct options options = {0};
    /* The machine that has brought us here is named after a pid of another computer. */
    struct remote_visit visit = {
        .locator = locator, .options = &options, .machine = REMOTE_QUERY_MACHINE "on-"};
    struct strbuf ignored = {0};
    struct record record;
    uint64_t number = 0;
    host_list_add_list(&options.host_list, computer);
    words_add(&options.hosts, computer);
    child_channel_open(child, remote_query, &visit, &ignored);
    child->speaker = NULL;
    while (child_channel_next(child, &record, &ignored) && record.type != RECORD_SETTLED) {
        if (record.type == RECORD_WORKER_NEW)
            number = record.number;
    }
    if (!number)
        child_channel_close(child, false);
    strbuf_fini(&ignored);
    options_fini(&options);
    return number;
}

int query_task_main(const char *name, uint64_t id, const char *machine)
{
    struct query query = {.name = name, .id = id, .machine = machine, .reach = remote_query_reach};
    struct strbuf error = {0};
    struct child_channel child;
    int parent = pvm_parent();
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &parent);
    if (child_channel_open(&child, query_server_main, &query, &error) == 0)
        child_channel_relay(&child.channel);
    child_channel_close(&child, true);
    strbuf_fini(&error);
    return 0;
}
