/* SPDX-License-Identifier: BSD-3-Clause */
/* The gateway of a run enrols with the user's daemon, and holds the virtual machine. If there is no
 * daemon, it starts a temporary machine, which halts when its last holder has gone. Other runs may
 * be starting or halting that machine at the same moment, so joining and starting are tried in turn
 * until one succeeds. The gateway then adds the run's hosts, and tells the controller the outcome
 * over its channel. */
#include "run/protocol/machine.h"

#include "base/mem.h"
#include "libpvm/private.h"
#include "publish/host_table.h"
#include "run/util/system.h"
#include "settings/settings.h"
#include "system/rand.h"
#include "wire/holders.h"

#include <pvm3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PAUSE_MS = 10, JOIN_TRIES = 300, REJOIN_TRIES = 100, START_TRIES = 5 };

static char gateway_name[] = RUN_TASK_NAME;
static char starter[17]; /* HOLDERS_STARTER */

int batch_pack(const void *bytes, size_t length)
{
    int count = (int)length;
    need_memory(pvm_initsend(PvmDataDefault) > 0 && pvm_pkint(&count, 1, 1) == 0 &&
                pvm_pkbyte((char *)bytes, count, 1) == 0);
    return pvm_getsbuf();
}

int batch_send(int tid, const void *bytes, size_t length)
{
    batch_pack(bytes, length);
    pvmi_skip_fences(1);
    const int status = pvm_send(tid, TAG_BATCH);
    pvmi_skip_fences(0);
    return status;
}

void batch_unpack(struct strbuf *batch)
{
    int length = 0, message_bytes = 0;
    text_cut(batch, 0);
    pvm_upkint(&length, 1, 1);
    pvm_bufinfo(pvm_getrbuf(), &message_bytes, NULL, NULL);
    if (length > 0 && length <= message_bytes &&
        pvm_upkbyte(text_extend(batch, (size_t)length), length, 1) < 0)
        text_cut(batch, 0);
}

/* ---- joining ---- */

static void send_note(void *channel, enum reason_code code, const char *line)
{
    channel_say(channel, code == REASON_HOST_DIFFERS ? RECORD_FATAL : RECORD_NOTE, "%s", line);
}

static void send_binding(void *context, size_t index, const char *name, const char *line)
{
    struct channel *channel = context;
    struct strbuf words = {0};
    words_add(&words, name);
    words_add(&words, line);
    record_put(&channel->out, RECORD_BOUND, index, words.text, words.length);
    strbuf_fini(&words);
}

static bool hold_machine(struct machine *machine, int tries)
{
    while (pvm_mytid() < 0 || (machine->hold = pvmi_hold()) == PvmSysErr ||
           !named_hosts_await_turn()) {
        const bool is_rejoining = pvmi_has_reason(REASON_DAEMON_REJOINS); /* until it gives up */
        if (!is_rejoining && --tries == 0)
            return false;
        poll(NULL, 0, PAUSE_MS);
    }
    return true;
}

void machine_take_private_name(struct machine *machine)
{
    char name[32];
    str_format(name, sizeof(name), "run-%ld", (long)getpid());
    pvm_exit();
    unsetenv("PVMSOCK");
    machine->is_private = true;
    need_memory(setenv("PVM_VMID", name, 1) == 0);
    channel_say(machine->channel, RECORD_NOTE,
                "starting a separate virtual machine; `PVM_VMID=%s pvm` is its console", name);
}

void machine_prepare(void)
{
    if (!*starter)
        str_format(starter, sizeof(starter), "%llx", (unsigned long long)rand_u64());
}

static int start_machine(struct machine *machine)
{
    const struct options *options = machine->options;
    const char *name = settings_text(SETTING_PVM_VMID);
    struct strbuf words = {0};
    text_append(&words, &options->daemon_words);
    if (options->hostfile)
        words_add(&words, options->hostfile);
    char **argv = words_array(&words);
    channel_say(machine->channel, RECORD_STARTING, "%s", name ? name : "");
    need_memory(setenv(HOLDERS_STARTER, starter, 1) == 0);
    const int status = pvmi_start_temporary((int)words_count(&words), argv);
    unsetenv(HOLDERS_STARTER);
    mem_free(argv);
    strbuf_fini(&words);
    if (status == PvmDupHost)
        unsetenv("PVMSOCK"); /* it may name the daemon that was faster */
    return status;
}

/* 1 = started, 0 = joined, -1 = neither. Another run may be starting or halting one just now. */
static int join_or_start(struct machine *machine)
{
    for (int tries = 0, failures = 0; tries < JOIN_TRIES && failures < START_TRIES; tries++) {
        if (tries > 0)
            poll(NULL, 0, PAUSE_MS << failures);
        if (hold_machine(machine, 1)) {
            if (machine->options->daemon_words.length == 0)
                return 0;
            pvmi_release(machine->hold);
            machine_take_private_name(machine); /* a daemon takes options only at its start */
        }
        const int status = start_machine(machine);
        if (status == 0) {
            named_hosts_explain(&machine->hosts);
            if (hold_machine(machine, 1))
                return 1;
        }
        if (status < 0 && status != PvmDupHost)
            failures++;
    }
    named_hosts_explain(&machine->hosts);
    return -1;
}

#pragma weak pvm_reason /* the console also starts with the library of PVM 3.4.6 */

static const char *enter_machine(struct machine *machine, enum machine_entry entry)
{
    const bool has_hosts = machine->options->hostfile || machine->options->hosts.length > 0;
    if (machine->options->locator) /* the controller of a detached run holds the machine */
        return pvm_mytid() < 0 ? "the daemon is lost" : NULL;
    if (entry != MACHINE_FIRST) {
        unsetenv("PVMSOCK");
        if (hold_machine(machine, REJOIN_TRIES))
            return NULL;
        if (has_hosts)
            machine_take_private_name(machine); /* their daemons of the old name may still run */
        else if (entry == MACHINE_REJOIN)
            return "this computer is no longer in the virtual machine; add it again from another "
                   "host, or name the hosts with -H";
    }
    const int started = join_or_start(machine);
    if (started < 0 && pvm_mytid() == PvmBadVersion)
        return pvm_reason();
    if (started < 0)
        return "no virtual machine could be started; `pvm` tries the same by hand";
    if (has_hosts)
        named_hosts_add(&machine->hosts, started == 1);
    return NULL;
}

int machine_join(struct machine *machine, enum machine_entry entry)
{
    machine->hosts = (struct named_hosts){.list = &machine->options->host_list,
                                          .hostfile = machine->options->hostfile,
                                          .say = send_note,
                                          .bound = send_binding,
                                          .context = machine->channel,
                                          .is_exclusive = true};
    pvmsettaskname(gateway_name);
    const char *problem = enter_machine(machine, entry);
    if (problem)
        channel_say(machine->channel, RECORD_FATAL, "%s", problem);
    else
        record_put(&machine->channel->out, RECORD_CONNECTED, machine_has_entry(HOLDERS_TEMPORARY),
                   NULL, 0);
    return problem ? -1 : 0;
}

bool machine_may_be_starting(void)
{
    struct strbuf coming = {0};
    const bool is_adding = machine_ask("absent", false, "adding", &coming) &&
                           coming.text[strspn(coming.text, " ")];
    strbuf_fini(&coming);
    return is_adding && machine_has_entry(HOLDERS_TEMPORARY);
}

struct host_choice machine_choose_hosts(const struct options *options, const char *origin,
                                        const struct strbuf *added)
{
    struct host_choice choice = {&options->host_list, origin, added,
                                 .is_only = options->only_hosts};
    bool needs_marks = false;
    HOST_TABLE_EACH(host)
        needs_marks |= host_choice_needs_marks(&choice, host->hi_name);
    if (!needs_marks)
        return choice;
    const bool was_starting = machine_may_be_starting();
    host_marks_read(&choice.marks);
    choice.lacks_marks = was_starting && choice.marks.length == 0;
    return choice;
}

/* ---- leaving ---- */

void machine_leave(struct machine *machine)
{
    if (machine_has_entry(HOLDERS_TEMPORARY))
        pvmi_release(machine->hold);
    else
        named_hosts_release(&machine->hosts);
    pvm_exit();
}

void machine_decline(void)
{
    static char users[] = HOLDERS_USERS;
    pvm_delinfo(users, pvmi_hold(), PvmMboxDefault);
}

void machine_abandon(void)
{
    struct machine machine = {0};
    if (hold_machine(&machine, REJOIN_TRIES))
        pvmi_release(machine.hold);
    pvm_exit();
}
