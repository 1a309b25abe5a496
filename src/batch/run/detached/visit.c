/* SPDX-License-Identifier: BSD-3-Clause */
/* Brings visitors to the hosts of a run. */
#include "run/detached/visit.h"

#include "libpvm/private.h"
#include "os/signals.h"
#include "run/detached/attendant.h"
#include "run/detached/line.h"
#include "run/protocol/machine.h"
#include "run/journal/registry.h"
#include "run/journal/spec.h"

#include <pvm3.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool is_elsewhere(const struct card *card, const char *host)
{
    return *host && card_burden(card, host) == 0;
}

void visit_hosts(const struct card *card, bool wants_all, struct options *options)
{
    spec_read_hosts(&card->hosts, wants_all, options);
    for (size_t i = 0; i < ARRAY_LEN(card->holders); i++) {
        if (is_elsewhere(card, card->holders[i])) {
            roster_add_list(&options->roster, card->holders[i]);
            words_add(&options->hosts, card->holders[i]);
        }
    }
}

/* A machine that runs here spares the logins. */
static bool has_useful_machine(const struct card *card)
{
    struct card live;
    bool has_holders = true, has_any = false;
    if (!attend_join())
        return false;
    if (registry_get(card->name, card->id, &live)) {
        card_fini(&live);
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(card->holders); i++) {
        if (is_elsewhere(card, card->holders[i])) {
            has_any = true;
            has_holders &= pvm_mstat((char *)card->holders[i]) == PvmOk;
        }
    }
    return has_any && has_holders;
}

static void send_visitors(const struct card *card, struct channel *channel)
{
    char own[CARD_HOST_BYTES] = "";
    struct strbuf names = {0};
    struct pvmhostinfo *hosts;
    int count = 0;
    registry_own_host(own);
    pvm_config(&count, NULL, &hosts);
    for (int i = 0; i < count; i++)
        if (!str_equal(hosts[i].hi_name, own))
            words_add(&names, hosts[i].hi_name);
    WORDS_EACH(name, &names) {
        int tid = registry_spawn(card, ROLE_VISITOR, name, card->machine);
        if (tid > 0 && pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &tid) == 0)
            record_put(&channel->out, RECORD_WORKER_NEW, (uint64_t)tid, name, strlen(name));
    }
    record_put(&channel->out, RECORD_SETTLED, 1, NULL, 0);
    strbuf_fini(&names);
}

void visit(struct channel *channel, void *context)
{
    const struct card *card = context;
    struct options options = {0};
    struct machine machine = {.options = &options, .channel = channel, .is_private = true};
    char name[32];
    signal_ignore(SIGTERM);
    machine_prepare();
    pvmsettaskname(WORKER_PROGRAM);
    const bool is_guest = has_useful_machine(card);
    if (!is_guest) {
        pvm_exit();
        str_format(name, sizeof(name), "visit-%ld", (long)getpid());
        unsetenv("PVMSOCK");
        need_memory(setenv("PVM_VMID", name, 1) == 0);
        visit_hosts(card, false, &options);
    }
    if (is_guest || machine_join(&machine, MACHINE_FIRST) == 0) {
        send_visitors(card, channel);
        line_relay(channel);
    }
    if (is_guest)
        pvm_exit();
    else if (machine.hold >= 0)
        machine_leave(&machine);
    options_fini(&options);
}

int visitor_main(const char *name, uint64_t id, const char *machine)
{
    struct errand errand = {name, id, machine};
    struct strbuf error = {0};
    struct line line;
    int parent = pvm_parent();
    pvm_notify(PvmTaskExit, TAG_TASK_EXIT, 1, &parent);
    if (line_open(&line, attend, &errand, &error) == 0)
        line_relay(&line.channel);
    line_close(&line, true);
    strbuf_fini(&error);
    return 0;
}
